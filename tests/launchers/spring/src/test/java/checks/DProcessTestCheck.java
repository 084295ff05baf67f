package checks;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.SkepTest;

@SkepTest
@SpringBootTest(properties = "name=process-test")
@CamundaSpringProcessTest
class DProcessTestCheck {
  @Autowired private CamundaClient client;

  @RepeatedTest(2)
  void hasOnlyItsOwnWorker() {
    Application.assertWorker(client, "process-test");
  }

  @Nested
  class Inner {
    @Test
    void hasTheWorker() {
      Application.assertWorker(client, "process-test");
    }
  }
}
