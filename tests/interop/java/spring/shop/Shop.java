// SPDX-License-Identifier: Apache-2.0
package shop;

import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.annotation.RocketMQTransactionListener;
import org.apache.rocketmq.spring.core.*;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Service;

/** Sends with RocketMQTemplate, and prints what its listener receives. Request-reply is broken in the starter's client, 5.3.2. */
@SpringBootApplication
public class Shop {
  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  private static Message<String> message(String text) {
    return MessageBuilder.withPayload(text).build();
  }

  @Bean
  CommandLineRunner sender(RocketMQTemplate template, @Value("${shop.orders}") String orders) {
    return arguments -> {
      String paid = orders + ":paid";
      template.syncSend(orders + ":unpaid", "filtered");
      template.sendMessageInTransaction(paid, message("rolled back"), RocketMQLocalTransactionState.ROLLBACK);
      template.sendMessageInTransaction(paid, message("committed"), RocketMQLocalTransactionState.COMMIT);
      template.syncSend(paid, "sync");
      template.syncSendOrderly(paid, "ordered", "customer-7");
      template.syncSendDelayTimeSeconds(paid, "delayed", 3);
      template.asyncSend(paid, "async", new SendCallback() {
        @Override
        public void onSuccess(SendResult result) {}

        @Override
        public void onException(Throwable error) {
          System.out.println("@@" + error);
        }
      });
    };
  }

  @Service
  @RocketMQMessageListener(topic = "${shop.orders}", selectorExpression = "paid", consumerGroup = "${shop.group}")
  public static class Orders implements RocketMQListener<String> {
    @Override
    public void onMessage(String text) {
      System.out.println("@@received " + text);
    }
  }

  @RocketMQTransactionListener
  public static class Transactions implements RocketMQLocalTransactionListener {
    @Override
    public RocketMQLocalTransactionState executeLocalTransaction(Message message, Object outcome) {
      return (RocketMQLocalTransactionState) outcome;
    }

    @Override
    public RocketMQLocalTransactionState checkLocalTransaction(Message message) {
      return RocketMQLocalTransactionState.UNKNOWN;
    }
  }
}
