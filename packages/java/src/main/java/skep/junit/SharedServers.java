package skep.junit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One server per configuration. They last as long as the JVM, like Spring's cached contexts. */
final class SharedServers {
  private static final Map<SkepTest, Skep> SERVERS = new HashMap<>();

  private SharedServers() {}

  static synchronized Skep get(SkepTest settings) {
    return SERVERS.computeIfAbsent(settings, SharedServers::start);
  }

  private static Skep start(SkepTest settings) {
    var env = new HashMap<String, String>();
    for (var variable : settings.env()) {
      var parts = variable.split("=", 2);
      if (parts.length != 2) {
        throw new IllegalArgumentException("@SkepTest(env) takes NAME=value, not " + variable);
      }
      env.put(parts[0], parts[1]);
    }
    return Skep.start(List.of(settings.flags()), env);
  }
}
