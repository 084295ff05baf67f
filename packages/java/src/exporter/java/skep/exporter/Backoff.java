package skep.exporter;

import java.io.IOException;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exponential backoff between the attempts of one operation, with a rate-limited warning. */
final class Backoff {
  private static final Logger LOG = LoggerFactory.getLogger(Backoff.class);
  private static final long FIRST_MS = 100;
  private static final long MAX_MS = 5_000;
  private static final long WARNING_INTERVAL_S = 30;

  private final String problem;
  private long delayMs = FIRST_MS;
  private Instant nextWarning = Instant.MIN;

  Backoff(String problem) {
    this.problem = problem;
  }

  void pause(Throwable error) throws InterruptedException {
    if (Instant.now().isAfter(nextWarning)) {
      nextWarning = Instant.now().plusSeconds(WARNING_INTERVAL_S);
      // The stack trace of a network error says nothing.
      var trace = error instanceof IOException ? null : error;
      LOG.atWarn().setCause(trace).log("{}, retrying: {}", problem, error.getMessage());
    }
    Thread.sleep(delayMs);
    delayMs = Math.min(2 * delayMs, MAX_MS);
  }

  void reset() {
    delayMs = FIRST_MS;
  }
}
