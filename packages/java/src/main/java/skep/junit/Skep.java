package skep.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;

/** An in-memory server with a virtual clock, on free loopback ports. It never outlives the JVM. */
public final class Skep implements AutoCloseable {
  /** For the start and for each request. Generous, because CI machines stall. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The server waits up to 30 s for job workers at each due timer. */
  private static final Duration ADVANCE_TIMEOUT = Duration.ofMinutes(10);

  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .proxy(HttpClient.Builder.NO_PROXY)
          .version(HttpClient.Version.HTTP_1_1)
          .build();

  private final Supervisor supervisor;
  private final String logEntry;
  private final Optional<Credentials> credentials;
  private final AtomicLong resets = new AtomicLong();

  /** A user for basic authentication. */
  public record Credentials(String username, String password) {}

  private Skep(Supervisor supervisor, List<String> flags, Map<String, String> env) {
    this.supervisor = supervisor;
    logEntry = supervisor.awaitReady(TIMEOUT);
    var log = supervisor.log();
    try {
      credentials = Administrator.find(flags, env, log);
    } catch (IOException error) {
      throw supervisor.failure("has an unreadable password file: " + error);
    }
    for (var entry : log) {
      if (entry.contains("\"severity\":\"WARNING\"")
          && !Administrator.announcesGeneratedPassword(entry)) {
        Json.string(entry, "message").ifPresent(it -> Log.warnOnce("Skep: " + it));
      }
    }
  }

  /** Starts a server with more flags. It gets {@code env}, and inherits only PATH and TMPDIR. */
  public static Skep start(List<String> flags, Map<String, String> env) {
    // A running server no longer needs its file.
    try (var binary = Binary.extract()) {
      return new Skep(new Supervisor(binary.path(), flags, env), flags, env);
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot start Skep: " + error.getMessage(), error);
    }
  }

  public URI grpcAddress() {
    return address("grpc");
  }

  public URI restAddress() {
    return address("rest");
  }

  public URI managementAddress() {
    return address("management");
  }

  /** The administrator, if the server has one with a password, as with {@code --auth basic}. */
  public Optional<Credentials> credentials() {
    return credentials;
  }

  /** The server's time. */
  public Instant now() {
    return Instant.parse(Json.string(send("GET", "clock", "", TIMEOUT), "instant").orElseThrow());
  }

  /** Stops the clock at {@code time}. */
  public void pinClock(Instant time) {
    moveClock("pin", "{\"epochMilli\":" + time.toEpochMilli() + "}");
  }

  /**
   * Moves the clock forward through each due timer in order, and waits for job workers at each. It
   * logs a warning if it gives up on a job.
   */
  public void advanceClock(Duration duration) {
    moveClock("add", "{\"offsetMilli\":" + duration.toMillis() + "}");
  }

  /**
   * Moves the clock forward in one step, without waiting for job workers. A timer that starts as a
   * result counts from the new time.
   */
  public void jumpClock(Duration duration) {
    moveClock("add", "{\"offsetMilli\":" + duration.toMillis() + ",\"jump\":true}");
  }

  /** The process instances with their paths, incidents and variables, from {@code skep test report}. */
  public String report() {
    ensureRunning();
    var env = new HashMap<String, String>();
    env.put("SKEP_ADDRESS", grpcAddress().getAuthority());
    env.put("SKEP_REST_ADDRESS", restAddress().getAuthority());
    credentials.ifPresent(
        it -> env.putAll(Map.of("SKEP_USERNAME", it.username(), "SKEP_PASSWORD", it.password())));
    return Command.output(List.of("test", "report"), env);
  }

  /** Purges all data, restores the identity data of the start, and returns to real time. */
  public void reset() {
    resets.incrementAndGet();
    // In the other order, a clock that was pinned in the past would fire the remaining timers.
    send("POST", "cluster/purge", "", TIMEOUT);
    send("DELETE", "clock", "", TIMEOUT);
  }

  /** Ends the server and waits for it. */
  @Override
  public void close() {
    supervisor.stop();
  }

  long resets() {
    return resets.get();
  }

  private void moveClock(String operation, String body) {
    var response = send("POST", "clock/" + operation, body, ADVANCE_TIMEOUT);
    Json.strings(response, "warnings").forEach(it -> Log.warn("Skep's clock: " + it));
  }

  /** Another server may have the ports by now. */
  private void ensureRunning() {
    if (supervisor.hasEnded()) {
      throw supervisor.failure("has stopped");
    }
  }

  private String send(String method, String endpoint, String body, Duration timeout) {
    ensureRunning();
    var path = "/actuator/" + endpoint;
    var request =
        HttpRequest.newBuilder(managementAddress().resolve(path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .header("Content-Type", "application/json")
            .timeout(timeout)
            .build();
    try {
      var response = HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
      int status = response.statusCode();
      if (status >= 300) {
        throw new IllegalStateException(
            "Skep rejected %s %s with %s: %s".formatted(method, path, status, response.body()));
      }
      return response.body();
    } catch (CompletionException error) {
      throw supervisor.failure(
          "did not respond to %s %s: %s".formatted(method, path, error.getCause()));
    }
  }

  private URI address(String name) {
    return URI.create("http://" + Json.string(logEntry, name).orElseThrow());
  }
}
