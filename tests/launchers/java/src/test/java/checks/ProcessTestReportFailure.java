package checks;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.junit.SkepTest;

@SkepTest
@CamundaProcessTest
class ProcessTestReportFailure {
  private CamundaClient client;

  @BeforeEach
  void fails() {
    client.newDeployResourceCommand().addResourceFile("../reminder.bpmn").execute();
    var command = client.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion();
    command.variable("note", "of-the-failed-setup").execute();
    throw new AssertionError("as intended");
  }

  @Test
  void neverRuns() {}
}
