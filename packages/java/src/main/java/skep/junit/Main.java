package skep.junit;

import java.io.IOException;
import java.util.List;

/** The {@code skep} command, for {@code java -jar}. */
final class Main {
  private Main() {}

  public static void main(String[] arguments) throws InterruptedException {
    try (var binary = Binary.extract()) {
      var builder = new ProcessBuilder(binary.path().toString()).inheritIO();
      builder.command().addAll(List.of(arguments));
      var skep = builder.start();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> exitWith(skep)));
      skep.waitFor();
    } catch (IOException error) {
      System.err.println("skep: " + error.getMessage());
      System.exit(1);
    }
  }

  /** Java has no API for signals, so it forwards SIGHUP and SIGINT as SIGTERM. */
  private static void exitWith(Process skep) {
    var threads = Thread.getAllStackTraces().keySet().stream().map(Thread::getName);
    // A terminal sends Ctrl-C to the child too, and a second signal aborts a graceful shutdown.
    if (System.console() == null || threads.noneMatch("SIGINT handler"::equals)) {
      skep.destroy();
    }
    Runtime.getRuntime().halt(skep.onExit().join().exitValue());
  }
}
