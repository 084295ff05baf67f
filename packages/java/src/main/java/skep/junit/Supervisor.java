package skep.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Runs supervise.sh and collects the server's log. */
final class Supervisor {
  private final Process process;
  private final StringBuffer log = new StringBuffer();
  private final CompletableFuture<String> ready = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  Supervisor(Path binary, List<String> flags, Map<String, String> env) throws IOException {
    Encoding.check(flags);
    Encoding.check(env.values());
    var builder = new ProcessBuilder("/bin/sh", "-c", script(), "skep", binary.toString());
    builder.command().addAll(flags);
    builder.environment().keySet().retainAll(List.of("PATH", "TMPDIR"));
    builder.environment().putAll(env);
    process = Binary.detached(builder).redirectErrorStream(true).start();
    var reader = new Thread(this::readLog, "skep-log");
    reader.setDaemon(true);
    reader.start();
  }

  private static String script() throws IOException {
    try (var script = Supervisor.class.getResourceAsStream("native/supervise.sh")) {
      return new String(script.readAllBytes(), UTF_8);
    }
  }

  private void readLog() {
    try (var lines = process.inputReader(UTF_8)) {
      for (String line; (line = lines.readLine()) != null; ) {
        log.append(line).append('\n');
        if (line.contains("\"management\":\"")) {
          ready.complete(line);
        }
      }
    } catch (IOException error) {
      log.append(error);
    }
    ready.complete(null);
    ended.complete(null);
  }

  /** Returns the log entry with the addresses. */
  String awaitReady(Duration timeout) {
    var entry = ready.completeOnTimeout("", timeout.toSeconds(), SECONDS).join();
    if (entry == null) {
      throw failure("exited during its start");
    }
    if (entry.isEmpty()) {
      throw failure("was not ready within " + timeout.toSeconds() + " s");
    }
    return entry;
  }

  /** The log so far. Until the server ends, it stops at the entry with the addresses. */
  List<String> log() {
    return log.toString().lines().toList();
  }

  boolean hasEnded() {
    return ended.isDone();
  }

  void stop() {
    try {
      process.getOutputStream().close();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    ended.join();
  }

  /** Stops the server, and returns an exception with its log. */
  IllegalStateException failure(String reason) {
    stop();
    return new IllegalStateException("Skep " + reason + ". Its log:\n" + log);
  }
}
