package skep.exporter;

import io.camunda.zeebe.exporter.api.Exporter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a worker for each partition, including those that scaling adds. */
final class Host {
  private static final Logger LOG = LoggerFactory.getLogger(Host.class);
  private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(5);
  /** Below the 30 seconds after which Kubernetes kills a pod. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);

  private final HostConfig config;
  private final ManagementClient client;
  private final Supplier<Exporter> exporters;
  private final CompletableFuture<HostException> failure = new CompletableFuture<>();
  /** The discovery, followed by the workers in the order of their partitions. */
  private final List<Thread> threads = new ArrayList<>();
  private boolean stopping;
  private volatile boolean failed;

  Host(HostConfig config, ManagementClient client, Supplier<Exporter> exporters) {
    this.config = config;
    this.client = client;
    this.exporters = exporters;
  }

  synchronized void start() {
    spawn("discovery", this::discover);
    // It always exists, so a wrong configuration is reported without waiting for the discovery.
    startPartitions(1);
  }

  /** Completes with the first failure that a retry cannot fix. */
  CompletableFuture<HostException> failure() {
    return failure;
  }

  /** Closes the exporters and acknowledges their positions. Returns whether all went well. */
  boolean stop() {
    synchronized (this) {
      stopping = true;
    }
    threads.forEach(Thread::interrupt);
    var deadline = Instant.now().plus(SHUTDOWN_TIMEOUT);
    try {
      for (var thread : threads) {
        if (!thread.join(Duration.between(Instant.now(), deadline))) {
          LOG.error("{} did not stop in time; its last records will be repeated", thread.getName());
          failed = true;
        }
      }
    } catch (InterruptedException _) {
      return false;
    }
    return !failed;
  }

  private void discover() {
    var backoff = new Backoff("Cannot list the partitions");
    var hasSucceeded = false;
    try {
      while (true) {
        try {
          startPartitions(client.partitionCount());
          hasSucceeded = true;
          backoff.reset();
          Thread.sleep(DISCOVERY_INTERVAL);
        } catch (IOException error) {
          if (error instanceof RejectedException && !hasSucceeded) {
            throw new HostException(error.getMessage());
          }
          backoff.pause(error);
        }
      }
    } catch (InterruptedException _) {
      // The host stops.
    }
  }

  private synchronized void startPartitions(int count) {
    for (var partition = threads.size(); partition <= count && !stopping; partition++) {
      spawn("partition-" + partition, new PartitionWorker(partition, config, client, exporters));
    }
  }

  private void spawn(String name, Runnable task) {
    threads.add(Thread.ofPlatform().name(name).uncaughtExceptionHandler(this::fail).start(task));
  }

  private void fail(Thread thread, Throwable error) {
    failed = true;
    var known = error instanceof HostException it ? it : new HostException(error.toString(), error);
    if (known.getCause() != null) {
      LOG.error("{} has failed", thread.getName(), known.getCause());
    }
    failure.complete(known);
  }
}
