package example.orders;

import io.camunda.client.CamundaClient;
import io.camunda.client.api.response.ProcessInstanceEvent;
import java.util.List;
import java.util.Map;

/** Commands that the tests share. */
final class Orders {
  static final String ID = "order-1";

  private Orders() {}

  /** Starts an order of two items by a gold customer. */
  static ProcessInstanceEvent place(CamundaClient client, int total) {
    return client
        .newCreateInstanceCommand()
        .bpmnProcessId("order")
        .latestVersion()
        .variables(
            Map.of("orderId", ID, "tier", "gold", "total", total, "items", List.of("tea", "honey")))
        .execute();
  }
}
