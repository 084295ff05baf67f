package skep.junit;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** The properties with which Camunda Process Test configures its containers, as Skep's settings. */
record ProcessTestProperties(
    boolean connectorsEnabled,
    boolean multiTenancyEnabled,
    Map<String, String> camundaEnvVars,
    Map<String, String> connectorsEnvVars,
    Map<String, String> connectorsSecrets) {
  static final ProcessTestProperties NONE =
      new ProcessTestProperties(false, false, Map.of(), Map.of(), Map.of());

  /** Variables that Skep may read. Others, such as PATH, would reach the supervisor's shell. */
  private static final Pattern SERVER_VARIABLE =
      Pattern.compile("(CAMUNDA|ZEEBE|SKEP|SPRING|SERVER|MANAGEMENT|SECRET)_\\w+");

  /** Outside a container, these would expose the open management port to the network. */
  private static final Pattern BIND_ADDRESS =
      Pattern.compile(".*(_NETWORK_HOST|SERVER_ADDRESS|_GRPC_ADDRESS)");

  private static final Pattern CONNECTORS_TUNING =
      Pattern.compile(
          "(LOGGING|JAVA|JDK|MANAGEMENT|CONNECTORS_LOG)_.*|CAMUNDA_CONNECTOR_POLLING_INTERVAL");
  private static final Pattern CONNECTORS_BEHAVIOR =
      Pattern.compile("(CAMUNDA|CONNECTORS?|ZEEBE|OPERATE|SPRING|SERVER)_.*|(HTTPS?|NO)_PROXY|TZ");
  private static final Pattern DOCKER_HOST =
      Pattern.compile("\\bhost\\.(testcontainers|docker)\\.internal\\b");

  /** The settings of the annotation take precedence. */
  ServerConfig applyTo(ServerConfig annotation) {
    var env = serverVariables();
    var camundaVariables = new TreeSet<>(env.keySet());
    env.putAll(annotation.env());
    if (multiTenancyEnabled) {
      addMultiTenancy(env);
    } else if (!annotation.has("--auth", "SKEP_AUTH") && affectsSecurity(camundaVariables)) {
      // Process Test's container has these defaults, whereas Skep would infer authentication.
      addDefault(env, "CAMUNDA_SECURITY_AUTHENTICATION_UNPROTECTEDAPI", "true");
      addDefault(env, "CAMUNDA_SECURITY_AUTHORIZATIONS_ENABLED", "false");
    }
    if (connectorsEnabled) {
      env.putIfAbsent("SKEP_CONNECTORS", "true");
      env.putIfAbsent("SKEP_CONNECTORS_ALLOW", "localhost,127.0.0.0/8,::1");
    }
    if (connectorsEnabled || annotation.has("--connectors", "SKEP_CONNECTORS")) {
      addSecrets(env);
    } else if (!connectorsSecrets.isEmpty() || !connectorsEnvVars.isEmpty()) {
      Log.warnOnce(
          "connectors-secrets and connectors-env-vars are unused without connectors-enabled.");
    }
    return new ServerConfig(annotation.flags(), env, camundaVariables);
  }

  private Map<String, String> serverVariables() {
    var env = new HashMap<String, String>();
    camundaEnvVars.forEach(
        (name, value) -> {
          var variable = variableName(name);
          if (SERVER_VARIABLE.matcher(variable).matches()
              && !BIND_ADDRESS.matcher(variable).matches()) {
            env.put(variable, value);
          } else {
            Log.warnOnce(name + " in camunda-env-vars has no effect: it configures the container.");
          }
        });
    return env;
  }

  /** Spring Boot also reads variables that are named like properties, but a shell drops those. */
  private static String variableName(String name) {
    return name.toUpperCase(Locale.ROOT).replaceAll("[-\\]]", "").replaceAll("[.\\[]", "_");
  }

  private static boolean affectsSecurity(Set<String> names) {
    return names.stream()
        .anyMatch(it -> it.startsWith("CAMUNDA_SECURITY_") || it.startsWith("SPRING_PROFILES_"));
  }

  private static void addMultiTenancy(Map<String, String> env) {
    addDefault(env, "CAMUNDA_SECURITY_MULTITENANCY_CHECKSENABLED", "true");
    addDefault(env, "CAMUNDA_SECURITY_AUTHENTICATION_UNPROTECTEDAPI", "false");
    var demo = Administrator.DEMO;
    if (Administrator.password(env, demo).isEmpty()) {
      var user = freeIndex(env, Administrator.USERS, "_USERNAME");
      List.of("_USERNAME", "_PASSWORD", "_NAME").forEach(it -> env.putIfAbsent(user + it, demo));
      env.putIfAbsent(user + "_EMAIL", "demo@example.com");
    }
    env.put(freeIndex(env, Administrator.ADMINS, ""), demo);
  }

  private static String freeIndex(Map<String, String> env, String prefix, String suffix) {
    int index = 0;
    while (env.containsKey(prefix + index + suffix)) {
      index++;
    }
    return prefix + index;
  }

  /** Spring Boot accepts a name with or without an underscore between its words. */
  private static void addDefault(Map<String, String> env, String name, String value) {
    if (env.keySet().stream().noneMatch(it -> it.replace("_", "").equals(name.replace("_", "")))) {
      env.put(name, value);
    }
  }

  private void addSecrets(Map<String, String> env) {
    var secrets = new TreeMap<>(connectorsSecrets);
    connectorsEnvVars.forEach(
        (name, value) -> {
          var variable = variableName(name);
          if (CONNECTORS_TUNING.matcher(variable).matches()) {
            Log.warnOnce(
                name + " in connectors-env-vars has no effect: it configures the container.");
          } else if (CONNECTORS_BEHAVIOR.matcher(variable).matches()) {
            throw new IllegalArgumentException(
                ("@SkepTest cannot apply %s in connectors-env-vars: it configures Camunda's connector"
                        + " runtime, and Skep has its own. Remove it, and pass a --connectors-* flag"
                        + " in @SkepTest(flags). If it is a secret, move it to connectors-secrets.")
                    .formatted(name));
          } else {
            // Camunda's runtime reads secrets from its environment.
            secrets.put(name, value);
          }
        });
    if (multiTenancyEnabled && !secrets.isEmpty()) {
      Log.warnOnce(
          "Only the default tenant has the connectors-secrets. For another tenant, add"
              + " SECRET_<tenant>__<name>=value to @SkepTest(env).");
    }
    secrets.forEach(
        (name, value) -> {
          if (!name.matches("\\w+") || name.contains("__")) {
            throw new IllegalArgumentException(
                ("@SkepTest cannot pass the connector secret %s: a variable's name has only letters,"
                        + " digits and single underscores. Rename it, or put it into a file and pass"
                        + " --connectors-secrets-dir in @SkepTest(flags).")
                    .formatted(name));
          }
          var local = DOCKER_HOST.matcher(value).replaceAll("localhost");
          env.putIfAbsent("SECRET_" + name, local);
          // A runtime with a secret prefix has it in the variable, but not in the model.
          if (name.startsWith("SECRET_")) {
            env.putIfAbsent(name, local);
          }
        });
  }
}
