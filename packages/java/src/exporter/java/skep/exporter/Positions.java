package skep.exporter;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.TreeMap;

/** The progress of one exporter instance, which may acknowledge from any thread. */
final class Positions {
  /** By position, the timestamps of the passed records from the checkpoint on. */
  private final TreeMap<Long, Long> timestamps = new TreeMap<>();
  /** The last record that was exported or filtered out. */
  private long passed;
  /** The last record that was given to the exporter. */
  private long exported;
  /** The highest position that the exporter has acknowledged. */
  private long acknowledged;
  /** The last record passed while none was unacknowledged. The checkpoint stays at or above it. */
  private long settled;
  /** The {@code nanoTime} since which the exporter has owed an acknowledgement and made none. */
  private long waitingSince;
  private byte[] metadata;

  Positions(Checkpoint start) {
    passed = exported = acknowledged = start.position();
    metadata = start.metadata();
    timestamps.put(start.position(), start.timestamp());
  }

  synchronized void exporting(long position) {
    if (acknowledged >= exported) {
      settled = passed;
      waitingSince = System.nanoTime();
    }
    exported = position;
  }

  synchronized void passed(long position, long timestamp) {
    passed = position;
    timestamps.put(position, timestamp);
  }

  synchronized long passed() {
    return passed;
  }

  /** Ignores an outdated position. Null keeps the earlier metadata. */
  synchronized void acknowledge(long position, byte[] metadata) {
    if (position > acknowledged) {
      waitingSince = System.nanoTime();
    }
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
    var position = acknowledged >= exported ? passed : Math.max(settled, acknowledged);
    // The exporter may acknowledge a position between two records.
    var record = timestamps.floorEntry(position);
    timestamps.headMap(record.getKey()).clear();
    return new Checkpoint(record.getKey(), record.getValue(), metadata);
  }

  /** True once for each interval in which the exporter has acknowledged none of its records. */
  synchronized boolean takeStall(Duration interval) {
    if (acknowledged >= exported || System.nanoTime() - waitingSince < interval.toNanos()) {
      return false;
    }
    waitingSince = System.nanoTime();
    return true;
  }

  /** Waits until the exporter has acknowledged all its records, or for the timeout. */
  synchronized void awaitAcknowledgement(Duration timeout) throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    while (acknowledged < exported && deadline - System.nanoTime() > 0) {
      NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
  }
}
