package skep.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.camunda.client.CamundaClient;
import io.camunda.client.CamundaClientBuilder;
import io.camunda.process.test.api.CamundaProcessTestRuntimeMode;
import io.camunda.process.test.impl.runtime.CamundaProcessTestRuntime;
import io.camunda.process.test.impl.runtime.CamundaProcessTestRuntimeBuilder;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Points Camunda Process Test's JUnit extension or Spring listener at a server, by replacing its
 * runtime builder. The remote mode would not do: it takes no free ports from an annotation, sends no
 * credentials from Spring, and ignores {@code camunda.client.*}.
 */
record ProcessTest(Object host, String builderField) {
  static final String EXTENSION = "io.camunda.process.test.api.CamundaProcessTestExtension";
  static final String LISTENER = "io.camunda.process.test.api.CamundaProcessTestExecutionListener";

  private static final String PROVIDERS =
      "/META-INF/services/io.camunda.process.test.api.runtime.CamundaProcessTestContainerProvider";
  private static final List<String> CONTAINER_FIELDS =
      List.of(
          "camundaDockerImageName",
          "camundaDockerImageVersion",
          "camundaExposedPorts",
          "connectorsDockerImageName",
          "connectorsDockerImageVersion",
          "connectorsExposedPorts");
  private static final List<String> CONNECTION_FIELDS =
      List.of("remoteCamundaMonitoringApiAddress", "remoteConnectorsRestApiAddress");

  static ProcessTest ofExtension(Object extension) {
    return new ProcessTest(extension, "runtimeBuilder");
  }

  static ProcessTest ofListener(Object listener) {
    return new ProcessTest(listener, "containerRuntimeBuilder");
  }

  static ProcessTestProperties fileProperties() {
    PropertyNames.checkFile();
    return properties(new CamundaProcessTestRuntimeBuilder());
  }

  /** The extension's configuration, from the properties file and its {@code with...} methods. */
  ProcessTestProperties properties() {
    PropertyNames.checkFile();
    warnIfChanged(CONTAINER_FIELDS, PropertyNames.NO_CONTAINER);
    warnIfChanged(CONNECTION_FIELDS, PropertyNames.OWN_SERVER);
    return properties(builder());
  }

  private void warnIfChanged(List<String> fields, String warning) {
    var fromFile = new CamundaProcessTestRuntimeBuilder();
    for (var name : fields) {
      if (!Objects.equals(Reflection.get(builder(), name), Reflection.get(fromFile, name))) {
        Log.warnOnce("The extension's " + name + warning);
      }
    }
  }

  private static ProcessTestProperties properties(CamundaProcessTestRuntimeBuilder builder) {
    return new ProcessTestProperties(
        field(builder, "connectorsEnabled"),
        builder.isMultiTenancyEnabled(),
        builder.getCamundaEnvVars(),
        builder.getConnectorsEnvVars(),
        builder.getConnectorsSecrets());
  }

  /** Process Test asks for the server before the class, when it has loaded a Spring context. */
  void connect(Supplier<Skep> server) {
    var replacement = new Builder(server);
    Reflection.copy(CamundaProcessTestRuntimeBuilder.class, builder(), replacement);
    Reflection.set(host, builderField, replacement);
  }

  /** After a purge, Process Test polls the REST API, and knows only the credentials of demo. */
  void authenticate(Skep.Credentials credentials) {
    var client = Reflection.get(host, "camundaManagementClient");
    if (client != null) {
      var pair = (credentials.username() + ":" + credentials.password()).getBytes(UTF_8);
      Reflection.set(client, "basicAuthCredentials", Base64.getEncoder().encodeToString(pair));
    }
  }

  private CamundaProcessTestRuntimeBuilder builder() {
    return field(host, builderField);
  }

  @SuppressWarnings("unchecked")
  private static <T> T field(Object owner, String name) {
    return (T) Reflection.get(owner, name);
  }

  private static final class Builder extends CamundaProcessTestRuntimeBuilder {
    private final Supplier<Skep> server;

    Builder(Supplier<Skep> server) {
      this.server = server;
    }

    @Override
    public CamundaProcessTestRuntime build() {
      var isRemote = Reflection.get(this, "runtimeMode") == CamundaProcessTestRuntimeMode.REMOTE;
      if (!isRemote) {
        refuseContainerProviders();
      }
      Supplier<CamundaClientBuilder> clients = CamundaClient::newClientBuilder;
      Consumer<CamundaClientBuilder> overrides = client -> {};
      // Since 8.9, the client is configurable in every mode.
      if (Reflection.has(this, "camundaClientOverrides")) {
        clients = field(this, "camundaClientBuilderFactory");
        overrides = field(this, "camundaClientOverrides");
      } else if (isRemote) {
        clients = field(this, "remoteCamundaClientBuilderFactory");
      }
      return new ProcessTestRuntime(server.get(), clients, overrides);
    }

    private void refuseContainerProviders() {
      if (!Reflection.has(this, "containerProviders")) {
        return;
      }
      List<?> providers = field(this, "containerProviders");
      boolean loadsServices = field(this, "containerProvidersServiceLoaderEnabled");
      if (!providers.isEmpty() || loadsServices && getClass().getResource(PROVIDERS) != null) {
        throw new IllegalArgumentException(
            "@SkepTest starts no container, so it cannot run a CamundaProcessTestContainerProvider."
                + " Remove the provider, and start its service from the test.");
      }
    }
  }
}
