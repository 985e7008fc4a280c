// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

// Starts Gantry on random ports with Testcontainers, and uses it with the remoting client.

void main() throws Exception {
    try (var gantry = new GenericContainer<>("gantry/gantry:dev")) {
        gantry.withExposedPorts(9876, 10911).waitingFor(Wait.forLogMessage(".*boot success.*", 1)).start();
        // Routes must name the address at which this JVM reaches the broker.
        var setUp = gantry.execInContainer("sh", "-ec", """
                mqadmin updateTopic -b localhost:10911 -t hello
                mqadmin updateBrokerConfig -b localhost:10911 -k brokerIP1 -v %s
                mqadmin updateBrokerConfig -b localhost:10911 -k listenPort -v %d
                """.formatted(gantry.getHost(), gantry.getMappedPort(10911)));
        if (setUp.getExitCode() != 0) throw new IllegalStateException(setUp.getStderr());
        sendAndReceive(gantry.getHost() + ":" + gantry.getMappedPort(9876));
    }
}

void sendAndReceive(String namesrv) throws Exception {
    var producer = new DefaultMQProducer("hello");
    producer.setNamesrvAddr(namesrv);
    producer.start();
    producer.send(new Message("hello", "hello from Java in a test".getBytes(UTF_8)), 10_000);
    producer.shutdown();

    var consumer = new DefaultLitePullConsumer("hello");
    consumer.setNamesrvAddr(namesrv);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe("hello", "*");
    consumer.start();
    IO.println("received: " + new String(consumer.poll(60_000).get(0).getBody(), UTF_8));
    consumer.shutdown();
}
