package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaAssert;
import io.camunda.process.test.api.CamundaProcessTestContext;
import io.camunda.process.test.api.CamundaProcessTestExtension;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.RegisterExtension;
import skep.junit.SkepTest;

@SkepTest
class MultiTenancyCheck {
  @RegisterExtension
  private static final CamundaProcessTestExtension EXTENSION =
      new CamundaProcessTestExtension().withMultiTenancyEnabled(true);

  private CamundaClient client;
  private CamundaProcessTestContext context;

  @RepeatedTest(2)
  void authenticatesAsDemo() {
    Tenants.run(client, "demo");
    var red = context.createClient(builder -> builder.defaultTenantId("red"));
    var instance = red.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion().execute();
    CamundaAssert.assertThat(instance).hasActiveElements("wait");
    assertThat(context.createClient().getConfiguration().getDefaultTenantId()).isEqualTo("<default>");
  }
}
