package skep.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.compat.Checks.equal;

import io.camunda.connector.api.annotation.OutboundConnector;
import io.camunda.connector.api.document.Document;
import io.camunda.connector.api.document.DocumentCreationRequest;
import io.camunda.connector.api.outbound.OutboundConnectorContext;
import io.camunda.connector.api.outbound.OutboundConnectorFunction;
import io.camunda.zeebe.model.bpmn.Bpmn;
import java.time.Duration;
import java.util.Map;
import org.springframework.stereotype.Component;

/** Checks that a document passes from one connector to another as a reference in a variable. */
record Documents(Engine engine) {
  private static final String WRITER = "skep:write-document:1";
  private static final String READER = "skep:read-document:1";
  private static final String TEXT = "Grüße\r\naus Köln";

  /** Ends the instance with the reason, where an incident would run into the timeout. */
  private static final String ON_ERROR =
      "=if error = null then null else bpmnError(\"FAILED\", \"\", {why: error.message})";

  @Component
  @OutboundConnector(name = "Write document", type = WRITER, inputVariables = {})
  public static final class Writer implements OutboundConnectorFunction {
    @Override
    public Object execute(OutboundConnectorContext context) {
      return context.create(
          DocumentCreationRequest.from(TEXT.getBytes(UTF_8))
              .fileName("note.txt")
              .contentType("text/plain")
              .timeToLive(Duration.ofHours(1))
              .customProperties(Map.of("language", "de"))
              .build());
    }
  }

  @Component
  @OutboundConnector(name = "Read document", type = READER, inputVariables = "document")
  public static final class Reader implements OutboundConnectorFunction {
    record Input(Document document) {}

    @Override
    public Object execute(OutboundConnectorContext context) {
      var document = context.bindVariables(Input.class).document();
      var metadata = document.metadata();
      return Map.of(
          "text", new String(document.asByteArray(), UTF_8),
          "name", metadata.getFileName(),
          "type", metadata.getContentType(),
          "size", metadata.getSize(),
          "properties", metadata.getCustomProperties());
    }
  }

  void run(Checks checks) {
    checks.check("documents: one connector creates a document, the next reads it", this::roundTrip);
  }

  private void roundTrip() {
    var process = Bpmn.createExecutableProcess(Engine.uniqueId());
    process.eventSubProcess().startEvent().error("FAILED").zeebeOutputExpression("why", "why");
    var model =
        process
            .startEvent()
            .serviceTask()
            .zeebeJobType(WRITER)
            .zeebeTaskHeader("resultVariable", "document")
            .zeebeTaskHeader("errorExpression", ON_ERROR)
            .serviceTask()
            .zeebeJobType(READER)
            .zeebeTaskHeader("resultVariable", "read")
            .zeebeTaskHeader("errorExpression", ON_ERROR)
            .done();
    var variables = engine.complete(model);
    equal(
        Map.of(
            "text", TEXT,
            "name", "note.txt",
            "type", "text/plain",
            "size", TEXT.getBytes(UTF_8).length,
            "properties", Map.of("language", "de")),
        variables.getOrDefault("read", variables));
  }
}
