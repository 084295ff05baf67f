package skep.junit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the credentials of a server's administrator, in the server's order of precedence. */
final class Administrator {
  static final String USERS = "CAMUNDA_SECURITY_INITIALIZATION_USERS_";
  static final String ADMINS = "CAMUNDA_SECURITY_INITIALIZATION_DEFAULTROLES_ADMIN_USERS_";

  /** The user that Process Test creates for multi-tenancy. Its password is the same. */
  static final String DEMO = "demo";

  private static final String FLAG = "--admin-password-file";

  private Administrator() {}

  static Optional<Skep.Credentials> find(
      List<String> flags, Map<String, String> env, List<String> startLog) throws IOException {
    var configured = configured(env);
    if (configured.isPresent()) {
      return configured;
    }
    var file =
        passwordFile(flags)
            .or(() -> variable(env, "SKEP_ADMIN_PASSWORD_FILE"))
            .or(() -> generatedFile(startLog));
    var password =
        file.isPresent()
            ? Files.readString(Path.of(file.get())).lines().findFirst()
            : variable(env, "SKEP_ADMIN_PASSWORD");
    return password.map(it -> new Skep.Credentials("admin", it));
  }

  /** The server creates {@code admin} only if the configuration has no administrator. */
  private static Optional<Skep.Credentials> configured(Map<String, String> env) {
    return env.keySet().stream()
        .filter(name -> name.startsWith(ADMINS))
        .sorted()
        .map(env::get)
        .sorted(Comparator.comparing(user -> !user.equals(DEMO)))
        .flatMap(user -> password(env, user).map(it -> new Skep.Credentials(user, it)).stream())
        .findFirst();
  }

  static Optional<String> password(Map<String, String> env, String user) {
    return env.keySet().stream()
        .filter(name -> name.matches(USERS + "\\d+_USERNAME") && env.get(name).equals(user))
        .findFirst()
        .flatMap(name -> variable(env, name.replace("_USERNAME", "_PASSWORD")));
  }

  private static Optional<String> passwordFile(List<String> flags) {
    int index = flags.indexOf(FLAG);
    return index >= 0
        ? Optional.of(flags.get(index + 1))
        : flags.stream()
            .filter(it -> it.startsWith(FLAG + "="))
            .map(it -> it.substring(FLAG.length() + 1))
            .findFirst();
  }

  static boolean announcesGeneratedPassword(String logEntry) {
    return logEntry.contains("\"user\":\"admin\"") && logEntry.contains("admin-password\"");
  }

  private static Optional<String> generatedFile(List<String> startLog) {
    return startLog.stream()
        .filter(Administrator::announcesGeneratedPassword)
        .findFirst()
        .flatMap(entry -> Json.string(entry.substring(entry.indexOf("\"context\":")), "file"));
  }

  private static Optional<String> variable(Map<String, String> env, String name) {
    return Optional.ofNullable(env.get(name)).filter(it -> !it.isEmpty());
  }
}
