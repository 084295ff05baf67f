package skep.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;

/** An in-memory server with a virtual clock, on free loopback ports. It never outlives the JVM. */
public final class Skep implements AutoCloseable {
  /** For the start and for each request. Generous, because CI machines stall. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .proxy(HttpClient.Builder.NO_PROXY)
          .version(HttpClient.Version.HTTP_1_1)
          .build();

  private final Supervisor supervisor;
  private final String logEntry;

  private Skep(Supervisor supervisor) {
    this.supervisor = supervisor;
    logEntry = supervisor.awaitReady(TIMEOUT);
  }

  /** Starts a server with more flags. It gets {@code env}, and inherits only PATH and TMPDIR. */
  public static Skep start(List<String> flags, Map<String, String> env) {
    // A running server no longer needs its file.
    try (var binary = Binary.extract()) {
      return new Skep(new Supervisor(binary.path(), flags, env));
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot start Skep: " + error.getMessage(), error);
    }
  }

  public URI grpcAddress() {
    return URI.create("http://" + field(logEntry, "grpc"));
  }

  public URI restAddress() {
    return URI.create("http://" + field(logEntry, "rest"));
  }

  public URI managementAddress() {
    return URI.create("http://" + field(logEntry, "management"));
  }

  /** The server's time. */
  public Instant now() {
    return Instant.parse(field(send("GET", "clock", ""), "instant"));
  }

  /** Stops the clock at {@code time}. */
  public void pinClock(Instant time) {
    send("POST", "clock/pin", "{\"epochMilli\":" + time.toEpochMilli() + "}");
  }

  /** Moves the clock forward, and returns when all due timers have fired. */
  public void advanceClock(Duration duration) {
    send("POST", "clock/add", "{\"offsetMilli\":" + duration.toMillis() + "}");
  }

  /** Purges definitions, instances and history, and returns to real time. */
  public void reset() {
    // In the other order, a clock that was pinned in the past would fire the remaining timers.
    send("POST", "cluster/purge", "");
    send("DELETE", "clock", "");
  }

  /** Ends the server and waits for it. */
  @Override
  public void close() {
    supervisor.stop();
  }

  private String send(String method, String endpoint, String body) {
    // Another server may have the port by now.
    if (supervisor.hasEnded()) {
      throw supervisor.failure("has stopped");
    }
    var path = "/actuator/" + endpoint;
    var request =
        HttpRequest.newBuilder(managementAddress().resolve(path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .header("Content-Type", "application/json")
            .timeout(TIMEOUT)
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

  /** Reads a string without escapes. A JSON library could conflict with the application's. */
  private static String field(String json, String name) {
    var pattern = Pattern.compile('"' + name + "\":\"([^\"]+)\"");
    return pattern.matcher(json).results().findFirst().orElseThrow().group(1);
  }
}
