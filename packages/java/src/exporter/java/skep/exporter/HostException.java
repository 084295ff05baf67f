package skep.exporter;

/** A failure that needs an operator. The message has the cause and the remedy. */
final class HostException extends RuntimeException {
  private static final long serialVersionUID = 1;

  HostException(String message) {
    super(message);
  }

  HostException(String message, Throwable cause) {
    super(message, cause);
  }
}
