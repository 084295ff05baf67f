package skep.compat;

import static skep.compat.Checks.equal;
import static skep.compat.Checks.isTrue;

import io.camunda.connector.api.annotation.OutboundConnector;
import io.camunda.connector.api.error.ConnectorException;
import io.camunda.connector.api.outbound.OutboundConnectorContext;
import io.camunda.connector.api.outbound.OutboundConnectorFunction;
import io.camunda.zeebe.model.bpmn.Bpmn;
import io.camunda.zeebe.model.bpmn.builder.ServiceTaskBuilder;
import jakarta.validation.constraints.NotEmpty;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.stereotype.Component;

/** Checks of an outbound connector: secrets, result and error expressions, retries. */
record Outbound(Engine engine) {
  private static final String TYPE = "skep:shout:1";

  /** The times of the connector's calls, by process instance key. */
  private static final Map<Long, List<Instant>> CALLS = new ConcurrentHashMap<>();

  /** Returns `text` in upper case, after failing `failures` times. */
  @Component
  @OutboundConnector(
      name = "Shout",
      type = TYPE,
      inputVariables = {"text", "failures"})
  public static final class Shout implements OutboundConnectorFunction {
    record Input(@NotEmpty String text, int failures) {}

    @Override
    public Object execute(OutboundConnectorContext context) {
      var instance = context.getJobContext().getProcessInstanceKey();
      var calls = CALLS.computeIfAbsent(instance, key -> new CopyOnWriteArrayList<>());
      calls.add(Instant.now());
      var input = context.bindVariables(Input.class);
      if (calls.size() <= input.failures()) {
        throw new ConnectorException("HOARSE", "lost my voice");
      }
      return Map.of("text", input.text().toUpperCase(Locale.ROOT));
    }
  }

  void run(Checks checks) {
    checks.check("outbound: result variable and result expression", this::result);
    checks.check("outbound: a secret is replaced in the runtime only", this::secret);
    checks.check("outbound: a missing secret raises an incident at once", this::missingSecret);
    checks.check("outbound: invalid input raises an incident at once", this::invalidInput);
    checks.check("outbound: bpmnError reaches a boundary event with variables", this::bpmnError);
    checks.check("outbound: jobError raises an incident at once", this::jobError);
    checks.check("outbound: a failure is retried after its backoff", this::backoff);
    checks.check("outbound: exhausted retries leave an incident and `error`", this::exhausted);
  }

  private void result() {
    var task = task("hi", 0).zeebeTaskHeader("resultExpression", "={loud: response.text}");
    equal(Map.of("result", Map.of("text", "HI"), "loud", "HI"), engine.complete(task.done()));
  }

  private void secret() {
    var instance = start(task("say {{secrets.TOKEN}}", 0));
    equal("{\"text\":\"SAY OPEN-SESAME\"}", engine.awaitVariable(instance, "result"));
    equal("\"say {{secrets.TOKEN}}\"", engine.awaitVariable(instance, "text"));
  }

  private void missingSecret() {
    expectIncident(start(task("{{secrets.ABSENT}}", 0)), "ABSENT", 1);
  }

  private void invalidInput() {
    expectIncident(start(task("", 0)), "text", 1);
  }

  private void bpmnError() {
    var model =
        task("hi", 1)
            .zeebeTaskHeader(
                "errorExpression", "=bpmnError(error.code, \"no\", {reason: error.message})")
            .boundaryEvent()
            .error("HOARSE")
            .zeebeOutputExpression("reason", "reason")
            .endEvent()
            .done();
    equal(Map.of("reason", "lost my voice"), engine.complete(model));
  }

  private void jobError() {
    var task = task("hi", 0).zeebeTaskHeader("errorExpression", "=jobError(\"too loud\")");
    expectIncident(start(task), "too loud", 1);
  }

  private void backoff() {
    var backoff = Duration.ofSeconds(1);
    var instance = start(task("hi", 1).zeebeTaskHeader("retryBackoff", backoff.toString()));
    engine.awaitVariable(instance, "result");
    var calls = CALLS.get(instance);
    equal(2, calls.size());
    var pause = Duration.between(calls.getFirst(), calls.getLast());
    isTrue(pause.compareTo(backoff) >= 0, "retried after " + pause);
  }

  private void exhausted() {
    var instance = start(task("hi", 2).zeebeJobRetries("2"));
    expectIncident(instance, "lost my voice", 2);
    var error = engine.awaitVariable(instance, "error");
    isTrue(error.contains("\"code\":\"HOARSE\""), "error is " + error);
  }

  private void expectIncident(long instance, String text, int calls) {
    var message = engine.awaitIncident(instance).getErrorMessage();
    isTrue(message.contains(text), "the incident says: " + message);
    equal(calls, CALLS.get(instance).size());
  }

  private long start(ServiceTaskBuilder task) {
    return engine.start(engine.deploy(task.done()), Map.of());
  }

  private static ServiceTaskBuilder task(String text, int failures) {
    return Bpmn.createExecutableProcess(Engine.uniqueId())
        .startEvent()
        .serviceTask()
        .zeebeJobType(TYPE)
        // Element templates write static values, which cannot be empty.
        .zeebeInput(text.isEmpty() ? "=\"\"" : text, "text")
        .zeebeInput(String.valueOf(failures), "failures")
        .zeebeTaskHeader("resultVariable", "result");
  }
}
