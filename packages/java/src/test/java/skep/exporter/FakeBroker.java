package skep.exporter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A management port with one partition, and an OAuth token endpoint. */
final class FakeBroker implements AutoCloseable {
  /** The {@code after} of each pull. */
  final BlockingQueue<Long> pulls = new LinkedBlockingQueue<>();
  /** Each pull without its partition and exporter. */
  final BlockingQueue<String> queries = new LinkedBlockingQueue<>();
  final List<String> tokenRequests = new CopyOnWriteArrayList<>();
  volatile int status = 200;
  volatile int batchSize = Integer.MAX_VALUE;
  volatile boolean readsAhead;
  /** The timestamp of the first record. Each later one is a millisecond younger. */
  volatile long epoch = 1000;
  /** The position up to which the log is gone. */
  volatile int dropped;
  volatile String requiredAuthorization;

  private final HttpServer server;
  private final String[] valueTypes;

  /** The log has a CREATED event of each value type, from position 1. */
  FakeBroker(String... valueTypes) throws IOException {
    this.valueTypes = valueTypes;
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/actuator/exporters", it -> respond(it, 200, "[]"));
    server.createContext("/actuator/records", this::pull);
    server.createContext("/token", this::token);
    server.start();
  }

  URI url() {
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
  }

  private void pull(HttpExchange exchange) throws IOException {
    var authorization = exchange.getRequestHeaders().getFirst("Authorization");
    var isAllowed = requiredAuthorization == null || requiredAuthorization.equals(authorization);
    if (status != 200 || !isAllowed) {
      respond(exchange, isAllowed ? status : 401, "{\"detail\": \"the reason\"}");
      return;
    }
    var query =
        Stream.of(exchange.getRequestURI().getQuery().split("&"))
            .map(it -> it.split("="))
            .collect(toMap(it -> it[0], it -> it[1]));
    if (!readsAhead && query.containsKey("readAfter")) {
      respond(exchange, 400, "{\"detail\": \"readAfter: unknown field `readAfter`\"}");
      return;
    }
    var after = Integer.parseInt(query.get("after"));
    pulls.add((long) after);
    queries.add(exchange.getRequestURI().getQuery().replaceAll("partition=1&|&exporter=.*", ""));
    var readAfter = Integer.parseInt(query.getOrDefault("readAfter", query.get("after")));
    var start = Math.max(dropped, readAfter);
    // Without records, a short poll ends at once, and a long one never.
    if (start < valueTypes.length || Integer.parseInt(query.get("waitMs")) <= 1000) {
      var lines = IntStream.range(start, valueTypes.length).limit(batchSize).mapToObj(this::line);
      respond(exchange, 200, lines.collect(joining()));
    }
  }

  private String line(int index) {
    return """
        {"position":%d,"timestamp":%d,"recordType":"EVENT",\
        "valueType":"%s","intent":"CREATED","value":{}}
        """
        .formatted(index + 1, epoch + index, valueTypes[index]);
  }

  private void token(HttpExchange exchange) throws IOException {
    tokenRequests.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    respond(exchange, 200, "{\"access_token\": \"token-" + tokenRequests.size() + "\"}");
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
