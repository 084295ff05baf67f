package skep.exporter;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.LoggerFactory;

/** Warnings that would otherwise repeat for every record or partition. */
final class Warnings {
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private Warnings() {}

  /** The message must not contain keys or user data, because it is kept. */
  static void once(String message) {
    if (LOGGED.add(message)) {
      LoggerFactory.getLogger(Warnings.class).warn(message);
    }
  }
}
