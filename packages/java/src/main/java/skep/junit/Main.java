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
      Encoding.check(List.of(arguments));
      var canary = new ProcessBuilder("/bin/sh", "-c", "read -r _; exit 0").start();
      var skep = start(builder);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> exitWith(skep, canary)));
      skep.waitFor();
    } catch (IOException error) {
      System.err.println("skep: " + error.getMessage());
      System.exit(1);
    }
  }

  private static Process start(ProcessBuilder builder) throws IOException {
    try {
      return builder.start();
    } catch (IOException error) {
      throw new IOException(
          error.getMessage()
              + ". Check that java.io.tmpdir is not on a noexec mount. On Linux, Skep needs glibc.",
          error);
    }
  }

  /** Java has no API for signals, so it forwards SIGHUP and SIGINT as SIGTERM. */
  private static void exitWith(Process skep, Process canary) {
    // A second signal aborts a graceful shutdown.
    if (!wasGroupSignaled(canary)) {
      skep.destroy();
    }
    Runtime.getRuntime().halt(skep.onExit().join().exitValue());
  }

  /** A signal to the whole process group, such as Ctrl-C, has killed the canary too. */
  private static boolean wasGroupSignaled(Process canary) {
    try {
      canary.getOutputStream().close();
    } catch (IOException error) {
      return false;
    }
    return canary.onExit().join().exitValue() != 0;
  }
}
