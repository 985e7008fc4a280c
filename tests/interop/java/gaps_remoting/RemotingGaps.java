// SPDX-License-Identifier: Apache-2.0
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;

/** NAMESRV TOPIC: a producer and a push consumer with default settings. Prints "sent" or "got" for each message. */
public final class RemotingGaps {
  public static void main(String[] arguments) throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[1] + "-consumers");
    consumer.setNamesrvAddr(arguments[0]);
    consumer.subscribe(arguments[1], "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      System.out.println("got");
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    DefaultMQProducer producer = new DefaultMQProducer("producers");
    producer.setNamesrvAddr(arguments[0]);
    producer.start();
    for (; ; Thread.sleep(20)) {
      try {
        producer.send(new Message(arguments[1], new byte[128]));
        System.out.println("sent");
      } catch (Exception failure) {
        System.out.println("failed " + failure.toString().lines().findFirst().orElse(""));
      }
    }
  }
}
