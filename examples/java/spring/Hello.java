// SPDX-License-Identifier: Apache-2.0
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQPushConsumerLifecycleListener;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Sends a message with the Spring Boot starter, and consumes it. The settings are in application.properties. */
@EnableAutoConfiguration
@RocketMQMessageListener(topic = "hello", consumerGroup = "hello-spring")
public class Hello implements RocketMQListener<String>, RocketMQPushConsumerLifecycleListener {
    static final String TEXT = "hello from Java with Spring";
    static final CountDownLatch ARRIVED = new CountDownLatch(1);

    public static void main(String[] arguments) throws Exception {
        try (var context = SpringApplication.run(Hello.class, arguments)) {
            // Only SEND_OK acknowledges a message. syncSend returns the status; send and convertAndSend drop it.
            var status = context.getBean(RocketMQTemplate.class).syncSend("hello", TEXT).getSendStatus();
            if (status != SendStatus.SEND_OK) throw new IllegalStateException("not acknowledged: " + status);
            ARRIVED.await();
        }
    }

    @Override
    public void prepareStart(DefaultMQPushConsumer consumer) {
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    }

    @Override
    public void onMessage(String text) {
        IO.println("received: " + text);
        if (text.equals(TEXT)) ARRIVED.countDown();
    }
}
