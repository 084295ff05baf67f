package example.orders;

import java.math.BigDecimal;
import org.springframework.stereotype.Service;

/** Where a real application calls its payment provider. Tests replace it with a mock. */
@Service
public class Payments {
  private static final BigDecimal CARD_LIMIT = BigDecimal.valueOf(5_000);

  /** Returns false when the card is declined. */
  public boolean charge(String orderId, BigDecimal amount) {
    return amount.compareTo(CARD_LIMIT) <= 0;
  }
}
