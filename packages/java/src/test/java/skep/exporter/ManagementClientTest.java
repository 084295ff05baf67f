package skep.exporter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ManagementClientTest {
  @Test
  void followsTheLeader() throws Exception {
    try (var first = new FakeBroker("JOB");
        var second = new FakeBroker("JOB", "JOB")) {
      var client = new ManagementClient(List.of(first.url(), second.url()), "test", Map.of());
      assertEquals(1, pull(client).size());
      first.status = 503;
      assertEquals(2, pull(client).size());
      second.status = 503;
      assertThrowsExactly(IOException.class, () -> pull(client));
    }
  }

  @Test
  void replacesARejectedOAuthToken() throws Exception {
    try (var broker = new FakeBroker("JOB")) {
      var env =
          Map.of(
              "SKEP_CLIENT_ID", "host",
              "SKEP_CLIENT_SECRET", "a&b",
              "SKEP_TOKEN_URL", broker.url() + "/token");
      var client = new ManagementClient(List.of(broker.url()), "test", env);
      broker.requiredAuthorization = "Bearer token-2";
      var error = assertThrows(RejectedException.class, () -> pull(client));
      assertTrue(error.getMessage().contains("401: the reason. Check SKEP_USERNAME"));
      pull(client);
      pull(client);
      assertEquals(2, broker.tokenRequests.size());
      assertEquals(
          Set.of("grant_type=client_credentials", "client_id=host", "client_secret=a%26b"),
          Set.of(broker.tokenRequests.getFirst().split("&")));
    }
  }

  private static List<String> pull(ManagementClient client) throws Exception {
    return client.pull(1, 0, 0, Duration.ZERO);
  }
}
