package skep.exporter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** TLS contexts from the PEM files in SKEP_CA_CERT, SKEP_CLIENT_CERT and SKEP_CLIENT_KEY. */
final class Tls {
  private static final Pattern PKCS8 = Pattern.compile("-BEGIN PRIVATE KEY-+([^-]+)-");
  private static final char[] NO_PASSWORD = {};

  private Tls() {}

  static SSLContext forBrokers(Map<String, String> env) {
    return context(env, false);
  }

  /** Trusts the JVM's CAs too, because the provider is often a public service. */
  static SSLContext forIdentityProvider(Map<String, String> env) {
    return context(env, true);
  }

  private static SSLContext context(Map<String, String> env, boolean trustsJvm) {
    var ca = env.getOrDefault("SKEP_CA_CERT", "");
    var chain = env.getOrDefault("SKEP_CLIENT_CERT", "");
    var key = env.getOrDefault("SKEP_CLIENT_KEY", "");
    if (chain.isEmpty() != key.isEmpty()) {
      throw new HostException("set all or none of SKEP_CLIENT_CERT, SKEP_CLIENT_KEY");
    }
    try {
      var context = SSLContext.getInstance("TLS");
      var keys = key.isEmpty() ? null : keyManagers(chain, key);
      context.init(keys, ca.isEmpty() ? null : trustManagers(ca, trustsJvm), null);
      return context;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException error) {
      throw new HostException(
          "check the PEM files in SKEP_CA_CERT, SKEP_CLIENT_CERT and SKEP_CLIENT_KEY: " + error);
    }
  }

  private static TrustManager[] trustManagers(String file, boolean trustsJvm)
      throws IOException, GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    var authorities = certificates(file);
    if (trustsJvm) {
      factory.init((KeyStore) null);
      var jvm = (X509TrustManager) factory.getTrustManagers()[0];
      authorities.addAll(List.of(jvm.getAcceptedIssuers()));
    }
    var store = emptyStore();
    for (var authority : authorities) {
      store.setCertificateEntry("ca-" + store.size(), authority);
    }
    factory.init(store);
    return factory.getTrustManagers();
  }

  private static KeyManager[] keyManagers(String chainFile, String keyFile)
      throws IOException, GeneralSecurityException {
    var chain = certificates(chainFile).toArray(Certificate[]::new);
    var pem = PKCS8.matcher(Files.readString(Path.of(keyFile)));
    if (!pem.find()) {
      throw new HostException(
          keyFile + " has no unencrypted PKCS#8 key; convert it with `openssl pkey`");
    }
    var encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem.group(1)));
    var keys = KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm());
    var store = emptyStore();
    store.setKeyEntry("client", keys.generatePrivate(encoded), NO_PASSWORD, chain);
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, NO_PASSWORD);
    return factory.getKeyManagers();
  }

  private static List<Certificate> certificates(String file)
      throws IOException, CertificateException {
    try (var content = Files.newInputStream(Path.of(file))) {
      var found = CertificateFactory.getInstance("X.509").generateCertificates(content);
      if (found.isEmpty()) {
        throw new CertificateException(file + " has no certificate");
      }
      return new ArrayList<>(found);
    }
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    return store;
  }
}
