package checks;

import io.camunda.process.test.api.CamundaSpringProcessTest;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import skep.junit.SkepTest;

@SkepTest
@CamundaSpringProcessTest
@SpringBootTest(properties = "camunda.process-test.conectors-enabled=true")
class MisspelledFailure {
  @Test
  void isRefused() {}
}
