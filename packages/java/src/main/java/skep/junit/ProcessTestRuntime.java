package skep.junit;

import io.camunda.client.CamundaClient;
import io.camunda.client.CamundaClientBuilder;
import io.camunda.client.CredentialsProvider;
import io.camunda.client.impl.NoopCredentialsProvider;
import io.camunda.process.test.api.CamundaClientBuilderFactory;
import io.camunda.process.test.impl.runtime.CamundaProcessTestRuntime;
import java.net.URI;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A running server in the place of Process Test's containers. */
record ProcessTestRuntime(
    Skep skep, Supplier<CamundaClientBuilder> clients, Consumer<CamundaClientBuilder> overrides)
    implements CamundaProcessTestRuntime {
  @Override
  public void start() {}

  @Override
  public void close() {}

  @Override
  public URI getCamundaRestApiAddress() {
    return skep.restAddress();
  }

  @Override
  public URI getCamundaGrpcApiAddress() {
    return skep.grpcAddress();
  }

  @Override
  public URI getCamundaMonitoringApiAddress() {
    return skep.managementAddress();
  }

  @Override
  public URI getConnectorsRestApiAddress() {
    return skep.restAddress();
  }

  @Override
  public CamundaClientBuilderFactory getCamundaClientBuilderFactory() {
    return () -> {
      var builder = newBuilder();
      builder.credentialsProvider(credentials());
      overrides.accept(builder);
      return builder.grpcAddress(skep.grpcAddress()).restAddress(skep.restAddress());
    };
  }

  /** Keeps the user's settings, such as the default tenant, unless they are for SaaS or invalid. */
  private CamundaClientBuilder newBuilder() {
    try {
      var builder = clients.get();
      if (builder.getClass() == CamundaClient.newClientBuilder().getClass()) {
        return builder;
      }
      Log.warnOnce("The settings of the SaaS client have no effect under @SkepTest.");
    } catch (RuntimeException error) {
      Log.warnOnce("The client's settings are invalid, and have no effect under @SkepTest: " + error);
    }
    return CamundaClient.newClientBuilder();
  }

  private CredentialsProvider credentials() {
    return skep.credentials()
        .<CredentialsProvider>map(
            it ->
                CredentialsProvider.newBasicAuthCredentialsProviderBuilder()
                    .username(it.username())
                    .password(it.password())
                    .build())
        .orElseGet(NoopCredentialsProvider::new);
  }
}
