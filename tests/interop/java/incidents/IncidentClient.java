// SPDX-License-Identifier: Apache-2.0
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Runs the commands on stdin, and prints "done" after each. Every consumer has its own connections.
 *
 * <pre>
 * consume NAME GROUP TOPIC TAGS concurrent|orderly|failing   prints "got NAME KEY" for each message
 * stop NAME
 * send TOPIC TAG KEY
 * flood TOPIC                                                sends until the program ends
 * prepare TOPIC KEY                                          begins a transaction that never ends
 * </pre>
 */
public class IncidentClient {
    public static void main(String[] unused) throws Exception {
        TransactionMQProducer producer = configured(new TransactionMQProducer("checkout"), "shop");
        producer.setSendMsgTimeout(20_000);
        producer.setTransactionListener(new TransactionListener() {
            public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
                return LocalTransactionState.UNKNOW;
            }

            public LocalTransactionState checkLocalTransaction(MessageExt message) {
                return LocalTransactionState.UNKNOW;
            }
        });
        producer.start();
        var consumers = new java.util.HashMap<String, DefaultMQPushConsumer>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; System.out.println("done")) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "consume":
                    String name = words[1];
                    consumers.put(name, consume(name, words[2], words[3], words[4], words[5]));
                    break;
                case "stop":
                    consumers.remove(words[1]).shutdown();
                    break;
                case "send":
                    producer.send(new Message(words[1], words[2], words[3], words[3].getBytes()));
                    break;
                case "flood":
                    new Thread(() -> flood(producer, words[1])).start();
                    break;
                case "prepare":
                    Message half = new Message(words[1], "", words[2], words[2].getBytes());
                    producer.sendMessageInTransaction(half, null);
                    break;
                default:
                    throw new IllegalArgumentException(line);
            }
        }
        System.exit(0);
    }

    static <T extends ClientConfig> T configured(T client, String name) {
        client.setInstanceName(name);
        // The default of 3 seconds is short for a busy machine.
        client.setMqClientApiTimeout(20_000);
        // The defaults are 30 seconds, which would only make the tests longer.
        client.setPollNameServerInterval(2000);
        client.setHeartbeatBrokerInterval(2000);
        return client;
    }

    static void flood(DefaultMQProducer producer, String topic) {
        while (true) {
            try {
                Thread.sleep(20);
                producer.send(new Message(topic, "flood".getBytes()));
            } catch (Exception error) {
                System.err.println(error);
            }
        }
    }

    static void print(String name, List<MessageExt> messages) {
        for (Message one : messages) System.out.println("got " + name + " " + one.getKeys());
    }

    static DefaultMQPushConsumer consume(
            String name, String group, String topic, String tags, String kind) throws Exception {
        DefaultMQPushConsumer consumer = configured(new DefaultMQPushConsumer(group), name);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, tags);
        if (kind.equals("orderly")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                print(name, messages);
                return ConsumeOrderlyStatus.SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                print(name, messages);
                if (kind.equals("failing")) throw new IllegalStateException("the database is down");
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        }
        consumer.start();
        return consumer;
    }
}
