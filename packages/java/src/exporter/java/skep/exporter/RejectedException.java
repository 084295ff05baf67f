package skep.exporter;

import java.io.IOException;

/** A request that fails until the configuration changes. At the start, it ends the host. */
final class RejectedException extends IOException {
  private static final long serialVersionUID = 1;

  RejectedException(String message) {
    super(message);
  }
}
