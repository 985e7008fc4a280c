// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

// Sends a message with the gRPC client, and consumes it.

final String TEXT = "hello from Java over gRPC";

void main() throws Exception {
    var provider = ClientServiceProvider.loadService();
    var configuration = ClientConfiguration.newBuilder()
            .setEndpoints("127.0.0.1:8081")
            .setRequestTimeout(Duration.ofSeconds(10))
            .build();
    try (var producer = provider.newProducerBuilder().setClientConfiguration(configuration).setTopics("hello").build();
         var consumer = provider.newSimpleConsumerBuilder()
                 .setClientConfiguration(configuration)
                 .setConsumerGroup("hello")
                 .setSubscriptionExpressions(Map.of("hello", FilterExpression.SUB_ALL))
                 .setAwaitDuration(Duration.ofSeconds(5))
                 .build()) {
        producer.send(provider.newMessageBuilder().setTopic("hello").setBody(TEXT.getBytes(UTF_8)).build());

        for (boolean arrived = false; !arrived; ) {
            // A message is delivered again unless it is acknowledged within 30 seconds.
            for (var message : consumer.receive(16, Duration.ofSeconds(30))) {
                var text = UTF_8.decode(message.getBody()).toString();
                IO.println("received: " + text);
                consumer.ack(message);
                arrived |= text.equals(TEXT);
            }
        }
    }
    System.exit(0);
}
