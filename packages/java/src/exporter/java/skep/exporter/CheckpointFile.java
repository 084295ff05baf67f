package skep.exporter;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** Stores an exporter's metadata with its position. Without metadata, the host has no state. */
final class CheckpointFile {
  private static final ObjectMapper JSON =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);

  private final Path file;
  private Checkpoint stored = Checkpoint.NONE;

  CheckpointFile(Path directory, String exporter, int partition) {
    file = directory.resolve(exporter + "-" + partition + ".json").toAbsolutePath();
  }

  Checkpoint read() {
    try {
      stored = JSON.readValue(Files.readAllBytes(file), Checkpoint.class);
    } catch (NoSuchFileException _) {
      stored = Checkpoint.NONE;
    } catch (IOException error) {
      throw new HostException(
          "cannot read " + file + "; restore it, or delete it to start without the exporter's"
              + " metadata: " + error);
    }
    return stored;
  }

  /** Replaces the file atomically and durably. */
  void write(Checkpoint checkpoint) {
    if (checkpoint.metadata() == null || checkpoint.equals(stored)) {
      return;
    }
    var temporary = file.resolveSibling(file.getFileName() + ".tmp");
    try {
      Files.createDirectories(file.getParent());
      Files.write(temporary, JSON.writeValueAsBytes(checkpoint));
      sync(temporary);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
      sync(file.getParent());
      stored = checkpoint;
    } catch (ClosedByInterruptException _) {
      // The host stops: the interrupt prevents the next pull, and the shutdown writes again.
    } catch (IOException error) {
      throw new HostException("cannot write " + file + "; check `data-dir`: " + error);
    }
  }

  private static void sync(Path path) throws IOException {
    try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
