// SPDX-License-Identifier: Apache-2.0
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.*;
import org.apache.rocketmq.client.apis.producer.*;

/** The official Java client for gRPC as an agent: see rpc/agent.py. An object is one job. */
public final class Agent implements Runnable {
  private static final ClientServiceProvider CLIENTS = ClientServiceProvider.loadService();
  private static final Map<String, Producer> PRODUCERS = new ConcurrentHashMap<>();

  private final Map<String, String> job = new HashMap<>();
  private final ClientConfiguration configuration;
  private final String topic;

  public static void main(String[] arguments) {
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines()
        .forEach(line -> new Thread(new Agent(arguments[0], line)).start());
    Runtime.getRuntime().halt(0);
  }

  private Agent(String endpoints, String line) {
    for (String field : line.split("\t")) job.put(field.split("=", 2)[0], field.split("=", 2)[1]);
    var builder = ClientConfiguration.newBuilder().setEndpoints(endpoints).setRequestTimeout(Duration.ofSeconds(20));
    if (has("user")) builder.setCredentialProvider(new StaticSessionCredentialsProvider(job.get("user"), job.get("password")));
    configuration = builder.build();
    topic = job.get("topic");
  }

  @Override
  public void run() {
    try {
      switch (job.get("do")) {
        case "send": send(); break;
        case "simple": if (has("lite")) liteSimple(); else simple(); break;
        default: push();
      }
    } catch (Throwable error) {
      StringBuilder text = new StringBuilder("error=");
      for (Throwable cause = error; cause != null; cause = cause.getCause()) text.append(cause).append(' ');
      say(text.toString());
    }
  }

  private boolean has(String field) {
    return job.containsKey(field);
  }

  private void say(String... fields) {
    System.out.println("@@job=" + job.get("job") + "\t" + String.join("\t", fields).replace('\n', ' '));
  }

  private Message message() {
    String body = job.get("body");
    if (has("size")) body += ".".repeat(Integer.parseInt(job.get("size")) - body.length());
    MessageBuilder message = CLIENTS.newMessageBuilder().setTopic(topic).setBody(body.getBytes(StandardCharsets.UTF_8));
    if (has("tag")) message.setTag(job.get("tag"));
    if (has("key")) message.setKeys(job.get("key"));
    if (has("color")) message.addProperty("color", job.get("color"));
    if (has("group")) message.setMessageGroup(job.get("group"));
    if (has("lite")) message.setLiteTopic(job.get("lite"));
    if (has("due")) message.setDeliveryTimestamp(Long.parseLong(job.get("due")));
    if (has("priority")) message.setPriority(Integer.parseInt(job.get("priority")));
    return message.build();
  }

  private void send() throws ClientException {
    if (!PRODUCERS.containsKey(topic)) {
      PRODUCERS.put(topic, CLIENTS.newProducerBuilder().setClientConfiguration(configuration).setTopics(topic)
          .setTransactionChecker(message -> TransactionResolution.COMMIT).build());
    }
    Producer producer = PRODUCERS.get(topic);
    Transaction transaction = has("end") ? producer.beginTransaction() : null;
    SendReceipt receipt = has("end") ? producer.send(message(), transaction) : producer.send(message());
    if ("commit".equals(job.get("end"))) transaction.commit();
    if ("rollback".equals(job.get("end"))) transaction.rollback();
    if (has("recall")) producer.recallMessage(topic, receipt.getRecallHandle());
    say("id=" + receipt.getMessageId());
  }

  private boolean succeeds(MessageView message) {
    String body = StandardCharsets.UTF_8.decode(message.getBody()).toString().replace(".", "");
    say("id=" + message.getMessageId(), "body=" + body, "size=" + message.getBody().remaining(),
        "tag=" + message.getTag().orElse(""), "key=" + String.join(" ", message.getKeys()),
        "color=" + message.getProperties().getOrDefault("color", ""), "attempt=" + message.getDeliveryAttempt());
    return !body.equals("fail") && (!body.equals("once") || message.getDeliveryAttempt() > 1);
  }

  private Map<String, FilterExpression> subscription() {
    var type = has("sql") ? FilterExpressionType.SQL92 : FilterExpressionType.TAG;
    return Map.of(topic, new FilterExpression(job.get("filter"), type));
  }

  private void simple() throws ClientException, InterruptedException {
    SimpleConsumer consumer = CLIENTS.newSimpleConsumerBuilder().setClientConfiguration(configuration)
        .setConsumerGroup(job.get("group")).setSubscriptionExpressions(subscription()).setAwaitDuration(Duration.ofSeconds(5)).build();
    while (true) {
      try {
        for (MessageView message : consumer.receive(16, Duration.ofSeconds(30))) {
          if (succeeds(message)) consumer.ack(message);
          else consumer.changeInvisibleDuration(message, Duration.ofSeconds(1));
        }
      } catch (ClientException | RuntimeException error) { // the broker may be away
        System.err.println(error);
        Thread.sleep(500);
      }
    }
  }

  private void liteSimple() throws ClientException, InterruptedException {
    LiteSimpleConsumer consumer = CLIENTS.newLiteSimpleConsumerBuilder().setClientConfiguration(configuration)
        .setConsumerGroup(job.get("group")).bindTopic(topic).setAwaitDuration(Duration.ofSeconds(5)).build();
    consumer.subscribeLite(job.get("lite"));
    while (true) {
      try {
        for (MessageView message : consumer.receive(1, Duration.ofSeconds(30))) {
          if (succeeds(message)) consumer.ack(message);
          else consumer.changeInvisibleDuration(message, Duration.ofSeconds(1));
        }
      } catch (ClientException error) { // the broker may be away
        System.err.println(error);
        Thread.sleep(500);
      }
    }
  }

  private void push() throws ClientException {
    MessageListener listener = message -> succeeds(message) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
    if (has("lite")) {
      CLIENTS.newLitePushConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup(job.get("group"))
          .bindTopic(topic).setMessageListener(listener).build().subscribeLite(job.get("lite"));
    } else {
      CLIENTS.newPushConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup(job.get("group"))
          .setSubscriptionExpressions(subscription()).setMessageListener(listener).build();
    }
  }
}
