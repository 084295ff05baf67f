package skep.junit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The flags and variables of a server. {@code camundaVariables} names those that were written for
 * Camunda's container, and that Skep may not know.
 */
record ServerConfig(List<String> flags, Map<String, String> env, Set<String> camundaVariables) {
  /** The server reads or reports each of these, but {@code skep config show} does not name all. */
  private static final Pattern FAMILIES =
      Pattern.compile(
          "(CAMUNDA_SECURITY|SECRET|SKEP_SECRET|SKEP_EXPORTERS|SPRING_(APPLICATION|CONFIG))_.*"
              + "|(CAMUNDA|ZEEBE)_.*_(EXPORTERS|BACKUP)_.*");

  /** The flags of supervise.sh that override a variable of Camunda. */
  private static final String LAUNCHER_FLAGS =
      "--in-memory --virtual-time --rest-port 0 --grpc-port 0 --management-port 0"
          + " --log-format json --log-level info";

  static ServerConfig of(SkepTest settings) {
    var env = new HashMap<String, String>();
    for (var variable : settings.env()) {
      var parts = variable.split("=", 2);
      if (parts.length != 2) {
        throw new IllegalArgumentException("@SkepTest(env) takes NAME=value, not " + variable);
      }
      env.put(parts[0], parts[1]);
    }
    return new ServerConfig(List.of(settings.flags()), env, Set.of());
  }

  /** Whether a flag or Skep's own variable gives a setting. */
  boolean has(String flag, String variable) {
    return env.containsKey(variable)
        || flags.stream().anyMatch(it -> it.equals(flag) || it.startsWith(flag + "="));
  }

  Skep start() {
    var skep = Skep.start(flags, env);
    if (!camundaVariables.isEmpty()) {
      warnOfUnreadVariables();
    }
    return skep;
  }

  /** The server warns of the unsupported variables that it recognises, and skips the others. */
  private void warnOfUnreadVariables() {
    var arguments = new ArrayList<>(List.of(("config show " + LAUNCHER_FLAGS).split(" ")));
    arguments.addAll(flags);
    var named = List.of(Command.output(arguments, env).split("\\W+"));
    for (var name : camundaVariables) {
      if (!named.contains(name) && !FAMILIES.matcher(name).matches()) {
        Log.warnOnce(
            "%s in camunda-env-vars has no effect: Skep does not read it, or @SkepTest overrides it."
                .formatted(name));
      }
    }
  }
}
