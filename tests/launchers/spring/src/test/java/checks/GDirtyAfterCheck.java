package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest
@SpringBootTest(properties = "name=process-test")
@CamundaSpringProcessTest
@DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
class GDirtyAfterCheck {
  @Autowired private CamundaClient client;

  @RepeatedTest(2)
  void startsEmpty(Skep skep) {
    assertThat(client.getConfiguration().getRestAddress()).isEqualTo(skep.restAddress());
    assertThat(client.newProcessInstanceSearchRequest().execute().items()).isEmpty();
    Application.assertWorker(client, "process-test");
  }
}
