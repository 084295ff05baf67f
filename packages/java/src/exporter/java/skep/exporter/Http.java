package skep.exporter;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/** An HTTP client whose timeout includes the body, and whose errors name the server. */
final class Http {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  /** A long poll and the transfer of a batch. */
  private static final long TIMEOUT_S = 30;

  private final HttpClient client;

  Http(SSLContext tls) {
    var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    client = builder.connectTimeout(CONNECT_TIMEOUT).sslContext(tls).build();
  }

  static boolean isTransient(int status) {
    return status >= 500 || status == 408 || status == 429;
  }

  /** A missing node if the body is not JSON, such as the error page of a proxy. */
  static JsonNode json(HttpResponse<String> response) {
    try {
      return JsonProxy.JSON.readTree(response.body());
    } catch (JsonProcessingException _) {
      return MissingNode.getInstance();
    }
  }

  HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    var hostAndPort = request.uri().getRawAuthority().replaceFirst(".*@", "");
    var server = request.uri().getScheme() + "://" + hostAndPort;
    var response = client.sendAsync(request, BodyHandlers.ofString());
    try {
      return response.get(TIMEOUT_S, SECONDS);
    } catch (TimeoutException _) {
      throw new IOException(server + " did not respond within " + TIMEOUT_S + " s");
    } catch (ExecutionException error) {
      var problem = "cannot reach " + server + ": " + error.getCause();
      for (var cause = error.getCause(); cause != null; cause = cause.getCause()) {
        if (cause instanceof CertificateException) {
          throw new RejectedException(problem + ". Check SKEP_CA_CERT and the host name");
        }
      }
      var hint = " (check the URL's scheme and SKEP_CLIENT_CERT)";
      throw new IOException(error.getCause() instanceof SSLException ? problem + hint : problem);
    } finally {
      response.cancel(true);
    }
  }
}
