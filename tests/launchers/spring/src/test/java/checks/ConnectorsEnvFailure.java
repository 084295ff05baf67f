package checks;

import io.camunda.process.test.api.CamundaSpringProcessTest;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.SkepTest;

@SkepTest
@CamundaSpringProcessTest
@SpringBootTest(
    properties = {
      "camunda.process-test.connectors-enabled=true",
      "camunda.process-test.connectors-env-vars.CONNECTOR_OUTBOUND_DISABLED=a"
    })
class ConnectorsEnvFailure {
  @Test
  void isRefused() {}
}
