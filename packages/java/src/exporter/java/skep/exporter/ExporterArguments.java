package skep.exporter;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.camunda.zeebe.exporter.api.context.Configuration;
import io.camunda.zeebe.exporter.api.context.StrictConfiguration;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** An exporter's {@code args}. Names match in any case, with or without hyphens. */
record ExporterArguments(String id, Map<String, Object> arguments) implements Configuration {
  @Override
  public String getId() {
    return id;
  }

  @Override
  public Map<String, Object> getArguments() {
    return arguments;
  }

  @Override
  public <T> T instantiate(Class<T> type) {
    var mapper =
        JsonMapper.builder()
            .addModule(new JavaTimeModule())
            .annotationIntrospector(new KebabCaseAliases())
            .visibility(PropertyAccessor.FIELD, Visibility.ANY)
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .enable(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY);
    if (!type.isAnnotationPresent(StrictConfiguration.class)) {
      mapper.addHandler(new UnknownArguments());
    }
    return mapper.build().convertValue(arguments, type);
  }

  private static final class KebabCaseAliases extends JacksonAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    @Override
    public List<PropertyName> findPropertyAliases(Annotated member) {
      var declared = super.findPropertyAliases(member);
      var aliases = new ArrayList<>(Objects.requireNonNullElse(declared, List.of()));
      var name = member.getName().replaceFirst("^set(?=[A-Z])", "");
      aliases.add(new PropertyName(name.replaceAll("(?<=[a-z0-9])(?=[A-Z])", "-")));
      return aliases;
    }
  }

  private static final class UnknownArguments extends DeserializationProblemHandler {
    @Override
    public boolean handleUnknownProperty(
        DeserializationContext context,
        JsonParser parser,
        JsonDeserializer<?> deserializer,
        Object target,
        String name)
        throws IOException {
      Warnings.once("The exporter has no argument `" + name + "`, so it is ignored");
      parser.skipChildren();
      return true;
    }
  }
}
