package skep.exporter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.camunda.zeebe.exporter.api.context.StrictConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

final class ConfigurationTest {
  private static final String VALID = "brokers: http://localhost:9600\nid: test\nclassName: A\n";

  @TempDir private Path directory;

  static final class Settings {
    private String remoteAddress;
    private int batchSize;
    private Duration flushDelay;
    private List<String> topics;
  }

  @StrictConfiguration
  static final class StrictSettings {}

  @Test
  void bindsArgumentsInAnySpelling() throws IOException {
    var config =
        read(
            VALID
                + """
                args:
                  remote-address: ${SINK}:${PORT:5701}
                  BATCHSIZE: ${SIZE:5}
                  flushDelay: PT2S
                  topics: ["${SINK}"]
                  unknown: 1
                """);
    var arguments = new ExporterArguments(config.id(), config.args());
    var settings = arguments.instantiate(Settings.class);
    assertEquals("$ink:5701", settings.remoteAddress);
    assertEquals(5, settings.batchSize);
    assertEquals(Duration.ofSeconds(2), settings.flushDelay);
    assertEquals(List.of("$ink"), settings.topics);
    assertThrows(IllegalArgumentException.class, () -> arguments.instantiate(StrictSettings.class));
  }

  @Test
  void rejectsAnInvalidFile() {
    assertFails("expected the settings", () -> read(""));
    assertFails("is invalid", () -> read("brokers: ["));
    assertFails("unknown setting `jar`", () -> read(VALID + "jar: a.jar"));
    assertFails("set `brokers`", () -> read(VALID.replace("http://", "")));
    assertFails("set `id`", () -> read(VALID.replace("id: test", "")));
    assertFails("set the environment variable UNSET", () -> read(VALID + "jar-path: ${UNSET}"));
    assertFails("cannot read", () -> HostConfig.read(directory.resolve("none.yaml"), Map.of()));
  }

  @Test
  void errorsQuoteNoSecret() {
    assertHidesSecret("near line 5", () -> read(VALID + "args:\n  password: hunter2: x"));
    assertHidesSecret("`brokers`", () -> read(VALID.replace("//", "//ada:hunter2 @")));
    assertHidesSecret("`args`", () -> read(VALID + "args: hunter2"));
    assertHidesSecret("SKEP_TOKEN", new Credentials(Map.of("SKEP_TOKEN", "hunter2\nx"))::header);
  }

  @Test
  void rejectsAWrongJarOrClass() throws IOException {
    var text = Files.writeString(directory.resolve("text.jar"), "no jar");
    assertFails("check `jar-path`", () -> ExporterJar.load(directory.resolve("none.jar"), "A"));
    assertFails("check `jar-path`", () -> ExporterJar.load(text, "A"));
    assertFails("has no class A", () -> ExporterJar.load(null, "A"));
    assertFails("does not implement", () -> ExporterJar.load(null, "java.lang.String"));
  }

  @Test
  void rejectsIncompleteCredentials() {
    assertFails("SKEP_PASSWORD", () -> new Credentials(Map.of("SKEP_USERNAME", "ada")));
    assertFails("SKEP_TOKEN_URL", () -> new Credentials(Map.of("SKEP_CLIENT_ID", "host")));
    assertFails("SKEP_CLIENT_KEY", () -> Tls.forBrokers(Map.of("SKEP_CLIENT_CERT", "a.crt")));
    assertFails("none.crt", () -> Tls.forBrokers(Map.of("SKEP_CA_CERT", "none.crt")));
  }

  private HostConfig read(String yaml) throws IOException {
    var file = Files.writeString(directory.resolve("host.yaml"), yaml);
    return HostConfig.read(file, Map.of("SINK", "$ink"));
  }

  private static void assertHidesSecret(String expected, Executable action) {
    var message = assertThrows(Exception.class, action).getMessage();
    assertTrue(message.contains(expected) && !message.contains("hunter2"), message);
  }

  private static void assertFails(String expected, Executable action) {
    var message = assertThrows(HostException.class, action).getMessage();
    assertTrue(message.contains(expected), message);
  }
}
