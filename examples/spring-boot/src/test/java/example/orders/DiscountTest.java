package example.orders;

import static io.camunda.process.test.api.CamundaAssert.assertThat;
import static io.camunda.process.test.api.CamundaAssert.assertThatDecision;

import io.camunda.client.CamundaClient;
import io.camunda.client.api.response.EvaluateDecisionResponse;
import io.camunda.process.test.api.CamundaProcessTestContext;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import io.camunda.process.test.api.assertions.DecisionSelectors;
import io.camunda.zeebe.model.bpmn.Bpmn;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** The discount decision, alone and in the process. */
@SpringBootTest(properties = "camunda.client.worker.defaults.enabled=false")
@CamundaSpringProcessTest
class DiscountTest {
  @Autowired private CamundaClient client;
  @Autowired private CamundaProcessTestContext context;

  private EvaluateDecisionResponse evaluate(String tier, int total) {
    return client
        .newEvaluateDecisionCommand()
        .decisionId("discount")
        .variables(Map.of("tier", tier, "total", total))
        .execute();
  }

  @Test
  void largeOrdersOfGoldCustomersGetTwentyPercent() {
    assertThatDecision(evaluate("gold", 500))
        .isEvaluated()
        .hasOutput(20)
        .hasMatchedRules(1)
        .hasNotMatchedRules(2, 3);
  }

  @Test
  void anUnknownTierMatchesNoRule() {
    assertThatDecision(evaluate("tin", 500)).isEvaluated().hasNoMatchedRules();
  }

  @Test
  void theProcessEvaluatesTheDecision() {
    long order = Orders.place(client, 100).getProcessInstanceKey();

    assertThatDecision(DecisionSelectors.byId("discount", order)).hasOutput(10).hasMatchedRules(2);
    assertThatDecision(DecisionSelectors.byName("Discount")).isEvaluated();
    assertThatDecision(DecisionSelectors.byProcessInstanceKey(order)).isEvaluated();
  }

  @Test
  void aMockReplacesTheDeployedDecision() {
    context.mockDmnDecision("discount", 50);

    assertThat(Orders.place(client, 100)).hasVariable("discount", 50);
  }

  @Test
  void aMockStandsInForADecisionOfAnotherTeam() {
    context.mockDmnDecision("risk", Map.of("level", "low"));
    var check =
        Bpmn.createExecutableProcess("check")
            .startEvent()
            .businessRuleTask("rate", it -> it.zeebeCalledDecisionId("risk").zeebeResultVariable("risk"))
            .done();
    client.newDeployResourceCommand().addProcessModel(check, "check.bpmn").execute();

    var result =
        client.newCreateInstanceCommand().bpmnProcessId("check").latestVersion().withResult().execute();

    assertThat(result).isCompleted().hasVariable("risk", Map.of("level", "low"));
  }
}
