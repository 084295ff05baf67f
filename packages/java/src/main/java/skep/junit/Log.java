package skep.junit;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Warnings, through the logger {@code skep.junit}. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("skep.junit");
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private Log() {}

  static void warn(String message) {
    LOGGER.log(System.Logger.Level.WARNING, message);
  }

  /** For configuration, which many test classes share. */
  static void warnOnce(String message) {
    if (LOGGED.add(message)) {
      warn(message);
    }
  }
}
