package checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.camunda.client.CamundaClient;
import io.camunda.client.annotation.Deployment;
import io.camunda.client.annotation.JobWorker;
import io.camunda.client.spring.event.CamundaPostDeploymentSpringEvent;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.event.EventListener;

/** Its worker adds the name of its context to the instance. */
@SpringBootConfiguration
@EnableAutoConfiguration
@Deployment(resources = "classpath:work.bpmn")
public class Application {
  final AtomicInteger deployments = new AtomicInteger();

  @Value("${name:default}")
  private String name;

  @JobWorker
  public Map<String, String> work() {
    return Map.of("worker", name);
  }

  @EventListener(CamundaPostDeploymentSpringEvent.class)
  public void count() {
    deployments.incrementAndGet();
  }

  /** Several instances, because a competing worker would get only some of the jobs. */
  static void assertWorker(CamundaClient client, String name) {
    for (int i = 0; i < 4; i++) {
      var command = client.newCreateInstanceCommand().bpmnProcessId("work").latestVersion();
      assertThat(command.withResult().execute().getVariable("worker")).isEqualTo(name);
    }
  }
}
