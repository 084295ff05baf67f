package skep.exporter;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.camunda.zeebe.exporter.api.Exporter;
import io.camunda.zeebe.exporter.api.ExporterException;
import io.camunda.zeebe.exporter.api.context.Context;
import io.camunda.zeebe.exporter.api.context.Controller;
import io.camunda.zeebe.protocol.record.Record;
import io.camunda.zeebe.protocol.record.RecordType;
import io.camunda.zeebe.protocol.record.ValueType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The exporter contract, against a fake broker. */
@Timeout(120)
final class HostTest {
  private static final BiConsumer<Controller, Long> ACKNOWLEDGE =
      Controller::updateLastExportedRecordPosition;

  private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  @TempDir private Path directory;
  private volatile Controller controller;
  private FakeBroker broker;
  private Host host;

  @AfterEach
  void stop() {
    host.stop();
    broker.close();
  }

  @Test
  void callsTheExporterInOrderOnOneThread() throws Exception {
    start(ACKNOWLEDGE, "JOB", "JOB");
    assertNext(broker.pulls, 0L, 2L);
    controller.scheduleCancellableTask(Duration.ofDays(1), () -> note("late"));
    controller.scheduleCancellableTask(Duration.ZERO, () -> note("task"));
    assertNext(calls, "configure", "open", "export 1", "export 2", "task");
    assertTrue(host.stop());
    assertEquals(List.of("close"), List.copyOf(calls));
    assertEquals(1, threads.size());
  }

  @Test
  void readsAheadOfTheAcknowledgements() throws Exception {
    broker = new FakeBroker("JOB", "TIMER", "JOB", "JOB");
    broker.readsAhead = true;
    broker.batchSize = 2;
    start((_, _) -> {});
    assertNext(
        broker.queries,
        "after=0&waitMs=10000",
        "after=0&readAfter=2&waitMs=1000",
        "after=0&readAfter=4&waitMs=1000");
    ACKNOWLEDGE.accept(controller, 3L);
    assertEquals("after=3&readAfter=4&waitMs=1000", nextQueryWithout("after=0&"));
    ACKNOWLEDGE.accept(controller, 4L);
    assertEquals("after=4&waitMs=10000", nextQueryWithout("after=3&"));
    assertNext(calls, "configure", "open", "export 1", "export 3", "export 4");
  }

  @Test
  void keepsFilteredRecordsAcknowledged() throws Exception {
    broker = new FakeBroker("TIMER", "JOB");
    broker.readsAhead = true;
    broker.batchSize = 1;
    start((_, _) -> {});
    assertNext(broker.pulls, 0L, 1L, 1L);
  }

  @Test
  void waitsForTheExporterIfTheBrokerHasNoReadAhead() throws Exception {
    start((it, _) -> ACKNOWLEDGE.accept(it, 1L), "JOB", "JOB", "TIMER", "JOB");
    assertNext(calls, "configure", "open", "export 1", "export 2", "export 4");
    assertNext(broker.pulls, 0L, 1L);
    ACKNOWLEDGE.accept(controller, 4L);
    assertNext(broker.pulls, 4L);
    assertEquals(List.of(), List.copyOf(calls));
  }

  @Test
  void acknowledgesOnlyWhatTheExporterHas() throws Exception {
    start((it, _) -> ACKNOWLEDGE.accept(it, 1L), "JOB", "JOB", "TIMER", "JOB");
    assertNext(broker.pulls, 0L, 1L);
    host.stop();
    assertEquals(List.of(1L), List.copyOf(broker.pulls));
  }

  @Test
  void acknowledgesNoRecordBeforeItIsExported() throws Exception {
    start((it, _) -> ACKNOWLEDGE.accept(it, 99L), "JOB", "JOB");
    assertNext(broker.pulls, 0L, 2L);
  }

  @Test
  void acknowledgesSkippedRecordsAfterALateFlush() throws Exception {
    start((_, _) -> {}, "TIMER", "JOB", "TIMER", "ONLY_IN_SKEP");
    assertNext(calls, "configure", "open", "export 2");
    assertNext(broker.pulls, 0L, 1L);
    ACKNOWLEDGE.accept(controller, 2L);
    assertNext(broker.pulls, 4L);
    assertEquals(List.of(), List.copyOf(calls));
  }

  @Test
  void doesNotRunACancelledTask() throws Exception {
    start(
        (it, _) -> {
          it.scheduleCancellableTask(Duration.ZERO, () -> note("cancelled")).cancel();
          it.scheduleCancellableTask(Duration.ZERO, () -> note("task"));
        },
        "JOB");
    assertNext(calls, "configure", "open", "export 1", "task");
  }

  @Test
  void retriesARecordAfterAnException() throws Exception {
    start(failingOnceAt(2, new IllegalStateException("the sink is down")), "JOB", "JOB", "JOB");
    assertNext(calls, "configure", "open", "export 1", "export 2", "export 2", "export 3");
    assertNext(broker.pulls, 0L, 3L);
  }

  @Test
  void reopensTheExporterOnRequest() throws Exception {
    var reopen = new ExporterException("stale", ExporterException.Compensation.REOPEN);
    start(failingOnceAt(2, reopen), "JOB", "JOB");
    assertNext(calls, "configure", "open", "export 1", "export 2", "close");
    assertNext(calls, "configure", "open", "export 2");
    assertNext(broker.pulls, 0L, 1L, 2L);
  }

