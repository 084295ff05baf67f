package skep.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Refuses unknown properties of Camunda Process Test, and warns of those that have no effect. */
final class PropertyNames {
  static final String FILE = "camunda-container-runtime.properties";
  static final String NO_CONTAINER = " has no effect: @SkepTest starts no container.";
  static final String OWN_SERVER = " has no effect: @SkepTest connects to its own server.";

  private static final String EFFECTIVE =
      "connectorsEnabled|multiTenancyEnabled|runtimeMode|assertion\\.(timeout|interval)"
          + "|coverage\\.(reportDirectory|excludedProcesses\\b.*)"
          + "|(camundaEnvVars|connectorsEnvVars|connectorsSecrets|judge)(\\..*)?";
  private static final String CONTAINER =
      "(camunda|connectors)(DockerImage(Name|Version)|LoggerName|ExposedPorts\\b.*)"
          + "|(camunda|elasticsearch)\\.?version";
  private static final String CONNECTION =
      "remote\\.(camundaMonitoringApiAddress|connectorsRestApiAddress|runtimeConnectionTimeout)"
          + "|(remote\\.)?client\\.(grpc|rest)Address|remote\\.client\\.(mode|(auth|cloud)\\..*)";
  private static final String FILE_CLIENT =
      "client\\.(caCertificatePath|executionThreads|keepAlive|max(Message|Metadata)Size"
          + "|messageTimeToLive|overrideAuthority|preferRestOverGrpc|requestTimeout(Offset)?"
          + "|tenantId|worker\\.(maxJobsActive|name|pollInterval|streamEnabled|tenantIds\\b.*"
          + "|timeout))";

  private PropertyNames() {}

  /** Process Test reads the names in its file literally. */
  static void checkFile() {
    var properties = new Properties();
    try (var file = PropertyNames.class.getResourceAsStream("/" + FILE)) {
      if (file != null) {
        properties.load(file);
      }
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot read " + FILE, error);
    }
    for (var name : properties.stringPropertyNames()) {
      if (!name.matches(FILE_CLIENT)) {
        check(name + " in " + FILE, name::matches);
      }
    }
  }

  /** Spring Boot ignores case, dashes and underscores. */
  static void checkSpring(String prefix, String name, boolean isRemote) {
    var key = name.replaceAll("[-_]", "");
    Predicate<String> is = it -> Pattern.compile(it, Pattern.CASE_INSENSITIVE).matcher(key).matches();
    var label = prefix + "." + name.replaceAll("(\\.\\d+|\\[\\d+])$", "");
    if (!is.test("remote\\.client\\..*") || is.test(CONNECTION)) {
      check(label, is);
    } else if (!isRemote) {
      Log.warnOnce(label + " has no effect without " + prefix + ".runtime-mode=remote.");
    }
  }

  private static void check(String label, Predicate<String> is) {
    if (is.test(CONTAINER)) {
      Log.warnOnce(label + NO_CONTAINER);
    } else if (is.test(CONNECTION)) {
      Log.warnOnce(label + OWN_SERVER);
    } else if (!is.test(EFFECTIVE)) {
      throw new IllegalArgumentException(
          ("@SkepTest cannot apply %s: it is not a property of Camunda Process Test 8.8 or 8.9."
                  + " Correct its spelling, or remove it.")
              .formatted(label));
    }
  }
}
