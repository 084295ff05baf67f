package checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest
class ClockCheck {
  private static final String TWO_TIMERS =
      """
      <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="d">
        <process id="timers" isExecutable="true">
          <startEvent id="start"/>
          <sequenceFlow id="a" sourceRef="start" targetRef="first"/>
          <intermediateCatchEvent id="first">
            <timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition>
          </intermediateCatchEvent>
          <sequenceFlow id="b" sourceRef="first" targetRef="second"/>
          <intermediateCatchEvent id="second">
            <timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition>
          </intermediateCatchEvent>
        </process>
      </definitions>
      """;

  @Test
  void advancesThroughBothTimers(Skep skep) {
    assertThat(stateAfter(skep, () -> skep.advanceClock(Duration.ofDays(3)))).isEqualTo("COMPLETED");
  }

  @Test
  void jumpsOverTheFirstTimerOnly(Skep skep) {
    assertThat(stateAfter(skep, () -> skep.jumpClock(Duration.ofDays(3)))).isEqualTo("ACTIVE");
  }

  /** test_junit.py looks for the warning. */
  @Test
  void warnsOfAJobThatNeverEnds(Skep skep) {
    try (var client = Clients.of(skep)) {
      client.newDeployResourceCommand().addResourceFile("../reminder.bpmn").execute();
      client.newCreateInstanceCommand().bpmnProcessId("reminder").latestVersion().execute();
      skep.jumpClock(Duration.ofDays(2));
      var request = client.newActivateJobsCommand().jobType("remind").maxJobsToActivate(1);
      assertThat(request.execute().getJobs()).hasSize(1);
      skep.advanceClock(Duration.ofDays(1));
    }
  }

  private static String stateAfter(Skep skep, Runnable move) {
    try (var client = Clients.of(skep)) {
      client.newDeployResourceCommand().addResourceStringUtf8(TWO_TIMERS, "timers.bpmn").execute();
      var instance =
          client.newCreateInstanceCommand().bpmnProcessId("timers").latestVersion().execute();
      move.run();
      var request = client.newProcessInstanceGetRequest(instance.getProcessInstanceKey());
      return request.execute().getState().name();
    }
  }
}
