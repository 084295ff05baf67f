package checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.junit.Skep;
import skep.junit.SkepTest;

@SkepTest(
    flags = {"--auth", "basic", "--multi-tenancy"},
    env = "SKEP_ADMIN_PASSWORD=a long password")
class AuthCheck {
  @RepeatedTest(2)
  void createsATenantAndAUserWithoutPermissions(Skep skep) {
    assertThat(skep.credentials()).contains(new Skep.Credentials("admin", "a long password"));
    try (var admin = Clients.of(skep);
        var ada = Clients.of(skep, "ada", "her own password")) {
      Tenants.run(admin, "admin");
      var user = admin.newCreateUserCommand().username("ada").password("her own password");
      user.name("Ada").email("ada@example.com").execute();
      assertThatThrownBy(() -> ada.newCreateTenantCommand().tenantId("blue").name("B").execute())
          .hasMessageContaining("403");
    }
  }

  @Test
  void findsAPasswordFile(@TempDir Path folder) throws IOException {
    var file = Files.writeString(folder.resolve("password"), "from a password file\n");
    assertAuthenticates(List.of("--auth=basic", "--admin-password-file=" + file));
  }

  @Test
  void findsAGeneratedPassword() {
    assertAuthenticates(List.of("--auth=basic"));
  }

  private static void assertAuthenticates(List<String> flags) {
    try (var skep = Skep.start(flags, Map.of());
        var client = Clients.of(skep)) {
      assertThat(client.newUsersSearchRequest().execute().items()).hasSize(1);
    }
  }
}
