package skep.junit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Reads Process Test's properties with Spring Boot's relaxed binding, before any bean exists. */
record SpringProperties(Binder binder, Properties file) {
  /** The second overrides the first. */
  private static final List<String> PREFIXES =
      List.of("io.camunda.process.test", "camunda.process-test");

  static ProcessTestProperties read(Environment environment, Properties file) {
    return new SpringProperties(Binder.get(environment), file).read();
  }

  private ProcessTestProperties read() {
    for (var prefix : PREFIXES) {
      bindMap(prefix).keySet().forEach(it -> ProcessTestProperties.checkName(it, prefix + "." + it));
    }
    return new ProcessTestProperties(
        flag("connectors-enabled"),
        flag("multi-tenancy-enabled"),
        map("camunda-env-vars", "camundaEnvVars."),
        map("connectors-env-vars", "connectorsEnvVars."),
        map("connectors-secrets", "connectorsSecrets."));
  }

  private boolean flag(String name) {
    var value = false;
    for (var prefix : PREFIXES) {
      value = binder.bind(prefix + "." + name, Boolean.class).orElse(value);
    }
    return value;
  }

  /** Under Spring, Process Test takes only the entries of its maps from the file. */
  private Map<String, String> map(String name, String prefixInFile) {
    var entries = new HashMap<String, String>();
    for (var key : file.stringPropertyNames()) {
      if (key.startsWith(prefixInFile)) {
        entries.put(key.substring(prefixInFile.length()), file.getProperty(key).trim());
      }
    }
    PREFIXES.forEach(prefix -> entries.putAll(bindMap(prefix + "." + name)));
    return entries;
  }

  private Map<String, String> bindMap(String name) {
    return binder.bind(name, Bindable.mapOf(String.class, String.class)).orElse(Map.of());
  }
}
