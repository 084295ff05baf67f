package checks;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest(flags = {"--auth", "basic"})
class ReportFailure {
  @Test
  void fails(Skep skep) {
    start(skep, "of-the-failed-test");
    throw new AssertionError("as intended");
  }

  @Test
  void isAborted(Skep skep) {
    start(skep, "of-the-aborted-test");
    Assumptions.abort();
  }

  private static void start(Skep skep, String note) {
    try (var client = Clients.of(skep)) {
      client.newDeployResourceCommand().addResourceFile("../reminder.bpmn").execute();
      var command = client.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion();
      command.variable("note", note).execute();
    }
  }
}
