package skep.exporter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Basic authentication, a bearer token or OAuth, from the variables of the command line. */
final class Credentials {
  /** For a token without {@code expires_in}. */
  private static final long DEFAULT_LIFETIME_S = 300;

  private final Map<String, String> env = new HashMap<>();
  private final Http identityProvider;
  private String header;
  private Instant renewal = Instant.MIN;

  Credentials(Map<String, String> variables) {
    env.putAll(variables);
    env.values().removeIf(String::isEmpty);
    if (Stream.of("SKEP_USERNAME", "SKEP_TOKEN", "SKEP_CLIENT_ID").filter(this::has).count() > 1) {
      throw new HostException("set only one of SKEP_USERNAME, SKEP_TOKEN and SKEP_CLIENT_ID");
    }
    requireTogether("SKEP_USERNAME", "SKEP_PASSWORD");
    requireTogether("SKEP_CLIENT_ID", "SKEP_CLIENT_SECRET", "SKEP_TOKEN_URL");
    if (!env.getOrDefault("SKEP_TOKEN_URL", "http://unset").matches("https?://\\S+")) {
      throw new HostException("SKEP_TOKEN_URL must start with https:// or http://");
    }
    identityProvider = has("SKEP_CLIENT_ID") ? new Http(Tls.forIdentityProvider(env)) : null;
  }

  /** The value of the Authorization header. */
  synchronized Optional<String> header() throws IOException, InterruptedException {
    if (Instant.now().isAfter(renewal)) {
      if (identityProvider != null) {
        requestToken();
      } else if (has("SKEP_USERNAME")) {
        var pair = value("SKEP_USERNAME") + ":" + value("SKEP_PASSWORD");
        keep("Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8)), Instant.MAX);
      } else if (has("SKEP_TOKEN")) {
        keep("Bearer " + value("SKEP_TOKEN").strip(), Instant.MAX);
      }
    }
    return Optional.ofNullable(header);
  }

  /** Makes the next request get a new token, or read its file again. */
  synchronized void invalidate() {
    renewal = Instant.MIN;
  }

  private void keep(String header, Instant renewal) throws RejectedException {
    // The HTTP client would quote an invalid header in its exception.
    if (!header.matches("\\p{Print}+")) {
      throw new RejectedException(
          "the token is not one line of ASCII; check SKEP_TOKEN or the identity provider");
    }
    this.header = header;
    this.renewal = renewal;
  }

  private void requestToken() throws IOException, InterruptedException {
    var fields = new HashMap<String, String>();
    fields.put("grant_type", "client_credentials");
    fields.put("client_id", value("SKEP_CLIENT_ID"));
    fields.put("client_secret", value("SKEP_CLIENT_SECRET"));
    fields.put("audience", env.get("SKEP_TOKEN_AUDIENCE"));
    fields.put("scope", env.get("SKEP_TOKEN_SCOPE"));
    fields.put("resource", env.get("SKEP_TOKEN_RESOURCE"));
    var form =
        fields.entrySet().stream()
            .filter(it -> it.getValue() != null)
            .map(it -> it.getKey() + "=" + URLEncoder.encode(it.getValue(), UTF_8))
            .collect(joining("&"));
    var response =
        identityProvider.send(
            HttpRequest.newBuilder(URI.create(value("SKEP_TOKEN_URL")))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(form))
                .build());
    var problem = "the identity provider returned " + response.statusCode() + " and no token";
    if (Http.isTransient(response.statusCode())) {
      throw new IOException(problem);
    }
    var body = Http.json(response);
    if (!body.hasNonNull("access_token")) {
      throw new RejectedException(
          problem + "; check SKEP_CLIENT_ID, SKEP_CLIENT_SECRET and SKEP_TOKEN_URL");
    }
    var lifetime = body.path("expires_in").asLong(DEFAULT_LIFETIME_S);
    keep("Bearer " + body.get("access_token").asText(), Instant.now().plusSeconds(lifetime / 2));
  }

  private void requireTogether(String... names) {
    if (Stream.of(names).anyMatch(this::has) && !Stream.of(names).allMatch(this::has)) {
      throw new HostException("set all or none of " + String.join(", ", names));
    }
  }

  private boolean has(String name) {
    return env.containsKey(name) || env.containsKey(name + "_FILE");
  }

  private String value(String name) throws RejectedException {
    var file = env.get(name + "_FILE");
    if (file == null) {
      return env.get(name);
    }
    try {
      return Files.readString(Path.of(file)).replaceFirst("\\R\\z", "");
    } catch (IOException error) {
      throw new RejectedException("cannot read " + name + "_FILE: " + error);
    }
  }
}
