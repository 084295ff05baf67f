package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTestExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import skep.junit.SkepTest;

@SkepTest
class VariablesCheck {
  @RegisterExtension
  private static final CamundaProcessTestExtension EXTENSION =
      new CamundaProcessTestExtension()
          .withCamundaEnv("zeebe.broker.cluster.partitions-count", "2")
          .withCamundaEnv("CAMUNDA_SECURITY_INITIALIZATION_USERS_0_USERNAME", "ada")
          .withCamundaEnv("CAMUNDA_SECURITY_INITIALIZATION_USERS_0_PASSWORD", "her own password")
          .withCamundaEnv("CAMUNDA_DATABASE_TYPE", "rdbms")
          .withCamundaEnv("CAMUNDA_NO_SUCH_SETTING", "1")
          .withCamundaEnv("ZEEBE_LOG_LEVEL", "debug")
          .withCamundaEnv("JAVA_OPTS", "-Xmx1g");

  private CamundaClient client;

  @Test
  void reachTheServerAndLeaveItUnprotected() {
    assertThat(client.newTopologyRequest().execute().getPartitionsCount()).isEqualTo(2);
  }
}
