package checks;

import io.camunda.client.CamundaClient;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import skep.junit.SkepTest;

@SkepTest
@SpringBootTest(properties = "name=first")
@DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
class ReportFailure {
  @Autowired private CamundaClient client;

  @Test
  void fails() {
    var command = client.newCreateInstanceCommand().bpmnProcessId("work").latestVersion();
    command.variable("note", "of-the-failed-test").execute();
    throw new AssertionError("as intended");
  }
}
