package example.orders;

import static io.camunda.process.test.api.CamundaAssert.assertThatProcessInstance;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTestContext;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import io.camunda.process.test.api.assertions.ProcessInstanceSelectors;
import io.camunda.zeebe.model.bpmn.Bpmn;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** Every test begins with an empty engine. The library only logs a warning when its purge fails. */
@SpringBootTest(properties = "camunda.client.worker.defaults.enabled=false")
@CamundaSpringProcessTest
class IsolationTest {
  @Autowired private CamundaClient client;
  @Autowired private CamundaProcessTestContext context;

  @RepeatedTest(2)
  void nothingIsLeftOfEarlierTests() {
    assertEquals(List.of(), client.newProcessInstanceSearchRequest().execute().items());
    assertEquals(2, client.newProcessDefinitionSearchRequest().execute().items().size());
    assertEquals(1, Orders.place(client, 100).getVersion());
    // A message id that is still buffered would be rejected.
    client
        .newPublishMessageCommand()
        .messageName("delivered")
        .correlationKey(Orders.ID)
        .messageId("once")
        .timeToLive(Duration.ofDays(1))
        .execute();

    // Leaves a second version of a process, and a timer that starts instances.
    var hourly = Bpmn.createExecutableProcess("shipping").startEvent().timerWithCycle("R/PT1H").done();
    client.newDeployResourceCommand().addProcessModel(hourly, "hourly.bpmn").execute();
    context.increaseTime(Duration.ofHours(1));
    assertThatProcessInstance(ProcessInstanceSelectors.byProcessId("shipping")).isCompleted();
  }
}
