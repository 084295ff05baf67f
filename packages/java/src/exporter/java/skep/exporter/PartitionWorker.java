package skep.exporter;

import io.camunda.zeebe.exporter.api.Exporter;
import io.camunda.zeebe.exporter.api.ExporterException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds one partition's records to its exporter, until it is interrupted.
 *
 * <p>It reads ahead of the exporter's acknowledgements, as far as the broker allows.
 */
final class PartitionWorker implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionWorker.class);
  private static final Duration LONG_POLL = Duration.ofSeconds(10);
  /** While records are unacknowledged, because only the next pull forwards an acknowledgement. */
  private static final Duration SHORT_POLL = Duration.ofSeconds(1);
  private static final Duration STALL_WARNING_INTERVAL = Duration.ofMinutes(1);

  private final int partition;
  private final HostConfig config;
  private final ManagementClient client;
  private final Supplier<Exporter> exporters;
  private final CheckpointFile file;
  private boolean hasPulled;
  /** Nothing is acknowledged until the stored checkpoint is known to skip no new record. */
  private boolean isVerified;

  PartitionWorker(
      int partition, HostConfig config, ManagementClient client, Supplier<Exporter> exporters) {
    this.partition = partition;
    this.config = config;
    this.client = client;
    this.exporters = exporters;
    file = new CheckpointFile(config.dataDir(), config.id(), partition);
  }

  @Override
  public void run() {
    var positions = new Positions(file.read());
    var backoff = new Backoff("The exporter of partition " + partition + " is not open");
    try {
      while (true) {
        try (var exporter = new ExporterInstance(partition, config, positions)) {
          exporter.open(exporters);
          LOG.info("Opened the exporter of partition {}", partition);
          isVerified = isVerified || canResume(positions.checkpoint());
          if (isVerified) {
            feed(exporter, positions);
          } else {
            LOG.warn(
                "Cannot verify the stored position of partition {}, so its unacknowledged records"
                    + " are exported again. If `data-dir` comes from another cluster, stop the host"
                    + " and delete it, because the exporter still gets its metadata",
                partition);
            positions = new Positions(new Checkpoint(0, 0, positions.checkpoint().metadata()));
          }
        } catch (ExporterInstance.Failure error) {
          backoff.pause(error.getCause());
          positions = new Positions(positions.checkpoint());
        }
      }
    } catch (InterruptedException _) {
      // The host stops.
    } finally {
      acknowledge(positions.checkpoint());
    }
  }

  /**
   * Whether the cluster has the checkpoint's record, or offers only later ones. The checkpoint may
   * come from another cluster, so this reads without acknowledging.
   */
  private boolean canResume(Checkpoint checkpoint) throws InterruptedException {
    if (checkpoint.position() == 0) {
      return true;
    }
    var read = 0L;
    while (true) {
      var readAfter = read;
      for (var line : pull(0, readAfter)) {
        var record = PulledRecord.parse(line);
        if (record.position() > checkpoint.position()) {
          return read == 0;
        }
        if (record.position() == checkpoint.position()) {
          return record.timestamp() == checkpoint.timestamp();
        }
        read = record.position();
      }
      if (read > 0 && read <= readAfter) {
        // The log ends here, or the broker reads no further ahead.
        return false;
      }
    }
  }

  /** Ends only with an exception. */
  private void feed(ExporterInstance exporter, Positions positions)
      throws InterruptedException, ExporterInstance.Failure {
    while (true) {
      var checkpoint = positions.checkpoint();
      file.write(checkpoint);
      var readAfter = positions.passed();
      var lines = pull(checkpoint.position(), readAfter);
      for (var line : lines) {
        var record = PulledRecord.parse(line);
        if (record.position() > readAfter) {
          export(exporter, record);
        }
      }
      if (!lines.isEmpty() && positions.passed() == readAfter) {
        // A broker without read-ahead repeats these records until they are acknowledged.
        positions.awaitAcknowledgement(STALL_WARNING_INTERVAL);
      }
      if (positions.takeStall(STALL_WARNING_INTERVAL)) {
        LOG.warn(
            "The exporter of partition {} has left records unacknowledged for a minute, so the"
                + " cluster retains its log. Check its sink, or make it flush on a timer",
            partition);
      }
    }
  }

  private List<String> pull(long after, long readAfter) throws InterruptedException {
    var wait = after < readAfter ? SHORT_POLL : LONG_POLL;
    var backoff = new Backoff("Cannot pull partition " + partition);
    while (true) {
      try {
        var lines = client.pull(partition, after, readAfter, wait);
        hasPulled = true;
        return lines;
      } catch (IOException error) {
        if (error instanceof RejectedException && !hasPulled) {
          throw new HostException(error.getMessage());
        }
        backoff.pause(error);
      }
    }
  }

  private void export(ExporterInstance exporter, PulledRecord record)
      throws InterruptedException, ExporterInstance.Failure {
    var backoff = new Backoff("Cannot export " + record.position() + " of partition " + partition);
    while (true) {
      try {
        exporter.export(record);
        return;
      } catch (ExporterInstance.Failure error) {
        if (error.getCause() instanceof ExporterException it
            && it.getCompensation() == ExporterException.Compensation.REOPEN) {
          throw error;
        }
        backoff.pause(error.getCause());
      }
    }
  }

  /** Spares the next host the duplicates. */
  private void acknowledge(Checkpoint checkpoint) {
    // An interrupt may be pending from the time that the exporter took to close.
    Thread.interrupted();
    file.write(checkpoint);
    try {
      if (hasPulled && isVerified) {
        client.acknowledge(partition, checkpoint.position());
      }
    } catch (IOException | InterruptedException error) {
      LOG.warn("Partition {} may repeat its last records: {}", partition, error.getMessage());
    }
  }
}
