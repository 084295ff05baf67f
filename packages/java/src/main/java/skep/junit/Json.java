package skep.junit;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads strings from the server's compact JSON. A library could conflict with the application's. */
final class Json {
  private static final Pattern STRING = Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\",?");
  private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|.)");

  private Json() {}

  /** The first string with this name, at any depth. */
  static Optional<String> string(String json, String name) {
    return stringsAfter(json, '"' + name + "\":").stream().findFirst();
  }

  /** The first array of strings with this name, or an empty list. */
  static List<String> strings(String json, String name) {
    return stringsAfter(json, '"' + name + "\":[");
  }

  private static List<String> stringsAfter(String json, String prefix) {
    var strings = new ArrayList<String>();
    int start = json.indexOf(prefix);
    if (start >= 0) {
      var matcher = STRING.matcher(json).region(start + prefix.length(), json.length());
      for (; matcher.lookingAt(); matcher.region(matcher.end(), json.length())) {
        var escapes = ESCAPE.matcher(matcher.group(1));
        strings.add(escapes.replaceAll(it -> Matcher.quoteReplacement(unescape(it.group(1)))));
      }
    }
    return strings;
  }

  private static String unescape(String escape) {
    return switch (escape.charAt(0)) {
      case 'u' -> String.valueOf((char) HexFormat.fromHexDigits(escape.substring(1)));
      case '/' -> "/";
      default -> ("\\" + escape).translateEscapes();
    };
  }
}
