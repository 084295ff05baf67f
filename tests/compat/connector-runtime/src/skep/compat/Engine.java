package skep.compat;

import static skep.compat.Checks.PATIENCE;

import io.camunda.client.CamundaClient;
import io.camunda.client.api.search.response.Incident;
import io.camunda.zeebe.model.bpmn.BpmnModelInstance;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;

/** Deploys models and observes their instances, through the runtime's own client. */
record Engine(CamundaClient client) {
  static String uniqueId() {
    return "connector-" + UUID.randomUUID();
  }

  /** Returns the process definition key. */
  long deploy(BpmnModelInstance model) {
    var deployment =
        client.newDeployResourceCommand().addProcessModel(model, "connector.bpmn").execute();
    return deployment.getProcesses().getFirst().getProcessDefinitionKey();
  }

  /** Returns the process instance key. */
  long start(long definition, Map<String, Object> variables) {
    return client
        .newCreateInstanceCommand()
        .processDefinitionKey(definition)
        .variables(variables)
        .execute()
        .getProcessInstanceKey();
  }

  /** Runs an instance to its end and returns its variables. */
  Map<String, Object> complete(BpmnModelInstance model) {
    return client
        .newCreateInstanceCommand()
        .processDefinitionKey(deploy(model))
        .withResult()
        .requestTimeout(PATIENCE)
        .execute()
        .getVariablesAsMap();
  }

  Incident awaitIncident(long instance) {
    var search = client.newIncidentSearchRequest().filter(it -> it.processInstanceKey(instance));
    return awaitFirst("incident", () -> search.execute().items());
  }

  /** Returns the value as JSON. */
  String awaitVariable(long instance, String name) {
    var search =
        client.newVariableSearchRequest().filter(it -> it.processInstanceKey(instance).name(name));
    return awaitFirst("variable " + name, () -> search.execute().items()).getValue();
  }

  long awaitInstance(long definition) {
    var search =
        client.newProcessInstanceSearchRequest().filter(it -> it.processDefinitionKey(definition));
    return awaitFirst("instance", () -> search.execute().items()).getProcessInstanceKey();
  }

  /** Polls, because the API has no blocking search. */
  private static <T> T awaitFirst(String what, Supplier<List<T>> search) {
    var deadline = Instant.now().plus(PATIENCE);
    while (Instant.now().isBefore(deadline)) {
      var items = search.get();
      if (!items.isEmpty()) {
        return items.getFirst();
      }
    }
    throw new AssertionError("no " + what + " within " + PATIENCE);
  }
}
