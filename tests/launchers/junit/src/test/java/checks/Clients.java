package checks;

import io.camunda.client.CamundaClient;
import io.camunda.client.CamundaClientBuilder;
import io.camunda.client.CredentialsProvider;
import skep.junit.Skep;

final class Clients {
  private Clients() {}

  static CamundaClient of(Skep skep) {
    return skep.credentials()
        .map(it -> of(skep, it.username(), it.password()))
        .orElseGet(() -> builder(skep).build());
  }

  static CamundaClient of(Skep skep, String user, String password) {
    var basic = CredentialsProvider.newBasicAuthCredentialsProviderBuilder();
    return builder(skep)
        .credentialsProvider(basic.username(user).password(password).build())
        .build();
  }

  private static CamundaClientBuilder builder(Skep skep) {
    return CamundaClient.newClientBuilder()
        .grpcAddress(skep.grpcAddress())
        .restAddress(skep.restAddress());
  }
}
