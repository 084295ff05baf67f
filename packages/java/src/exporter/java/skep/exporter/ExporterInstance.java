package skep.exporter;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.slf4j.event.Level.DEBUG;
import static org.slf4j.event.Level.WARN;

import io.camunda.zeebe.exporter.api.Exporter;
import io.camunda.zeebe.exporter.api.context.Controller;
import io.camunda.zeebe.exporter.api.context.ScheduledTask;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One exporter object and the thread on which all its methods and scheduled tasks run. */
final class ExporterInstance implements Controller, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ExporterInstance.class);

  /** The exporter threw the cause, and a retry may help. */
  static final class Failure extends Exception {
    private static final long serialVersionUID = 1;

    Failure(Throwable cause) {
      super(cause);
    }
  }

  private final ExporterContext context;
  private final Positions positions;
  private final ScheduledThreadPoolExecutor executor;
  private Exporter exporter;
  private volatile boolean isOpen;

  ExporterInstance(int partition, HostConfig config, Positions positions) {
    this.positions = positions;
    context = new ExporterContext(partition, config);
    var factory = Thread.ofPlatform().name("exporter-" + partition).factory();
    executor = new ScheduledThreadPoolExecutor(1, factory, new DiscardPolicy());
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  void open(Supplier<Exporter> exporters) throws InterruptedException, Failure {
    call(() -> configure(exporters.get()));
    call(() -> exporter.open(this));
    isOpen = true;
  }

  private void configure(Exporter created) {
    try {
      created.configure(context);
    } catch (Exception error) {
      throw new HostException(
          "the exporter rejected its configuration; correct `args`: " + error.getMessage(), error);
    }
    exporter = created;
  }

  void export(PulledRecord pulled) throws InterruptedException, Failure {
    call(
        () -> {
          var record = pulled.decode().filter(context::accepts);
          if (record.isPresent()) {
            positions.exporting(pulled.position());
            exporter.export(record.get());
          }
          positions.passed(pulled.position(), pulled.timestamp());
        });
  }

  private void call(Runnable task) throws InterruptedException, Failure {
    try {
      executor.submit(task).get();
    } catch (ExecutionException error) {
      switch (error.getCause()) {
        case HostException it -> throw it;
        case LinkageError it -> throw ExporterJar.incompatible(it);
        case Error it -> throw it;
        case Throwable it -> throw new Failure(it);
      }
    }
  }

  /** Waits for a running call, and then for the exporter's own {@code close}. */
  @Override
  public void close() {
    Runnable close =
        () -> {
          try {
            if (exporter != null) {
              exporter.close();
            }
          } catch (Exception | LinkageError error) {
            // After a failed `open`, this is expected and would hide the cause.
            LOG.atLevel(isOpen ? WARN : DEBUG).setCause(error).log("The exporter failed to close");
          } finally {
            executor.shutdownNow();
          }
        };
    CompletableFuture.runAsync(close, executor).join();
  }

  @Override
  public void updateLastExportedRecordPosition(long position) {
    positions.acknowledge(position, null);
  }

  @Override
  public void updateLastExportedRecordPosition(long position, byte[] metadata) {
    positions.acknowledge(position, metadata);
  }

  @Override
  public long getLastExportedRecordPosition() {
    return positions.acknowledged();
  }

  @Override
  public Optional<byte[]> readMetadata() {
    return Optional.ofNullable(positions.checkpoint().metadata()).map(byte[]::clone);
  }

  @Override
  public ScheduledTask scheduleCancellableTask(Duration delay, Runnable task) {
    Runnable logged =
        () -> {
          try {
            task.run();
          } catch (Throwable error) {
            LOG.error("A scheduled task of the exporter failed", error);
          }
        };
    var future = executor.schedule(logged, NANOSECONDS.convert(delay), NANOSECONDS);
    return () -> future.cancel(false);
  }

  @Override
  public boolean requestReplay(long position) {
    LOG.warn("Refused a replay from {}: acknowledged records cannot be pulled again", position);
    return false;
  }
}
