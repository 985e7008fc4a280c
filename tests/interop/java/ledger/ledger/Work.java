// SPDX-License-Identifier: Apache-2.0
package ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.Socket;

/** The job of an autoscaled consumer: it sleeps for WORK_MILLIS, then reports to TALLY (tests/e2e/clients/tally.py). */
final class Work {
  private static final long MILLIS = Long.parseLong(System.getenv("WORK_MILLIS"));
  private final Socket tally;

  Work() throws IOException {
    String[] address = System.getenv("TALLY").split(":");
    tally = new Socket(address[0], Integer.parseInt(address[1]));
  }

  /** Returns whether the message is in the ledger. A replica works on one message at a time. */
  synchronized boolean finish(byte[] body) {
    try {
      Thread.sleep(MILLIS);
      tally.getOutputStream().write(("@@GOT " + new String(body, UTF_8) + " " + System.getenv("HOSTNAME") + "\n").getBytes(UTF_8));
      return tally.getInputStream().read() >= 0;
    } catch (IOException | InterruptedException error) {
      error.printStackTrace();
      return false;
    }
  }

  /** Closes the consumer when Kubernetes stops the pod. */
  static void runUntilStopped(AutoCloseable consumer) throws InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      try {
        consumer.close();
      } catch (Exception error) {
        error.printStackTrace();
      }
    }));
    Thread.currentThread().join();
  }
}
