package example;

import org.junit.jupiter.api.Test;
import skep.junit.SkepTest;

@SkepTest(env = "SKEP_ALLOW_PURGE=false")
class FailingReset {
  @Test
  void failsAfterwards() {}
}
