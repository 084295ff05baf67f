use std::path::PathBuf;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, date_time_ymd};
use skep_client::{AccessProblem, Client, Error, ErrorKind, Options, Tls};
use tempfile::TempDir;
use tonic::transport::{Certificate, Identity, ServerTlsConfig};

use crate::mock::Mock;

/// A certificate and its key, in PEM format.
struct Pair(String, String);

fn params(common_name: &str, names: &[&str], is_ca: bool) -> CertificateParams {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    let mut params = CertificateParams::new(names).unwrap();
    params.distinguished_name.push(DnType::CommonName, common_name);
    if is_ca {
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    }
    params
}

fn expired(mut params: CertificateParams) -> CertificateParams {
    params.not_after = date_time_ymd(2021, 1, 1);
    params
}

fn self_signed(params: &CertificateParams) -> Pair {
    let key = KeyPair::generate().unwrap();
    Pair(params.self_signed(&key).unwrap().pem(), key.serialize_pem())
}

struct Authority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
    folder: TempDir,
}

impl Authority {
    fn new() -> Self {
        let (params, key) = (params("test CA", &[], true), KeyPair::generate().unwrap());
        let pem = params.self_signed(&key).unwrap().pem();
        Self { pem, issuer: Issuer::new(params, key), folder: TempDir::new().unwrap() }
    }

    fn issue(&self, params: &CertificateParams) -> Pair {
        let key = KeyPair::generate().unwrap();
        Pair(params.signed_by(&key, &self.issuer).unwrap().pem(), key.serialize_pem())
    }

    fn file(&self, content: impl AsRef<[u8]>) -> PathBuf {
        let count = std::fs::read_dir(&self.folder).unwrap().count();
        let path = self.folder.path().join(format!("{count}.pem"));
        std::fs::write(&path, content).unwrap();
        path
    }

    fn trust(&self, pem: impl AsRef<[u8]>) -> Tls {
        Tls::default().with_ca_file(self.file(pem))
    }
}

fn serving(Pair(certificate, key): &Pair) -> ServerTlsConfig {
    ServerTlsConfig::new().identity(Identity::from_pem(certificate, key))
}

async fn call(mock: &Mock, tls: Tls) -> Result<(), Error> {
    mock.builder().with_tls(tls).connect().await?.topology().await.map(drop)
}

#[track_caller]
fn assert_fails(outcome: Result<(), Error>, problem: AccessProblem, cause: &str) {
    let error = outcome.unwrap_err();
    assert_eq!(error.access_problem(), Some(problem), "{error:?}");
    assert!(error.message().contains(cause), "{error}");
}

#[tokio::test]
async fn the_chain_the_name_and_the_expiry_are_verified() {
    let (ca, problem) = (Authority::new(), AccessProblem::ServerCertificate);
    let names = params("server", &["skep.test"], false);
    let mock = Mock::start(Some(serving(&ca.issue(&names)))).await;
    let named = |tls: Tls| tls.with_server_name("skep.test");
    call(&mock, named(ca.trust(&ca.pem))).await.unwrap();
    assert_fails(call(&mock, ca.trust(&ca.pem)).await, problem, "not valid for name");
    let other = named(ca.trust(Authority::new().pem));
    assert_fails(call(&mock, other.clone()).await, problem, "unknown issuer");
    let lazy = mock.builder().with_tls(other).connect_lazy().unwrap();
    assert_fails(lazy.topology().await.map(drop), problem, "unknown issuer");
    let address = format!("grpcs://127.0.0.1:{}", mock.port);
    let system = Client::connect(&address, Options::default());
    assert_fails(system.await.map(drop), problem, "SSL_CERT_FILE");
    let mock = Mock::start(Some(serving(&ca.issue(&expired(names))))).await;
    assert_fails(call(&mock, named(ca.trust(&ca.pem))).await, problem, "expired at 2021-01-01");
}

#[tokio::test]
async fn a_self_signed_ca_certificate_is_trusted_only_as_itself() {
    let (files, problem) = (Authority::new(), AccessProblem::ServerCertificate);
    for (params, failure) in [
        (params("any", &["127.0.0.1"], true), None),
        (params("127.0.0.1", &[], true), None),
        (params("other", &[], true), Some("not valid for name")),
        (params("127.0.0.1", &["other"], true), Some("not valid for name")),
        (expired(params("any", &["127.0.0.1"], true)), Some("expired at 2021-01-01")),
    ] {
        let pair = self_signed(&params);
        let mock = Mock::start(Some(serving(&pair))).await;
        let outcome = call(&mock, files.trust(&pair.0)).await;
        match failure {
            Some(cause) => assert_fails(outcome, problem, cause),
            None => outcome.unwrap(),
        }
        assert_fails(
            call(&mock, files.trust(self_signed(&params).0)).await,
            problem,
            "certificate",
        );
    }
}

#[tokio::test]
async fn a_client_certificate_is_presented() {
    let ca = Authority::new();
    let server = serving(&ca.issue(&params("server", &["127.0.0.1"], false)));
    let mock = Mock::start(Some(server.client_ca_root(Certificate::from_pem(&ca.pem)))).await;
    let with = |certificate: &str, key: &str| {
        ca.trust(&ca.pem).with_client_certificate(ca.file(certificate), ca.file(key))
    };
    let names = params("worker", &[], false);
    let (own, foreign) = (ca.issue(&names), self_signed(&names));
    call(&mock, with(&own.0, &own.1)).await.unwrap();
    for tls in [ca.trust(&ca.pem), with(&foreign.0, &foreign.1)] {
        assert_fails(call(&mock, tls).await, AccessProblem::ClientCertificate, "");
    }
    for (tls, cause) in [
        (with(&own.0, &foreign.1), "is not a usable key for the certificate"),
        (with(&own.0, &own.0), "must contain an unencrypted private key"),
        (with(&own.1, &own.1), "must contain the client certificate"),
        (Tls::default().with_ca_file(ca.folder.path().join("missing")), "cannot read"),
    ] {
        let error = call(&mock, tls).await.unwrap_err();
        assert!(error.kind() == ErrorKind::Invalid && error.message().contains(cause), "{error}");
    }
}

#[tokio::test]
async fn a_ca_file_may_have_a_byte_order_mark_crlf_or_utf_16() {
    let ca = Authority::new();
    let mock = Mock::start(Some(serving(&ca.issue(&params("s", &["127.0.0.1"], false))))).await;
    let text = format!("\u{feff}{}", ca.pem.replace('\n', "\r\n"));
    let utf_16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    call(&mock, ca.trust(text)).await.unwrap();
    call(&mock, ca.trust(utf_16)).await.unwrap();
}

#[tokio::test]
async fn mixing_up_tls_and_plaintext_is_diagnosed() {
    let ca = Authority::new();
    let plain = Mock::start(None).await;
    let outcome = call(&plain, ca.trust(&ca.pem)).await;
    assert_fails(outcome, AccessProblem::TlsNotOffered, "does not use TLS");
    let mock = Mock::start(Some(serving(&ca.issue(&params("s", &["127.0.0.1"], false))))).await;
    let outcome = async { mock.builder().connect().await?.topology().await.map(drop) };
    assert_fails(outcome.await, AccessProblem::TlsMaybeRequired, "");
}
