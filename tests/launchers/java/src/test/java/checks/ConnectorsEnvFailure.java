package checks;

import io.camunda.process.test.api.CamundaProcessTestExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import skep.junit.SkepTest;

@SkepTest
class ConnectorsEnvFailure {
  @RegisterExtension
  private static final CamundaProcessTestExtension EXTENSION =
      new CamundaProcessTestExtension().withConnectorsEnv("CONNECTOR_OUTBOUND_DISABLED", "a");

  @Test
  void isRefused() {}
}
