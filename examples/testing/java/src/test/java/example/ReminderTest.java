package example;

import static io.camunda.process.test.api.CamundaAssert.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTest;
import io.camunda.process.test.api.CamundaProcessTestContext;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import skep.junit.SkepTest;

@SkepTest
@CamundaProcessTest
class ReminderTest {
  private CamundaClient client;
  private CamundaProcessTestContext context;

  @Test
  void remindsAfterTwoDays() {
    client.newDeployResourceCommand().addResourceFile("../reminder.bpmn").execute();
    context.mockJobWorker("remind").thenComplete();
    var instance =
        client.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion().execute();
    assertThat(instance).hasActiveElements("wait");

    context.increaseTime(Duration.ofDays(2));

    assertThat(instance).isCompleted();
  }
}
