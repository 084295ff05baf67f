package example;

import io.camunda.client.CamundaClient;
import io.camunda.client.api.response.ActivatedJob;
import io.camunda.client.api.worker.JobClient;
import io.camunda.client.api.worker.JobWorker;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** Job worker for the {@code payment} task of the tutorial's checkout process. */
public final class PaymentWorker {
  private static final Duration JOB_TIMEOUT = Duration.ofMinutes(1);

  record Order(String orderId, double amount, String currency) {}

  static final class CardDeclinedException extends Exception {
    private static final long serialVersionUID = 1L;

    CardDeclinedException(String message) {
      super(message);
    }
  }

  private PaymentWorker() {}

  public static void main(String[] args) throws InterruptedException {
    // The environment variable CAMUNDA_REST_ADDRESS overrides the address.
    CamundaClient client =
        CamundaClient.newClientBuilder().restAddress(URI.create("http://localhost:8080")).build();
    JobWorker worker =
        client
            .newWorker()
            .jobType("payment")
            .handler(PaymentWorker::handlePayment)
            .fetchVariables("orderId", "amount", "currency")
            .timeout(JOB_TIMEOUT)
            .open();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDown(client, worker)));
    Thread.currentThread().join();
  }

  private static void handlePayment(JobClient client, ActivatedJob job)
      throws InterruptedException {
    String receipt;
    try {
      receipt = charge(job.getVariablesAsType(Order.class));
    } catch (CardDeclinedException e) {
      // A business outcome: the boundary event in the model catches it.
      client
          .newThrowErrorCommand(job)
          .errorCode("CARD_DECLINED")
          .errorMessage(e.getMessage())
          .execute();
      return;
    } catch (RuntimeException e) {
      // A technical failure costs one retry. With none left, Skep raises an incident.
      client
          .newFailCommand(job)
          .retries(job.getRetries() - 1)
          .retryBackoff(Duration.ofSeconds(1))
          .errorMessage(e.getMessage())
          .execute();
      return;
    }
    client.newCompleteCommand(job).variables(Map.of("receipt", receipt)).execute();
  }

  /** Simulates a payment provider. A real one takes the order id as idempotency key. */
  private static String charge(Order order) throws CardDeclinedException, InterruptedException {
    System.out.println("charging order " + order.orderId());
    Thread.sleep(500);
    if (!"EUR".equals(order.currency()) && !"USD".equals(order.currency())) {
      throw new IllegalArgumentException("unknown currency " + order.currency());
    }
    if (order.amount() > 1000) {
      throw new CardDeclinedException("the amount exceeds the card's limit");
    }
    return "R-" + order.orderId();
  }

  /** Graceful shutdown: stop polling and wait for the running handlers. */
  private static void shutDown(CamundaClient client, JobWorker worker) {
    try (client) {
      worker.close();
      Instant deadline = Instant.now().plus(JOB_TIMEOUT);
      while (!worker.isClosed() && Instant.now().isBefore(deadline)) {
        Thread.sleep(100);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
