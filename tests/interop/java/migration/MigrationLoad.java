// SPDX-License-Identifier: Apache-2.0
import java.util.List;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * A producer and a consumer for each topic of the arguments, which is named after its kind of messages. Prints "sent", "failed"
 * and "got" with the topic and the message's number. The first line on stdin starts the producers, and the second stops them.
 * A topic named shared* has two consumers, and the second also prints "second". The consumer of "pinned" reads only new-a.
 */
public class MigrationLoad {
    static final int KEYS = 7;
    static volatile boolean sends = true;

    public static void main(String[] topics) throws Exception {
        TransactionMQProducer producer = configured(new TransactionMQProducer("load"));
        producer.setSendMsgTimeout(20_000);
        producer.setTransactionListener(new TransactionListener() {
            public LocalTransactionState executeLocalTransaction(Message message, Object unused) {
                return number(message) % 5 == 0 ? LocalTransactionState.UNKNOW : LocalTransactionState.COMMIT_MESSAGE;
            }

            public LocalTransactionState checkLocalTransaction(MessageExt message) {
                return LocalTransactionState.COMMIT_MESSAGE;
            }
        });
        producer.start();
        for (String topic : topics) {
            consume(topic, null);
            if (topic.startsWith("shared")) consume(topic, "second");
        }
        System.out.println("started - 0");
        System.in.read();
        for (String topic : topics) new Thread(() -> produce(producer, topic)).start();
        System.in.read();
        sends = false;
    }

    static <T extends ClientConfig> T configured(T client) {
        // A consumer fails to start if one route lookup times out, and the default of 3 seconds is short for a busy machine.
        client.setMqClientApiTimeout(20_000);
        if (Boolean.getBoolean("defaultIntervals")) return client;
        // The defaults are 30 seconds, which would only make the test longer.
        client.setPollNameServerInterval(2000);
        client.setHeartbeatBrokerInterval(2000);
        return client;
    }

    static int number(Message message) {
        return Integer.parseInt(new String(message.getBody()));
    }

    static void produce(TransactionMQProducer producer, String topic) {
        for (int number = 0; sends; ) {
            Message message = new Message(topic, String.valueOf(number).getBytes());
            if (topic.equals("delayed")) message.setDelayTimeLevel(1);
            if (topic.equals("timer")) message.getProperties().put("TIMER_DELAY_SEC", "10");
            try {
                Thread.sleep(20);
                if (topic.equals("ordered")) {
                    producer.send(message, (queues, unused, key) -> queues.get((int) key % queues.size()), number % KEYS);
                } else if (topic.equals("transaction")) {
                    producer.sendMessageInTransaction(message, null);
                } else {
                    producer.send(message);
                }
                System.out.println("sent " + topic + " " + number++);
            } catch (Exception error) {
                System.out.println("failed " + topic + " " + number);
                if (!topic.equals("ordered")) error.printStackTrace();
            }
        }
        System.out.println("stopped " + topic + " 0");
    }

    static void print(String topic, List<MessageExt> messages) {
        for (MessageExt message : messages) System.out.println("got " + topic + " " + number(message));
    }

    static void consume(String topic, String instance) throws Exception {
        DefaultMQPushConsumer consumer = configured(new DefaultMQPushConsumer(topic));
        consumer.subscribe(topic, "*");
        if (instance != null) consumer.setInstanceName(instance);
        if (topic.equals("pinned")) {
            consumer.setAllocateMessageQueueStrategy(new AllocateMessageQueueAveragely() {
                public List<MessageQueue> allocate(String group, String id, List<MessageQueue> queues, List<String> ids) {
                    List<MessageQueue> own = new java.util.ArrayList<>(queues);
                    own.removeIf(queue -> !queue.getBrokerName().equals("new-a"));
                    return own;
                }
            });
        }
        Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
        // By reflection, because these differ between releases 4 and 5.
        if (topic.equals("pop")) consumer.getClass().getMethod("setClientRebalance", boolean.class).invoke(consumer, false);
        if (topic.equals("broadcast")) {
            Class<?> model = consumer.getMessageModel().getClass();
            consumer.getClass().getMethod("setMessageModel", model).invoke(consumer, model.getField("BROADCASTING").get(null));
        }
        if (topic.equals("ordered")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                if (new java.io.File("stall").exists()) return ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT;
                print(topic, messages);
                return ConsumeOrderlyStatus.SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                MessageExt first = messages.get(0);
                if (!topic.equals("broadcast") && first.getReconsumeTimes() == 0 && number(first) % 10 == 3) {
                    return ConsumeConcurrentlyStatus.RECONSUME_LATER;
                }
                if (instance != null) System.out.println(instance + " " + topic + " " + number(first));
                print(topic, messages);
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        }
        consumer.start();
    }
}
