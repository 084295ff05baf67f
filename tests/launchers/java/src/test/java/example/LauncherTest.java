package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.camunda.client.CamundaClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest
class LauncherTest {
  private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");

  @Nested
  class EachTest {
    @RepeatedTest(2)
    void startsWithoutDataAndInRealTime(Skep skep) {
      try (var client = CamundaClient.newClientBuilder().restAddress(skep.restAddress()).build()) {
        assertThat(client.newProcessDefinitionSearchRequest().execute().items()).isEmpty();
        client.newDeployResourceCommand().addResourceFile("../reminder.bpmn").execute();
      }
      assertThat(skep.now()).isAfter(PAST.plusSeconds(1));
      skep.pinClock(PAST);
      skep.advanceClock(Duration.ofSeconds(1));
      assertThat(skep.now()).isEqualTo(PAST.plusSeconds(1));
    }
  }

  @Test
  void aFailedStartHasTheLog() {
    assertThatThrownBy(() -> Skep.start(List.of("--no-such-flag"), Map.of()))
        .hasMessageContaining("--no-such-flag");
  }

  @Test
  void aCrashHasTheLog() {
    var others = ProcessHandle.current().descendants().toList();
    try (var skep = Skep.start(List.of(), Map.of())) {
      ProcessHandle.current()
          .descendants()
          .filter(it -> !others.contains(it) && it.info().command().orElse("").contains("/skep-"))
          .forEach(ProcessHandle::destroyForcibly);
      assertThatThrownBy(skep::reset).hasMessageContaining("status 137");
    }
  }
}
