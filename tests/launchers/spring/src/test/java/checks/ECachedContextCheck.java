package checks;

import io.camunda.client.CamundaClient;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.SkepTest;

@SkepTest
@SpringBootTest(properties = "name=first")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ECachedContextCheck {
  @Autowired private CamundaClient client;

  @BeforeAll
  void hasTheModelsBeforeAll() {
    Application.assertWorker(client, "first");
  }

  @RepeatedTest(2)
  void hasTheModelsAndTheWorker() {
    Application.assertWorker(client, "first");
  }
}
