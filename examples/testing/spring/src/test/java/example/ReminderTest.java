package example;

import static io.camunda.process.test.api.CamundaAssert.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.client.annotation.Deployment;
import io.camunda.client.annotation.JobWorker;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest
@SpringBootTest
@CamundaSpringProcessTest
class ReminderTest {
  @Autowired private CamundaClient client;

  @Test
  void remindsAfterTwoDays(Skep skep) {
    var instance =
        client.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion().execute();

    skep.advanceClock(Duration.ofDays(2));

    assertThat(instance).isCompleted();
  }

  @SpringBootApplication
  @Deployment(resources = "file:../reminder.bpmn")
  public static class Application {
    @JobWorker
    public void remind() {}
  }
}
