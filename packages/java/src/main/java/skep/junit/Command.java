package skep.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;

/** Runs a {@code skep} command that ends by itself. */
final class Command {
  private Command() {}

  /** Returns stdout and stderr, also of a command that fails. It gets only {@code env}. */
  static String output(List<String> arguments, Map<String, String> env) {
    try (var binary = Binary.extract()) {
      var builder = new ProcessBuilder(binary.path().toString()).redirectErrorStream(true);
      builder.command().addAll(arguments);
      builder.environment().clear();
      builder.environment().putAll(env);
      var process = builder.start();
      process.getOutputStream().close();
      try (var output = process.getInputStream()) {
        return new String(output.readAllBytes(), UTF_8);
      }
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot run Skep: " + error.getMessage(), error);
    }
  }
}
