package skep.exporter;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class PositionsTest {
  @Test
  void onlyAnOldUnacknowledgedRecordIsAStall() {
    var positions = new Positions(Checkpoint.NONE);
    positions.passed(1);
    assertFalse(positions.takeStall(Duration.ZERO));
    positions.exporting(2);
    assertFalse(positions.takeStall(Duration.ofMinutes(10)));
    assertTrue(positions.takeStall(Duration.ZERO));
    positions.acknowledge(2, null);
    assertFalse(positions.takeStall(Duration.ZERO));
  }
}
