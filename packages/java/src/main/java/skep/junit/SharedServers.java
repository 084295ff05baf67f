package skep.junit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/** The servers of {@link SkepTest}. They last as long as the JVM. */
final class SharedServers {
  private static final Map<ServerConfig, Skep> SHARED = new HashMap<>();
  private static final Map<ServerConfig, Deque<Skep>> IDLE = new HashMap<>();

  private SharedServers() {}

  /** The server of all classes that have this configuration and no Spring context. */
  static synchronized Skep get(ServerConfig config) {
    return SHARED.computeIfAbsent(config, ServerConfig::start);
  }

  /**
   * An empty server for one Spring context. It is the one that was released last, so a context that
   * {@code DirtiesContext} replaces keeps its addresses: Process Test reads them once per class.
   */
  static synchronized Skep acquire(ServerConfig config) {
    var skep = idle(config).pollLast();
    if (skep == null) {
      return config.start();
    }
    skep.reset();
    return skep;
  }

  static synchronized void release(ServerConfig config, Skep skep) {
    idle(config).addLast(skep);
  }

  private static Deque<Skep> idle(ServerConfig config) {
    return IDLE.computeIfAbsent(config, key -> new ArrayDeque<>());
  }
}
