package skep.exporter;

import java.nio.file.Path;

/** The exporter host: runs a Java exporter beside a cluster, fed by a pull exporter. */
final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    if (arguments.length != 1 || arguments[0].startsWith("-")) {
      System.err.println("Usage: java -cp 'lib/*' skep.exporter.Main CONFIG.yaml");
      System.exit(2);
    }
    System.getProperties().putIfAbsent("log4j2.level", "INFO");
    // Exporters still log while they are closed.
    System.setProperty("log4j2.shutdownHookEnabled", "false");
    try {
      run(start(Path.of(arguments[0])));
    } catch (HostException error) {
      report(error);
      System.exit(1);
    }
  }

  private static Host start(Path file) {
    try {
      var config = HostConfig.read(file, System.getenv());
      var client = new ManagementClient(config.brokers(), config.id(), System.getenv());
      return new Host(config, client, ExporterJar.load(config.jarPath(), config.className()));
    } catch (NoClassDefFoundError error) {
      throw new HostException(
          "the class path lacks " + error.getMessage()
              + "; add the host's libraries, as docs/operating/exporters.md describes");
    }
  }

  private static void run(Host host) {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDown(host)));
    host.start();
    host.failure().join();
    System.exit(1);
  }

  /** Halts, because the JVM would report a clean shutdown after SIGTERM with the code 143. */
  private static void shutDown(Host host) {
    var isClean = host.stop();
    host.failure().thenAccept(Main::report);
    Runtime.getRuntime().halt(isClean ? 0 : 1);
  }

  private static void report(HostException error) {
    System.err.println("skep: " + error.getMessage());
  }
}
