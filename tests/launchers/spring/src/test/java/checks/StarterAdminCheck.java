package checks;

import io.camunda.client.CamundaClient;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.SkepTest;

@SkepTest(
    flags = {"--auth", "basic", "--multi-tenancy"},
    env = "SKEP_ADMIN_PASSWORD=a long password")
@SpringBootTest
class StarterAdminCheck {
  @Autowired CamundaClient client;

  @RepeatedTest(2)
  void authenticatesAsAdmin() {
    Tenants.run(client, "admin");
    Application.assertWorker(client, "default");
  }
}
