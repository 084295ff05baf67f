package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.client.api.response.ProcessInstanceEvent;

/** Creates a tenant for a user, and runs a process in it. A second run gets 409 without a reset. */
final class Tenants {
  private Tenants() {}

  static ProcessInstanceEvent run(CamundaClient client, String user) {
    client.newCreateTenantCommand().tenantId("red").name("Red").execute();
    client.newAssignUserToTenantCommand().username(user).tenantId("red").execute();
    client.newDeployResourceCommand().addResourceFile("../reminder.bpmn").tenantId("red").execute();
    var command = client.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion();
    var instance = command.tenantId("red").execute();
    assertThat(instance.getTenantId()).isEqualTo("red");
    return instance;
  }
}
