package skep.exporter;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.camunda.zeebe.protocol.record.Agent;
import io.camunda.zeebe.protocol.record.Record;
import io.camunda.zeebe.protocol.record.RecordValue;
import io.camunda.zeebe.protocol.record.ValueType;
import io.camunda.zeebe.protocol.record.ValueTypeMapping;
import io.camunda.zeebe.protocol.record.intent.Intent;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Implements an interface of the record protocol on a JSON object: a getter reads the field of its
 * name. docs/reference/exporters.md has the rules for data that does not fit.
 */
record JsonProxy(Class<?> type, JsonNode json, Supplier<String> text) implements InvocationHandler {
  /** The broker limits the size of records, and none that it exports may be refused here. */
  static final ObjectMapper JSON =
      new ObjectMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder()
                      .maxStringLength(Integer.MAX_VALUE)
                      .maxNameLength(Integer.MAX_VALUE)
                      .build())
              .build());

  private static final Map<Class<?>, Class<?>> LOADABLE = new ConcurrentHashMap<>();

  static Record<?> record(JsonNode json, String line) {
    return (Record<?>) new JsonProxy(Record.class, json, () -> line).create();
  }

  /** The intent of an object with {@code valueType} and {@code intent}, if the API has both. */
  static Optional<Object> intent(JsonNode json) {
    return mapping(json).flatMap(it -> constant(it.getIntentClass(), json.path("intent").asText()));
  }

  private static Optional<ValueTypeMapping.Mapping<?, ?>> mapping(JsonNode json) {
    return constant(ValueType.class, json.path("valueType").asText())
        .filter(ValueTypeMapping.getAcceptedValueTypes()::contains)
        .map(it -> ValueTypeMapping.get((ValueType) it));
  }

  private static Optional<Object> constant(Class<?> type, String name) {
    Object[] constants = type.getEnumConstants();
    return Arrays.stream(constants).filter(it -> ((Enum<?>) it).name().equals(name)).findAny();
  }

  private static Object object(Class<?> type, JsonNode json) {
    return new JsonProxy(type, json, () -> json.isObject() ? json.toString() : "{}").create();
  }

  private Object create() {
    return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this);
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    return switch (method.getName()) {
      case "toJson", "toString" -> text.get();
      case "copyOf" -> proxy;
      case "hashCode" -> json.hashCode();
      case "equals" ->
          arguments[0] != null
              && arguments[0].getClass() == proxy.getClass()
              && Proxy.getInvocationHandler(arguments[0]) instanceof JsonProxy other
              && json.equals(other.json);
      default -> get(proxy, method, arguments);
    };
  }

  private Object get(Object proxy, Method getter, Object[] arguments) throws Throwable {
    var property = getter.getName().substring(getter.getName().startsWith("is") ? 2 : 3);
    var name = Character.toLowerCase(property.charAt(0)) + property.substring(1);
    var field = type.getSimpleName() + "." + name;
    if (!json.has(name) && getter.isDefault()) {
      return InvocationHandler.invokeDefault(proxy, getter, arguments);
    }
    if (!json.has(name) && json.isObject()) {
      Warnings.once("Skep does not export " + field + ", so the exporter reads an empty value");
    }
    return convert(json.path(name), JSON.constructType(getter.getGenericReturnType()), field);
  }

  private Object convert(JsonNode value, JavaType target, String field) {
    var raw = target.getRawClass();
    if (value.isMissingNode() || value.isNull()) {
      return empty(target, value);
    } else if (raw == Intent.class) {
      return intent(json).orElseGet(() -> substitute(field, value, Intent.UNKNOWN));
    } else if (raw.isEnum()) {
      return enumValue(raw, value, field);
    } else if (target.isContainerType() && !target.isArrayType() && value.isTextual()) {
      return convert(parse(value.asText(), field), target, field);
    } else if (target.isCollectionLikeType() && value.isArray()) {
      var items = collection(raw);
      value.forEach(item -> items.add(convert(item, target.getContentType(), field)));
      return items;
    } else if (RecordValue.class == raw && value.isObject()) {
      return object(valueInterface(), value);
    } else if (raw.isInterface() && !target.isContainerType() && value.isObject()) {
      return object(raw, value);
    }
    try {
      return JSON.convertValue(value, target);
    } catch (IllegalArgumentException error) {
      throw unreadable(field + " is not a " + target.toCanonical(), error);
    }
  }

  /** Skep exports some lists and maps as JSON text. */
  private static JsonNode parse(String text, String field) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException error) {
      throw unreadable(field + " is not JSON", error);
    }
  }

  /** The interface of the value beside this object's {@code valueType}. */
  private Class<?> valueInterface() {
    var declared = mapping(json).<Class<?>>map(it -> it.getValueClass()).orElse(RecordValue.class);
    return LOADABLE.computeIfAbsent(declared, JsonProxy::loadable);
  }

  private static Class<?> loadable(Class<?> type) {
    try {
      Stream.of(type.getMethods()).forEach(getter -> getter.getReturnType().getMethods());
      return type;
    } catch (NoClassDefFoundError _) {
      Warnings.once(
          type.getSimpleName() + " needs a library that is not open source, so these values have"
              + " only toJson()");
      return RecordValue.class;
    }
  }

  private static Object enumValue(Class<?> type, JsonNode value, String field) {
    var name = value.asText();
    if (name.isEmpty()) {
      return unknown(type).orElse(null);
    }
    return constant(type, name)
        .or(() -> unknown(type).map(it -> substitute(field, value, it)))
        .orElseThrow(() -> unreadable(field + " has the unknown value " + name, null));
  }

  private static Optional<Object> unknown(Class<?> type) {
    var names = Stream.of("UNKNOWN", "UNSPECIFIED", "SBE_UNKNOWN");
    return names.flatMap(name -> constant(type, name).stream()).findFirst();
  }

  private static Object substitute(String field, JsonNode value, Object constant) {
    Warnings.once("The exporter API has no " + value + " in " + field + ", so it is " + constant);
    return constant;
  }

  private static Object empty(JavaType target, JsonNode value) {
    return switch (target.getRawClass()) {
      case Class<?> it when it == long.class -> (Object) (-1L);
      case Class<?> it when it == int.class -> (Object) (-1);
      case Class<?> it when it == boolean.class -> false;
      case Class<?> it when it == String.class -> "";
      case Class<?> it when it == byte[].class -> new byte[0];
      case Class<?> it when it == Map.class -> new LinkedHashMap<>();
      case Class<?> it when it == Intent.class -> Intent.UNKNOWN;
      case Class<?> it when it == Agent.class || it == RecordValue.class -> null;
      case Class<?> it when target.isCollectionLikeType() -> collection(it);
      case Class<?> it when it.isEnum() -> unknown(it).orElse(null);
      case Class<?> it when it.isInterface() -> object(it, value);
      default -> null;
    };
  }

  private static Collection<Object> collection(Class<?> type) {
    return type == Set.class ? new LinkedHashSet<>() : new ArrayList<>();
  }

  private static HostException unreadable(String problem, Throwable cause) {
    return new HostException(
        "the exporter cannot read a record: " + problem + ". Turn its value type off in the pull"
            + " exporter, or drop it with `skep exporters skip`",
        cause);
  }
}
