// SPDX-License-Identifier: Apache-2.0
package ledger;

import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;

/** NAMESRV STREAM: one replica of an autoscaled orderly push consumer. */
public final class Worker {
  public static void main(String[] arguments) throws Exception {
    Work work = new Work();
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[1]);
    consumer.setNamesrvAddr(arguments[0]);
    consumer.setMqClientApiTimeout(Streams.TIMEOUT_MILLIS);
    consumer.setAwaitTerminationMillisWhenShutdown(5000);
    consumer.subscribe(arguments[1], "*");
    consumer.registerMessageListener((MessageListenerOrderly) (messages, context) ->
        work.finish(messages.get(0).getBody()) ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
    consumer.start();
    Work.runUntilStopped(consumer::shutdown);
  }
}
