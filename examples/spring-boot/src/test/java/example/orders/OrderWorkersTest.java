package example.orders;

import static io.camunda.process.test.api.CamundaAssert.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.camunda.client.CamundaClient;
import io.camunda.process.test.api.CamundaSpringProcessTest;
import java.math.BigDecimal;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** The process with the application's own workers; only the payment provider is a mock. */
@SpringBootTest
@CamundaSpringProcessTest
class OrderWorkersTest {
  @Autowired private CamundaClient client;
  @MockitoBean private Payments payments;

  @Test
  void anOrderIsReservedChargedAndShipped() {
    when(payments.charge(any(), any())).thenReturn(true);

    assertThat(Orders.place(client, 100))
        .isWaitingForMessage("delivered")
        .hasVariable("shelves", List.of("shelf-tea", "shelf-honey"))
        .hasVariable("trackingId", "parcel-" + Orders.ID);
    verify(payments).charge(Orders.ID, BigDecimal.valueOf(90));
  }

  @Test
  void aDeclinedCardIsABpmnError() {
    when(payments.charge(any(), any())).thenReturn(false);

    assertThat(Orders.place(client, 100)).isCompleted().hasCompletedElements("declined");
  }

  @Test
  void anExceptionBecomesAnIncident() {
    when(payments.charge(any(), any())).thenThrow(new IllegalStateException("provider is down"));

    assertThat(Orders.place(client, 100)).hasActiveElements("charge").hasActiveIncidents();
  }
}
