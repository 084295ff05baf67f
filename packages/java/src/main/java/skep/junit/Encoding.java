package skep.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Collection;

/** Java converts arguments and variables by the locale, and replaces what that cannot represent. */
final class Encoding {
  private static final char REPLACEMENT = '\uFFFD';

  private Encoding() {}

  /** Fails unless each value reaches a child process unchanged, as UTF-8. */
  static void check(Collection<String> values) throws IOException {
    var isUtf8 = UTF_8.name().equals(System.getProperty("sun.jnu.encoding"));
    for (var value : values) {
      if (!isUtf8 && value.chars().anyMatch(it -> it > 127)) {
        throw new IOException(
            "Java would corrupt the non-ASCII characters of an argument or a variable. "
                + "Run it in a UTF-8 locale, for example with LC_ALL=C.UTF-8.");
      }
      if (value.indexOf(REPLACEMENT) >= 0) {
        throw new IOException("An argument or a variable is not valid UTF-8, or contains U+FFFD.");
      }
    }
  }
}
