package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaAssert;
import io.camunda.process.test.api.CamundaProcessTestContext;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest
@CamundaSpringProcessTest
@SpringBootTest(
    properties = {
      "camunda.process-test.multiTenancyEnabled=true",
      "io.camunda.process.test.connectors-enabled=true",
      "io.camunda.process.test.connectors-secrets.TOKEN=legacy",
      "io.camunda.process.test.connectors-secrets.LEGACY_TOKEN=legacy",
      "camunda.process-test.connectors-secrets.TOKEN=current",
      "camunda.process-test.camunda-env-vars.ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT=2",
      "camunda.process-test.camunda-docker-image-version=8.8.0",
      "camunda.process-test.camunda-exposed-ports[0]=9000",
      "camunda.process-test.remote.client.request-timeout=PT30S",
      "camunda.process-test.coverage.report-directory=target/own-coverage"
    })
class PropertiesCheck {
  private static final Api API = new Api();

  @Autowired private CamundaClient client;
  @Autowired private CamundaProcessTestContext context;

  @DynamicPropertySource
  static void addUrls(DynamicPropertyRegistry registry) {
    registry.add("camunda.process-test.connectors-secrets.URL", API::url);
    registry.add("camunda.process-test.remote.client.rest-address", API::url);
  }

  @AfterAll
  static void stop() {
    API.close();
  }

  @Test
  void connectorsHaveTheSecrets(Skep skep) {
    assertThat(API.call(client, "TOKEN")).isEqualTo("Bearer current");
    assertThat(API.call(client, "LEGACY_TOKEN")).isEqualTo("Bearer legacy");
    assertThat(API.call(client, "FILE_TOKEN")).isEqualTo("Bearer from-file");
    assertThat(context.getConnectorsAddress()).isEqualTo(skep.restAddress());
  }

  @Test
  void variablesReachTheServer() {
    assertThat(client.newTopologyRequest().execute().getPartitionsCount()).isEqualTo(2);
  }

  @RepeatedTest(2)
  void authenticatesAsDemo() {
    Tenants.run(client, "demo");
    var red = context.createClient(builder -> builder.defaultTenantId("red"));
    var instance = red.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion().execute();
    CamundaAssert.assertThat(instance).hasActiveElements("wait");
    Application.assertWorker(client, "default");
  }
}
