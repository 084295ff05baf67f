package skep.exporter;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.camunda.zeebe.protocol.record.Record;
import java.util.Optional;

/** One line of a pull response. */
record PulledRecord(String line, JsonNode json) {
  static PulledRecord parse(String line) {
    try {
      var json = JsonProxy.JSON.readTree(line);
      if (json.path("position").isIntegralNumber()) {
        return new PulledRecord(line, json);
      }
    } catch (JsonProcessingException _) {
      // Reported below, without the content.
    }
    throw new HostException("a response has no records; check that `brokers` has management ports");
  }

  long position() {
    return json.get("position").asLong();
  }

  long timestamp() {
    return json.path("timestamp").asLong();
  }

  /** Empty for a value type or intent that only Skep has. */
  Optional<Record<?>> decode() {
    if (JsonProxy.intent(json).isEmpty()) {
      Warnings.once(
          "The exporter API has no " + json.path("valueType").asText() + " "
              + json.path("intent").asText() + ", so these records are skipped");
      return Optional.empty();
    }
    return Optional.of(JsonProxy.record(json, line));
  }
}
