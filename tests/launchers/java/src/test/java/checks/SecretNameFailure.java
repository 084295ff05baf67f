package checks;

import io.camunda.process.test.api.CamundaProcessTestExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import skep.junit.SkepTest;

@SkepTest
class SecretNameFailure {
  @RegisterExtension
  private static final CamundaProcessTestExtension EXTENSION =
      new CamundaProcessTestExtension().withConnectorsSecret("my.token", "a");

  @Test
  void isRefused() {}
}
