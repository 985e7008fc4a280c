// SPDX-License-Identifier: Apache-2.0
package ledger;

import java.time.Duration;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.producer.Producer;

/** ENDPOINTS: plain and FIFO messages over gRPC. Workers consume `reports`. */
public final class Client {
  public static void main(String[] arguments) throws Exception {
    ClientServiceProvider provider = ClientServiceProvider.loadService();
    ClientConfiguration configuration = ClientConfiguration.newBuilder().setEndpoints(arguments[0])
        .setRequestTimeout(Duration.ofMillis(Streams.TIMEOUT_MILLIS))
        .setCredentialProvider(new StaticSessionCredentialsProvider(Streams.USER, Streams.PASSWORD)).build();
    for (String topic : new String[] {"events", "shipments"}) {
      provider.newPushConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup(topic)
          .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
          .setMessageListener(message -> {
            byte[] body = new byte[message.getBody().remaining()];
            message.getBody().get(body);
            Streams.got(body);
            return ConsumeResult.SUCCESS;
          }).build();
    }
    Producer producer = provider.newProducerBuilder().setClientConfiguration(configuration).setTopics("events", "reports", "shipments").build();
    for (String topic : new String[] {"events", "reports"}) {
      Streams.produce(topic, (number, body) -> producer.send(provider.newMessageBuilder().setTopic(topic).setBody(body).build()));
    }
    Streams.produce("shipments", (number, body) -> producer.send(
        provider.newMessageBuilder().setTopic("shipments").setMessageGroup("key" + number % Streams.KEYS).setBody(body).build()));
    Streams.endWithInput();
  }
}
