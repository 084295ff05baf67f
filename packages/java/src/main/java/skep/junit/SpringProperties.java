package skep.junit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Reads Process Test's properties with Spring Boot's relaxed binding, before any bean exists. */
record SpringProperties(Binder binder) {
  /** The second overrides the first. */
  private static final List<String> PREFIXES =
      List.of("io.camunda.process.test", "camunda.process-test");

  /** Under Spring, Process Test takes the entries of its maps from the file, but not its flags. */
  static ProcessTestProperties read(Environment environment, ProcessTestProperties file) {
    var spring = new SpringProperties(Binder.get(environment));
    spring.checkNames();
    return new ProcessTestProperties(
        spring.flag("connectors-enabled", file.connectorsEnabled()),
        spring.flag("multi-tenancy-enabled", file.multiTenancyEnabled()),
        spring.map("camunda-env-vars", file.camundaEnvVars()),
        spring.map("connectors-env-vars", file.connectorsEnvVars()),
        spring.map("connectors-secrets", file.connectorsSecrets()));
  }

  private void checkNames() {
    var isRemote = "remote".equalsIgnoreCase(value("runtime-mode", String.class));
    for (var prefix : PREFIXES) {
      bindMap(prefix).keySet().forEach(name -> PropertyNames.checkSpring(prefix, name, isRemote));
    }
  }

  private boolean flag(String name, boolean isSetInFile) {
    var value = value(name, Boolean.class);
    if (value == null && isSetInFile) {
      Log.warnOnce(
          "Under Spring, %s cannot turn on %s. Set camunda.process-test.%2$s."
              .formatted(PropertyNames.FILE, name));
    }
    return Boolean.TRUE.equals(value);
  }

  /** Returns null if the property is not set. */
  private <T> T value(String name, Class<T> type) {
    T value = null;
    for (var prefix : PREFIXES) {
      value = binder.bind(prefix + "." + name, type).orElse(value);
    }
    return value;
  }

  private Map<String, String> map(String name, Map<String, String> fromFile) {
    var entries = new HashMap<>(fromFile);
    PREFIXES.forEach(prefix -> entries.putAll(bindMap(prefix + "." + name)));
    return entries;
  }

  private Map<String, String> bindMap(String name) {
    return binder.bind(name, Bindable.mapOf(String.class, String.class)).orElse(Map.of());
  }
}
