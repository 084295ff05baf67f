package example.orders;

import static io.camunda.process.test.api.CamundaAssert.assertThat;
import static io.camunda.process.test.api.CamundaAssert.assertThatProcessInstance;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaProcessTestContext;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import io.camunda.process.test.api.assertions.ElementSelectors;
import io.camunda.process.test.api.assertions.ProcessInstanceSelectors;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** The paths of the order process, with mock workers instead of the application's. */
@SpringBootTest(properties = "camunda.client.worker.defaults.enabled=false")
@CamundaSpringProcessTest
class OrderProcessTest {
  @Autowired private CamundaClient client;
  @Autowired private CamundaProcessTestContext context;

  @BeforeEach
  void mockTheWarehouse() {
    context.mockJobWorker("reserve").thenComplete(Map.of("shelf", "A1"));
  }

  @Test
  void aSmallOrderNeedsNoApproval() {
    var order = Orders.place(client, 100);

    assertThat(order)
        .isCreated()
        .isActive()
        .hasActiveElementsExactly("charge")
        .hasActiveElement(ElementSelectors.byName("Charge card"), 1)
        .hasCompletedElementsInOrder("placed", "decide-discount", "is-large", "approved")
        .hasNotActivatedElements("approve")
        .hasNoActiveIncidents();
  }

  @Test
  void theAmountIsLocalToTheCharge() {
    var order = Orders.place(client, 100);

    assertThat(order)
        .hasVariableNames("orderId", "discount")
        .hasVariables(Map.of("discount", 10, "shelves", List.of("A1", "A1")))
        .hasVariableSatisfies("items", String[].class, items -> assertEquals(2, items.length))
        .hasLocalVariableNames("charge", "amount")
        .hasLocalVariable("charge", "amount", 90)
        .hasLocalVariableSatisfies("charge", "amount", Integer.class, it -> assertTrue(it < 100));
  }

  @Test
  void aLongVariableIsComparedInFull() {
    var receipt = "line ".repeat(5_000);
    var order = Orders.place(client, 100);
    context.completeJob("charge", Map.of("receipt", receipt));

    assertThat(order).hasVariable("receipt", receipt);
  }

  @Test
  void aMockWorkerRecordsItsJobs() {
    var charge = context.mockJobWorker("charge").thenComplete();
    var order = Orders.place(client, 600);

    assertThat(order).hasCompletedElement("charge", 1);
    assertEquals(1, charge.getInvocations());
    assertEquals(480, charge.getActivatedJobs().get(0).getVariable("amount"));
  }

  @Test
  void aDeclinedCardEndsTheOrder() {
    context.mockJobWorker("charge").thenThrowBpmnError("DECLINED", Map.of("reason", "expired"));
    var order = Orders.place(client, 100);

    assertThat(order)
        .isCompleted()
        .hasTerminatedElements("charge")
        .hasCompletedElements("declined")
        .hasVariable("reason", "expired");
  }

  @Test
  void anUnknownErrorRaisesAnIncident() {
    var order = Orders.place(client, 100);
    context.throwBpmnErrorFromJob("charge", "UNKNOWN");

    assertThat(order).isActive().hasActiveIncidents();
  }

  @Test
  void aFailedChargeIsRetriedWhenItsIncidentIsResolved() {
    var order = Orders.place(client, 100);
    var jobs = client.newActivateJobsCommand().jobType("charge").maxJobsToActivate(1).execute();
    var job = jobs.getJobs().get(0);
    client.newFailCommand(job).retries(0).errorMessage("provider is down").execute();
    assertThat(order).hasActiveIncidents();

    var incident = client.newIncidentSearchRequest().execute().singleItem();
    assertEquals("provider is down", incident.getErrorMessage());
    client.newUpdateRetriesCommand(job).retries(1).execute();
    client.newResolveIncidentCommand(incident.getIncidentKey()).execute();
    context.completeJob("charge");

    assertThat(order).hasNoActiveIncidents().hasCompletedElements("charge");
  }

  @Test
  void shippingIsAChildProcess() {
    context
        .mockJobWorker("charge")
        .withHandler((jobs, job) -> jobs.newCompleteCommand(job).variable("paid", true).execute());
    var order = Orders.place(client, 100);

    assertThatProcessInstance(
            ProcessInstanceSelectors.byParentProcessInstanceKey(order.getProcessInstanceKey()))
        .hasActiveElements("print-label")
        .hasVariable("paid", true);
  }

  @Test
  void aMockChildProcessReturnsItsVariables() {
    context.mockChildProcess("shipping", Map.of("trackingId", "T-1"));
    var order = Orders.place(client, 100);
    context.completeJob("charge");

    assertThat(order).hasCompletedElements("ship").hasVariable("trackingId", "T-1");
    assertThatProcessInstance(ProcessInstanceSelectors.byProcessId("shipping")).isCompleted();
  }

  @Test
  void theDeliveryMessageFulfilsTheOrder() {
    context.mockChildProcess("shipping");
    var order = Orders.place(client, 100);
    context.completeJob("charge");
    assertThat(order).isWaitingForMessage("delivered", Orders.ID);

    client.newCorrelateMessageCommand().messageName("delivered").correlationKey(Orders.ID).execute();

    assertThat(order)
        .isCompleted()
        .hasCorrelatedMessage("delivered", Orders.ID)
        .isNotWaitingForMessage("delivered", Orders.ID);
  }

  @Test
  void anEarlyMessageIsBuffered() {
    client
        .newPublishMessageCommand()
        .messageName("delivered")
        .correlationKey(Orders.ID)
        .variable("signedBy", "Grace")
        .execute();
    context.mockChildProcess("shipping");
    var order = Orders.place(client, 100);
    context.completeJob("charge");

    assertThat(order).isCompleted().hasCorrelatedMessage("delivered").hasVariable("signedBy", "Grace");
  }

  @Test
  void aCancelledOrderIsTerminated() {
    var order = Orders.place(client, 100);
    assertThat(order).hasActiveElements("charge");

    client.newCancelInstanceCommand(order.getProcessInstanceKey()).execute();

    assertThat(order).isTerminated().hasTerminatedElement("charge", 1).hasNoActiveElements("charge");
  }
}
