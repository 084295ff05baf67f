package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTestExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import skep.junit.SkepTest;

/** The file in file-config turns the connectors on. */
@SkepTest
class ConnectorsCheck {
  private static final Api API = new Api();

  @RegisterExtension
  private static final CamundaProcessTestExtension EXTENSION =
      new CamundaProcessTestExtension()
          .withConnectorsSecret("URL", API.url())
          .withConnectorsSecret("HOST", "host.testcontainers.internal")
          .withConnectorsEnv("ENV_TOKEN", "from-env")
          .withConnectorsEnv("LOGGING_LEVEL_ROOT", "debug")
          .withConnectorsDockerImageName("mirror/connectors");

  private CamundaClient client;

  @AfterAll
  static void stop() {
    API.close();
  }

  @Test
  void hasTheSecretOfTheFile() {
    assertThat(API.call(client, "FILE_TOKEN")).isEqualTo("Bearer from-file");
  }

  @Test
  void replacesTheHostOfTheContainers() {
    assertThat(API.call(client, "HOST")).isEqualTo("Bearer localhost");
  }

  @Test
  void hasTheSecretOfAVariable() {
    assertThat(API.call(client, "ENV_TOKEN")).isEqualTo("Bearer from-env");
  }
}
