package skep.exporter;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;

/** The progress of one exporter instance, which may acknowledge from any thread. */
final class Positions {
  /** The last record that was exported or filtered out. */
  private long passed;
  /** The last record that was given to the exporter. */
  private long exported;
  /** The highest position that the exporter has acknowledged. */
  private long acknowledged;
  private byte[] metadata;

  Positions(Checkpoint start) {
    passed = exported = acknowledged = start.position();
    metadata = start.metadata();
  }

  synchronized void exporting(long position) {
    exported = position;
  }

  synchronized void passed(long position) {
    passed = position;
  }

  /** Ignores an outdated position. Null keeps the earlier metadata. */
  synchronized void acknowledge(long position, byte[] metadata) {
    if (position >= acknowledged) {
      acknowledged = position;
      this.metadata = metadata == null ? this.metadata : metadata.clone();
      notifyAll();
    }
  }

  /** The exporter API has -1 for no position. */
  synchronized long acknowledged() {
    return acknowledged == 0 ? -1 : acknowledged;
  }

  /** Filtered records count once all before them are acknowledged; future records never do. */
  synchronized Checkpoint checkpoint() {
    return new Checkpoint(acknowledged >= exported ? passed : acknowledged, metadata);
  }

  /** Returns whether the exporter has acknowledged all its records within the timeout. */
  synchronized boolean awaitAcknowledgement(Duration timeout) throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    while (acknowledged < exported && deadline - System.nanoTime() > 0) {
      NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    return acknowledged >= exported;
  }
}
