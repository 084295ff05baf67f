package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.SkepTest;

/** The classes run in alphabetical order, and A to G depend on it. */
@SkepTest
@SpringBootTest(properties = "name=first")
class AFirstContextCheck {
  @Autowired private CamundaClient client;
  @Autowired private Application application;

  private static int tests;

  @RepeatedTest(3)
  void hasTheModelsAndTheWorker() {
    assertThat(application.deployments).hasValue(++tests);
    Application.assertWorker(client, "first");
  }
}
