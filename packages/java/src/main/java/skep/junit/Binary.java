package skep.junit;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;

/** A temporary copy of the binary. The cleaner deletes it on close, or when the JVM is killed. */
record Binary(Path path, Process cleaner) implements Closeable {
  private static final String CLEANER = "trap '' HUP INT TERM; read -r _; rm -rf -- \"$0\"";
  private static final Path SETSID = Path.of("/usr/bin/setsid");

  static Binary extract() throws IOException {
    try (var content = Binary.class.getResourceAsStream("native/" + platform() + "/skep")) {
      if (content == null) {
        throw new IOException(
            "This Skep package has no binary for " + platform()
                + ". Use the package for this platform, the container image, or WSL on Windows.");
      }
      var folder = Files.createTempDirectory("skep-").toAbsolutePath();
      var binary = new Binary(folder.resolve("skep"), startCleaner(folder));
      try {
        Files.copy(content, binary.path);
        Files.setPosixFilePermissions(binary.path, PosixFilePermissions.fromString("rwx------"));
      } catch (IOException error) {
        binary.close();
        throw error;
      }
      return binary;
    }
  }

  private static Process startCleaner(Path folder) throws IOException {
    return detached(new ProcessBuilder("/bin/sh", "-c", CLEANER, folder.toString())).start();
  }

  /** In a session of its own, it survives a SIGKILL of the process group. macOS has no setsid. */
  static ProcessBuilder detached(ProcessBuilder builder) {
    if (Files.isExecutable(SETSID)) {
      builder.command().add(0, SETSID.toString());
    }
    return builder;
  }

  /** The npm package has the same folders, so these are Node's names. */
  private static String platform() {
    return (System.getProperty("os.name") + "-" + System.getProperty("os.arch"))
        .toLowerCase(Locale.ROOT)
        .replace("mac os x", "darwin")
        .replace("aarch64", "arm64")
        .replaceAll("amd64|x86_64", "x64");
  }

  @Override
  public void close() throws IOException {
    cleaner.getOutputStream().close();
    cleaner.onExit().join();
  }
}
