package checks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest
class CWithoutSpringCheck {
  @Test
  void keepsItsJob(Skep skep) {
    try (var client = Clients.of(skep)) {
      client.newDeployResourceCommand().addResourceFromClasspath("work.bpmn").execute();
      client.newCreateInstanceCommand().bpmnProcessId("work").latestVersion().execute();
      var request = client.newActivateJobsCommand().jobType("work").maxJobsToActivate(1);
      assertThat(request.execute().getJobs()).hasSize(1);
    }
  }
}
