package example.orders;

import static io.camunda.process.test.api.CamundaAssert.assertThat;
import static io.camunda.process.test.api.CamundaAssert.assertThatUserTask;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.camunda.client.CamundaClient;
import io.camunda.client.api.response.ProcessInstanceEvent;
import io.camunda.process.test.api.CamundaProcessTestContext;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import io.camunda.process.test.api.assertions.UserTaskSelectors;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** The user task of large orders, and its timer. */
@SpringBootTest(properties = "camunda.client.worker.defaults.enabled=false")
@CamundaSpringProcessTest
class ApprovalTest {
  @Autowired private CamundaClient client;
  @Autowired private CamundaProcessTestContext context;
  private ProcessInstanceEvent order;

  @BeforeEach
  void placeALargeOrder() {
    context.mockJobWorker("reserve").thenComplete();
    order = Orders.place(client, 2_000);
    assertThat(order).hasActiveElements("approve");
  }

  @Test
  void theTaskGoesToSales() {
    assertThatUserTask(UserTaskSelectors.byTaskName("Approve order"))
        .isCreated()
        .hasElementId("approve")
        .hasName("Approve order")
        .hasProcessInstanceKey(order.getProcessInstanceKey())
        .hasAssignee("ada")
        .hasCandidateGroup("sales")
        .hasCandidateGroups(List.of("sales", "finance"))
        .hasPriority(70)
        .hasDueDate("2040-01-31T12:00:00.000Z")
        .hasFollowUpDate("2040-01-15T12:00:00.000Z");
  }

  @Test
  void anApprovedOrderIsCharged() {
    context.completeUserTask("approve", Map.of("approvedBy", "ada"));

    assertThatUserTask(UserTaskSelectors.byElementId("approve")).isCompleted();
    assertThat(order).hasActiveElements("charge").hasVariable("approvedBy", "ada");
  }

  @Test
  void theOrderExpiresAfterTwoDays() {
    context.increaseTime(Duration.ofHours(47));
    assertThat(order).hasActiveElements("approve");

    context.increaseTime(Duration.ofHours(1));

    assertThat(order).isCompleted().hasCompletedElements("too-late", "expired");
    assertThatUserTask(UserTaskSelectors.byProcessInstanceKey(order.getProcessInstanceKey()))
        .isCanceled();
  }

  @Test
  void historyOutlastsAJumpOfAYear() {
    Instant nextYear = context.getCurrentTime().plus(Duration.ofDays(365));
    context.setTime(nextYear);

    assertTrue(context.getCurrentTime().isAfter(nextYear.minusSeconds(1)));
    assertThat(order).isCompleted().hasCompletedElements("placed", "expired");
  }
}
