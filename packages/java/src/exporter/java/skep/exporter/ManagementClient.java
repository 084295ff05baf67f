package skep.exporter;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Requests to the brokers' management ports. Each goes round the brokers until one serves it. */
final class ManagementClient {
  private static final int ANY_PARTITION = 0;

  private final List<URI> brokers;
  private final String exporter;
  private final Http http;
  private final Credentials credentials;
  /** By partition, the index of the broker that served it last. */
  private final Map<Integer, Integer> leaders = new ConcurrentHashMap<>();

  ManagementClient(List<URI> brokers, String exporter, Map<String, String> env) {
    this.brokers = brokers;
    this.exporter = exporter;
    http = new Http(Tls.forBrokers(env));
    credentials = new Credentials(env);
  }

  /** The highest partition that has a leader. */
  int partitionCount() throws IOException, InterruptedException {
    var exporters = JsonProxy.JSON.readTree(get(ANY_PARTITION, "exporters"));
    return exporters.findValues("partitionId").stream().mapToInt(it -> it.asInt()).max().orElse(0);
  }

  /**
   * Acknowledges the records up to {@code after}, and returns those after {@code readAfter}. A
   * broker without read-ahead returns those after {@code after}.
   */
  List<String> pull(int partition, long after, long readAfter, Duration wait)
      throws IOException, InterruptedException {
    var path =
        "records?partition=" + partition + "&after=" + after
            + (readAfter > after ? "&readAfter=" + readAfter : "")
            + "&waitMs=" + wait.toMillis() + "&exporter=" + URLEncoder.encode(exporter, UTF_8);
    return get(partition, path).lines().toList();
  }

  void acknowledge(int partition, long position) throws IOException, InterruptedException {
    pull(partition, position, position, Duration.ZERO);
  }

  private String get(int partition, String path) throws IOException, InterruptedException {
    var first = leaders.getOrDefault(partition, 0);
    var problems = new ArrayList<String>();
    String rejection = null;
    for (var attempt = 0; attempt < brokers.size(); attempt++) {
      var index = (first + attempt) % brokers.size();
      try {
        var body = get(brokers.get(index), path);
        leaders.put(partition, index);
        return body;
      } catch (RejectedException error) {
        rejection = error.getMessage();
      } catch (IOException error) {
        problems.add(error.getMessage());
      }
    }
    throw rejection != null
        ? new RejectedException(rejection)
        : new IOException(String.join("; ", problems) + ". Check that `brokers` lists all brokers");
  }

  private String get(URI broker, String path) throws IOException, InterruptedException {
    var url = broker.toString().replaceFirst("/*$", "") + "/actuator/" + path;
    var request = HttpRequest.newBuilder(URI.create(url));
    credentials.header().ifPresent(it -> request.header("Authorization", it));
    var response = http.send(request.build());
    var status = response.statusCode();
    if (status == 200) {
      return response.body();
    }
    if (status == 401) {
      credentials.invalidate();
    }
    var detail = Http.json(response).path("detail").asText("no details");
    // Releases up to 0.1.4 reject the parameter.
    if (path.contains("&readAfter=") && detail.contains("unknown field `readAfter`")) {
      return get(broker, path.replaceFirst("&readAfter=\\d+", ""));
    }
    var problem = broker + " returned " + status + ": " + detail;
    throw Http.isTransient(status)
        ? new IOException(problem)
        : new RejectedException(problem + ". " + remedy(status));
  }

  private static String remedy(int status) {
    return switch (status) {
      case 400 -> "If `data-dir` comes from another cluster, delete it";
      case 401 -> "Check SKEP_USERNAME and SKEP_PASSWORD, SKEP_TOKEN, or SKEP_CLIENT_ID";
      case 403 -> "The host needs the permissions in docs/reference/exporters.md#exporter-host";
      default -> "Check that `id` names a pull exporter, and that `brokers` has management ports";
    };
  }
}
