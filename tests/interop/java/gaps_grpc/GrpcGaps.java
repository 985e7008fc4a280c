// SPDX-License-Identifier: Apache-2.0
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.producer.Producer;

/** ENDPOINTS TOPIC: a producer and a push consumer with default settings. Prints "sent" or "got" for each message. */
public final class GrpcGaps {
  public static void main(String[] arguments) throws Exception {
    ClientServiceProvider provider = ClientServiceProvider.loadService();
    ClientConfiguration configuration = ClientConfiguration.newBuilder().setEndpoints(arguments[0]).enableSsl(false).build();
    provider.newPushConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup(arguments[1] + "-consumers")
        .setSubscriptionExpressions(Map.of(arguments[1], FilterExpression.SUB_ALL))
        .setMessageListener(message -> {
          System.out.println("got");
          return ConsumeResult.SUCCESS;
        }).build();
    Producer producer = provider.newProducerBuilder().setClientConfiguration(configuration).setTopics(arguments[1]).build();
    for (; ; Thread.sleep(20)) {
      try {
        producer.send(provider.newMessageBuilder().setTopic(arguments[1]).setBody(new byte[128]).build());
        System.out.println("sent");
      } catch (Exception failure) {
        System.out.println("failed " + failure.toString().lines().findFirst().orElse(""));
      }
    }
  }
}
