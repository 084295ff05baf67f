package example.orders;

import io.camunda.client.annotation.JobWorker;
import io.camunda.client.annotation.Variable;
import io.camunda.client.exception.CamundaError;
import java.math.BigDecimal;
import java.util.Map;
import org.springframework.stereotype.Component;

/** The job workers of the order and shipping processes. */
@Component
public class OrderWorkers {
  private final Payments payments;

  public OrderWorkers(Payments payments) {
    this.payments = payments;
  }

  @JobWorker(type = "reserve")
  public Map<String, Object> reserve(@Variable String item) {
    return Map.of("shelf", "shelf-" + item);
  }

  @JobWorker(type = "charge")
  public Map<String, Object> charge(@Variable String orderId, @Variable BigDecimal amount) {
    if (!payments.charge(orderId, amount)) {
      throw CamundaError.bpmnError("DECLINED", "The card was declined", Map.of("reason", "limit"));
    }
    return Map.of("charged", amount);
  }

  @JobWorker(type = "print-label")
  public Map<String, Object> printLabel(@Variable String orderId) {
    return Map.of("trackingId", "parcel-" + orderId);
  }
}
