package checks;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaAssert;
import io.camunda.process.test.api.CamundaProcessTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import skep.junit.SkepTest;

@CamundaProcessTest
@SkepTest(
    flags = {"--auth", "basic", "--multi-tenancy"},
    env = "SKEP_ADMIN_PASSWORD=a long password")
class AdminCheck {
  private CamundaClient client;

  @Nested
  class Inner {
    @RepeatedTest(2)
    void authenticatesAsAdmin() {
      CamundaAssert.assertThat(Tenants.run(client, "admin")).hasActiveElements("wait");
    }
  }
}
