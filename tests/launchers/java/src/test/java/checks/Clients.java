package checks;

import io.camunda.client.CamundaClient;
import io.camunda.client.CredentialsProvider;
import skep.junit.Skep;

final class Clients {
  private Clients() {}

  static CamundaClient of(Skep skep) {
    return skep.credentials()
        .map(it -> of(skep, it.username(), it.password()))
        .orElseGet(() -> CamundaClient.newClientBuilder().restAddress(skep.restAddress()).build());
  }

  static CamundaClient of(Skep skep, String user, String password) {
    var basic = CredentialsProvider.newBasicAuthCredentialsProviderBuilder();
    return CamundaClient.newClientBuilder()
        .restAddress(skep.restAddress())
        .credentialsProvider(basic.username(user).password(password).build())
        .build();
  }
}
