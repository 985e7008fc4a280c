// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

// Sends a message with the remoting client, and consumes it.

final String NAMESRV = System.getenv().getOrDefault("NAMESRV_ADDR", "127.0.0.1:9876");
final String TEXT = "hello from Java over remoting";

void main() throws Exception {
    var producer = new DefaultMQProducer("hello");
    producer.setNamesrvAddr(NAMESRV);
    producer.setSendMsgTimeout(10_000);
    producer.start();
    producer.send(new Message("hello", TEXT.getBytes(UTF_8)));
    producer.shutdown();

    var arrived = new CountDownLatch(1);
    var consumer = new DefaultMQPushConsumer("hello-java");
    consumer.setNamesrvAddr(NAMESRV);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setAwaitTerminationMillisWhenShutdown(1000);
    consumer.subscribe("hello", "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
        for (var message : messages) {
            var text = new String(message.getBody(), UTF_8);
            IO.println("received: " + text);
            if (text.equals(TEXT)) arrived.countDown();
        }
        return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    arrived.await();
    consumer.shutdown();
}