  @Test
  void restoresMetadataWithItsPosition() throws Exception {
    start((it, _) -> it.updateLastExportedRecordPosition(1, new byte[] {7}), "JOB", "JOB");
    assertNext(calls, "configure", "open", "export 1", "export 2");
    stop();
    start((_, _) -> {}, "JOB", "JOB");
    assertNext(calls, "close", "configure", "open", "export 2");
    assertArrayEquals(new byte[] {7}, controller.readMetadata().orElseThrow());
    assertEquals(1, controller.getLastExportedRecordPosition());
  }

  @Test
  void repeatsNoRecordOfTheSameCluster() throws Exception {
    storeCheckpointAt(3, "JOB", "JOB", "JOB", "JOB");
    start(ACKNOWLEDGE);
    assertNext(calls, "configure", "open", "export 4");
    assertNext(broker.pulls, 0L, 0L, 0L, 3L, 4L);
  }

  @Test
  void resumesIfTheClusterIsBeyondTheCheckpoint() throws Exception {
    storeCheckpointAt(1, "JOB", "JOB");
    broker.dropped = 1;
    start(ACKNOWLEDGE);
    assertNext(calls, "configure", "open", "export 2");
  }

  @Test
  void skipsNoRecordOfAnotherCluster() throws Exception {
    storeCheckpointAt(2, "JOB", "JOB", "JOB");
    broker.epoch++;
    assertExportsFromTheStart();
  }

  @Test
  void skipsNoRecordIfTheLogEndsBeforeTheCheckpoint() throws Exception {
    storeCheckpointAt(3, "JOB", "JOB");
    assertExportsFromTheStart();
  }

  @Test
  void skipsNoRecordIfTheBrokerCannotReadAheadToTheCheckpoint() throws Exception {
    storeCheckpointAt(2, "JOB", "JOB");
    broker.readsAhead = false;
    assertExportsFromTheStart();
  }

  @Test
  void doesNotAcknowledgeAnUnverifiedCheckpointAtShutdown() throws Exception {
    storeCheckpointAt(1, "JOB");
    broker.batchSize = 0;
    start(ACKNOWLEDGE);
    assertNext(broker.pulls, 0L, 0L, 0L);
    assertTrue(host.stop());
    assertFalse(broker.pulls.contains(1L));
  }

  @Test
  void failsOnDamagedMetadata() throws Exception {
    Files.writeString(directory.resolve("test-1.json"), "{}");
    start(ACKNOWLEDGE, "JOB");
    assertTrue(host.failure().get().getMessage().contains("test-1.json; restore it"));
  }

  @Test
  void failsWithoutAcknowledgingIfALibraryIsMissing() throws Exception {
    start(
        (_, _) -> {
          throw new NoClassDefFoundError("com/example/Driver");
        },
        "JOB");
    assertTrue(host.failure().get().getMessage().contains("com/example/Driver. Put the libraries"));
    host.stop();
    assertEquals(Set.of(0L), Set.copyOf(broker.pulls));
  }

  private void start(BiConsumer<Controller, Long> export, String... valueTypes) throws IOException {
    broker = new FakeBroker(valueTypes);
    start(export);
  }

  private void start(BiConsumer<Controller, Long> export) {
    var config = new HostConfig(List.of(broker.url()), "test", "Probe", null, null, directory);
    var client = new ManagementClient(config.brokers(), config.id(), Map.of());
    host = new Host(config, client, () -> new Probe(export));
    host.start();
  }

  /** Runs a host up to the position, and then replaces the broker with one that has this log. */
  private void storeCheckpointAt(int position, String... valueTypes) throws Exception {
    start(
        (it, exported) -> it.updateLastExportedRecordPosition(exported, new byte[] {7}),
        Collections.nCopies(position, "JOB").toArray(String[]::new));
    assertNext(broker.pulls, 0L, (long) position);
    stop();
    calls.clear();
    broker = new FakeBroker(valueTypes);
    broker.readsAhead = true;
    broker.batchSize = 1;
  }

  private void assertExportsFromTheStart() throws Exception {
    start(ACKNOWLEDGE);
    assertNext(calls, "configure", "open", "close", "configure", "open", "export 1", "export 2");
    assertArrayEquals(new byte[] {7}, controller.readMetadata().orElseThrow());
  }

  private static BiConsumer<Controller, Long> failingOnceAt(long failing, RuntimeException error) {
    var hasFailed = new AtomicBoolean();
    return (controller, position) -> {
      if (position == failing && !hasFailed.getAndSet(true)) {
        throw error;
      }
      ACKNOWLEDGE.accept(controller, position);
    };
  }

  private static void assertNext(BlockingQueue<?> queue, Object... expected) throws Exception {
    var found = new ArrayList<Object>();
    while (found.size() < expected.length) {
      found.add(queue.take());
    }
    assertEquals(List.of(expected), found);
  }

  private String nextQueryWithout(String prefix) throws InterruptedException {
    var query = broker.queries.take();
    while (query.startsWith(prefix)) {
      query = broker.queries.take();
    }
    return query;
  }

  private void note(String call) {
    threads.add(Thread.currentThread());
    calls.add(call);
  }

  /** Notes each call, and filters out timers. */
  private final class Probe implements Exporter, Context.RecordFilter {
    private final BiConsumer<Controller, Long> export;

    Probe(BiConsumer<Controller, Long> export) {
      this.export = export;
    }

    @Override
    public void configure(Context context) {
      context.setFilter(this);
      note("configure");
    }

    @Override
    public void open(Controller opened) {
      controller = opened;
      note("open");
    }

    @Override
    public void export(Record<?> record) {
      note("export " + record.getPosition());
      export.accept(controller, record.getPosition());
    }

    @Override
    public void close() {
      note("close");
    }

    @Override
    public boolean acceptType(RecordType type) {
      return true;
    }

    @Override
    public boolean acceptValue(ValueType type) {
      return type != ValueType.TIMER;
    }
  }
}
