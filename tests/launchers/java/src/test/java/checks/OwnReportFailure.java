package checks;

import io.camunda.process.test.api.CamundaProcessTest;
import org.junit.jupiter.api.Test;
import skep.junit.SkepTest;

@SkepTest
@CamundaProcessTest
class OwnReportFailure {
  @Test
  void fails() {
    throw new AssertionError("as intended");
  }
}
