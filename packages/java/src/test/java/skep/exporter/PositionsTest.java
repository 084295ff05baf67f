package skep.exporter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class PositionsTest {
  @Test
  void aCheckpointIsAlwaysAtARecord() {
    var positions = new Positions(Checkpoint.NONE);
    positions.exporting(10);
    positions.passed(10, 1000);
    positions.exporting(20);
    positions.passed(20, 2000);
    positions.acknowledge(15, null);
    assertEquals(new Checkpoint(10, 1000, null), positions.checkpoint());
  }

  @Test
  void onlyAnOldUnacknowledgedRecordIsAStall() {
    var positions = new Positions(Checkpoint.NONE);
    positions.passed(1, 0);
    assertFalse(positions.takeStall(Duration.ZERO));
    positions.exporting(2);
    assertFalse(positions.takeStall(Duration.ofMinutes(10)));
    assertTrue(positions.takeStall(Duration.ZERO));
    positions.acknowledge(2, null);
    assertFalse(positions.takeStall(Duration.ZERO));
  }
}
