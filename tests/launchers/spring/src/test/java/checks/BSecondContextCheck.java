package checks;

import io.camunda.client.CamundaClient;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.TestPropertySource;
import skep.junit.SkepTest;

@SkepTest
@SpringBootTest(properties = {"name=second", "camunda.client.worker.defaults.stream-enabled=true"})
class BSecondContextCheck {
  @Autowired private CamundaClient client;

  @RepeatedTest(2)
  void hasOnlyItsOwnWorker() {
    Application.assertWorker(client, "second");
  }

  @Nested
  class SameContext {
    @RepeatedTest(2)
    void hasTheWorker() {
      Application.assertWorker(client, "second");
    }
  }

  @Nested
  @TestPropertySource(properties = "name=nested")
  class OwnContext {
    @Autowired private CamundaClient nested;

    @RepeatedTest(2)
    void hasItsWorkerAndAllClientsHaveTheModels() {
      Application.assertWorker(nested, "nested");
      client.newCreateInstanceCommand().bpmnProcessId("work").latestVersion().withResult().execute();
    }
  }
}
