package skep.exporter;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The host's configuration file. {@code id} is the name of the pull exporter. */
record HostConfig(
    List<URI> brokers,
    String id,
    @JsonAlias("className") String className,
    @JsonAlias("jarPath") Path jarPath,
    Map<String, Object> args,
    Path dataDir) {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(\\w+)(?::([^}]*))?}");
  private static final YAMLMapper YAML =
      YAMLMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY)
          .build();

  HostConfig {
    require(
        brokers != null && !brokers.isEmpty() && brokers.stream().allMatch(HostConfig::isHttp),
        "set `brokers` to the management URLs of all brokers, such as [http://localhost:9600]");
    require(id != null && !id.isBlank(), "set `id` to the name of the pull exporter");
    require(className != null, "set `class-name` to the exporter's class");
    args = Objects.requireNonNullElse(args, Map.of());
    dataDir = Objects.requireNonNullElse(dataDir, Path.of("skep-exporter-data"));
  }

  static HostConfig read(Path file, Map<String, String> env) {
    try {
      var tree = YAML.readTree(Files.readAllBytes(file));
      if (!tree.isObject()) {
        throw new HostException(file + ": expected the settings `brokers`, `id` and `class-name`");
      }
      return YAML.treeToValue(expand(tree, env), HostConfig.class);
    } catch (UnrecognizedPropertyException error) {
      throw new HostException(
          file + ": unknown setting `" + error.getPropertyName()
              + "`; the settings are brokers, id, class-name, jar-path, args and data-dir");
    } catch (ValueInstantiationException error) {
      throw new HostException(file + ": " + error.getCause().getMessage());
    } catch (JsonProcessingException error) {
      throw new HostException(file + " is invalid: " + remedy(error));
    } catch (IOException error) {
      throw new HostException("cannot read the configuration file: " + error);
    }
  }

  /** Omits the parser's message, which quotes the file and thereby its secrets. */
  private static String remedy(JsonProcessingException error) {
    if (error instanceof JsonMappingException it && !it.getPath().isEmpty()) {
      return "correct the value of `" + it.getPath().getFirst().getFieldName() + "`";
    }
    var location = error.getLocation();
    var place = location == null ? "" : " near line " + location.getLineNr();
    return "correct the YAML syntax or the duplicate key" + place;
  }

  /** Replaces {@code ${NAME}} and {@code ${NAME:default}} in all strings. */
  private static JsonNode expand(JsonNode node, Map<String, String> env) {
    switch (node) {
      case TextNode text -> {
        var placeholders = PLACEHOLDER.matcher(text.asText());
        return new TextNode(placeholders.replaceAll(it -> replacement(it, env)));
      }
      case ObjectNode object ->
          object.properties().forEach(it -> it.setValue(expand(it.getValue(), env)));
      case ArrayNode array -> {
        for (var index = 0; index < array.size(); index++) {
          array.set(index, expand(array.get(index), env));
        }
      }
      default -> {}
    }
    return node;
  }

  private static String replacement(MatchResult placeholder, Map<String, String> env) {
    var value = env.getOrDefault(placeholder.group(1), placeholder.group(2));
    require(value != null, "set the environment variable " + placeholder.group(1));
    return Matcher.quoteReplacement(value);
  }

  private static boolean isHttp(URI url) {
    return url != null && url.getHost() != null && url.toString().matches("https?://[^@?#]*");
  }

  private static void require(boolean condition, String remedy) {
    if (!condition) {
      throw new HostException(remedy);
    }
  }
}
