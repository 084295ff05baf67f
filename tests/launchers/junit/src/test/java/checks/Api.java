package checks;

import com.sun.net.httpserver.HttpServer;
import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaAssert;
import io.camunda.zeebe.model.bpmn.Bpmn;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** An HTTP service on loopback, and a process that calls it with two secrets. */
final class Api implements AutoCloseable {
  private final List<String> tokens = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  Api() {
    try {
      server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    server.createContext(
        "/",
        exchange -> {
          tokens.add(exchange.getRequestHeaders().getFirst("Authorization"));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Runs the process, and returns the Authorization header that the connector sent. */
  String call(CamundaClient client, String secret) {
    var model =
        Bpmn.createExecutableProcess("fetch")
            .startEvent()
            .serviceTask("get")
            .zeebeJobType("io.camunda:http-json:1")
            .zeebeInput("GET", "method")
            .zeebeInput("{{secrets.URL}}", "url")
            .zeebeInput("bearer", "authentication.type")
            .zeebeInput("{{secrets." + secret + "}}", "authentication.token")
            .done();
    client.newDeployResourceCommand().addProcessModel(model, "fetch.bpmn").execute();
    CamundaAssert.assertThat(
            client.newCreateInstanceCommand().bpmnProcessId("fetch").latestVersion().execute())
        .isCompleted();
    return tokens.getLast();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
