// SPDX-License-Identifier: Apache-2.0
package gantry.interop;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/**
 * A producer and a push consumer with their default settings that go on through every fault, as a
 * program: NameServer, topic, and how many milliseconds there are between two messages (none
 * unless it is given). Each topic has a consumer group of its own, because the members of a group
 * divide the queues of a topic among all of them, subscribed or not. Prints ACK queue offset body,
 * GOT body, REFUSED reason, each after the milliseconds of a clock of its own. At the end of its
 * standard input it stops sending, waits until what was acknowledged has come, and ends. With
 * "consume" and a number instead of the pause it sends nothing, and works for that many
 * milliseconds on each message; the name of its group may follow. While it sends, it also prints
 * PAUSED and a number of milliseconds when the JVM has stood still.
 */
final class SteadyClient {
    private static final long DRAIN_MILLIS = 60_000;
    private static final long LOOK_MILLIS = 10;
    private static final Pattern OWN_BODY = Pattern.compile("java-(\\d+)");

    private final PrintStream out;
    // One bit per message, because a long run has more bodies than fit in the heap.
    private final BitSet acked = new BitSet();
    private final BitSet got = new BitSet();

    private SteadyClient(PrintStream out) {
        this.out = out;
    }

    public static void main(String[] arguments) throws Exception {
        SteadyClient client = new SteadyClient(System.out);
        System.setOut(System.err);
        String topic = arguments[1];
        boolean sends = arguments.length < 4;
        long workMillis = sends ? 0 : Long.parseLong(arguments[3]);
        long pauseMillis = sends && arguments.length > 2 ? Long.parseLong(arguments[2]) : 0;
        CountDownLatch ending = new CountDownLatch(1);
        DefaultMQProducer producer = new DefaultMQProducer("steady_producer");
        producer.setNamesrvAddr(arguments[0]);
        producer.start();
        try {
            producer.fetchPublishMessageQueues(topic);
        } catch (Exception expected) {
            // The first request loads so many classes that it can time out on a busy machine.
            // That would abort the start of the consumer.
        }
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(
            arguments.length > 4 ? arguments[4] : "steady_" + topic);
        consumer.setNamesrvAddr(arguments[0]);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            work(workMillis);
            messages.forEach(m -> client.got(Inbox.text(m)));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        Thread sender = new Thread(() -> {
            for (int i = 0; sends && !ended(ending, pauseMillis); i++) {
                client.send(producer, topic, "java-" + i);
            }
        });
        sender.start();
        if (sends) {
            new Thread(() -> client.tellPauses(ending)).start();
        }
        while (System.in.read() >= 0) {
            // only the end counts
        }
        ending.countDown();
        sender.join();
        client.drain();
        producer.shutdown();
        consumer.shutdown();
    }

    private static void work(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean ended(CountDownLatch ending, long waitMillis) {
        try {
            return ending.await(waitMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            return true;
        }
    }

    /** This thread is late when garbage is collected, or when the JVM gets no processor. */
    private void tellPauses(CountDownLatch ending) {
        for (long last = System.nanoTime(); !ended(ending, LOOK_MILLIS); last = System.nanoTime()) {
            long lateMillis = (System.nanoTime() - last) / 1_000_000 - LOOK_MILLIS;
            if (lateMillis > LOOK_MILLIS) {
                say("PAUSED " + lateMillis);
            }
        }
    }

    private void send(DefaultMQProducer producer, String topic, String body) {
        try {
            SendResult result = producer.send(
                new Message(topic, body.getBytes(StandardCharsets.UTF_8)));
            if (result.getSendStatus() == SendStatus.SEND_OK) {
                acked(body, result);
            } else {
                say("REFUSED " + result.getSendStatus());
            }
        } catch (Exception e) {
            say("REFUSED " + e.toString().replace('\n', ' '));
        }
    }

    private static void mark(BitSet numbers, String body) {
        Matcher own = OWN_BODY.matcher(body);
        if (own.matches()) {
            numbers.set(Integer.parseInt(own.group(1)));
        }
    }

    private synchronized void acked(String body, SendResult result) {
        mark(acked, body);
        say("ACK " + result.getMessageQueue().getQueueId() + " " + result.getQueueOffset() + " " + body);
        notifyAll();
    }

    private synchronized void got(String body) {
        mark(got, body);
        say("GOT " + body);
        notifyAll();
    }

    /** What does not come in time is for the reader of ACK and GOT to notice. */
    private synchronized void drain() throws InterruptedException {
        long deadline = System.currentTimeMillis() + DRAIN_MILLIS;
        while (!acked.stream().allMatch(got::get) && System.currentTimeMillis() < deadline) {
            wait(DRAIN_MILLIS / 100);
        }
    }

    private synchronized void say(String line) {
        out.println(System.nanoTime() / 1_000_000 + " " + line);
        out.flush();
    }
}
