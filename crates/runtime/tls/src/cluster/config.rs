//! The settings of mutual TLS between nodes, and which certificates count as a node's.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::client::{Resumption, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::SingleCertAndKey;
use rustls::version::TLS13;
use rustls::{ClientConfig, ServerConfig};

use crate::pem::KeyPairFiles;
use crate::reload::{Expiry, Loaded};
use crate::server::disable_resumption;
use crate::trust::{Chain, Trust, Usage, Verifier};

/// The ALPN name of the protocol between nodes.
const PROTOCOL: &[u8] = b"skep-cluster";

/// Whether plaintext is still allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterMode {
    /// Uses TLS where it works, else plaintext. The intermediate step of a rolling change; it keeps nobody out.
    Prefer,
    /// Uses only TLS.
    Require,
}

/// The settings of mutual TLS between nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterTlsSettings {
    /// Whether plaintext is still allowed.
    pub mode: ClusterMode,
    /// This node's certificate and key.
    pub key_pair: KeyPairFiles,
    /// The CAs of the nodes.
    pub ca: PathBuf,
    /// A DNS name that every node's certificate must have.
    pub name: Option<String>,
    /// The CAs of API clients. Without `name`, their certificates are rejected.
    pub client_cas: Vec<PathBuf>,
}

/// The configuration of both sides of a handshake.
#[derive(Clone)]
pub(crate) struct Configs {
    pub(super) client: Arc<ClientConfig>,
    pub(super) server: Arc<ServerConfig>,
}

impl ClusterTlsSettings {
    pub(super) fn files(&self) -> Vec<PathBuf> {
        let own = [&self.key_pair.certificate, &self.key_pair.key, &self.ca];
        own.into_iter().chain(&self.client_cas).cloned().collect()
    }

    pub(super) fn configure(&self) -> Result<Loaded<Configs>, String> {
        let pair = self.key_pair.load()?;
        let policy = NodePolicy::load(self)?;
        let own = Chain {
            leaf: &pair.chain[0],
            intermediates: &pair.key.cert[1..],
            now: UnixTime::now(),
        };
        // Nodes are configured alike, so the others would reject what this one rejects.
        policy.verify(own).and_then(|()| policy.exclude_clients(own)).map_err(|problem| {
            format!("the node certificate in {} {problem}", self.key_pair.certificate.display())
        })?;
        let expiries = [
            Expiry::of("certificate", &self.key_pair.certificate, &pair.chain),
            Expiry::of("ca", &self.ca, &policy.nodes.certificates),
        ];
        let verifier = Arc::new(Verifier::new(move |chain| policy.verify(chain)));
        let key = Arc::new(SingleCertAndKey::from(pair.key));
        let provider = Arc::new(crate::provider());
        let mut server = ServerConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&TLS13])
            .expect("ring supports TLS 1.3")
            .with_client_cert_verifier(verifier.clone())
            .with_cert_resolver(key.clone());
        server.alpn_protocols = vec![PROTOCOL.to_vec()];
        disable_resumption(&mut server);
        let mut client = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .expect("ring supports TLS 1.3")
            .dangerous()
            .with_custom_certificate_verifier(verifier)
            .with_client_cert_resolver(key);
        // A plaintext node reads the record header of the ClientHello as a frame length. From 512 bytes on, that
        // length is invalid, so the node disconnects at once and does not wait for the rest of the frame.
        client.alpn_protocols = vec![PROTOCOL.to_vec(), vec![b'0'; 255], vec![b'1'; 255]];
        client.resumption = Resumption::disabled();
        let config = Configs { client: Arc::new(client), server: Arc::new(server) };
        Ok(Loaded { config, expiries: expiries.into_iter().flatten().collect() })
    }
}

/// Decides whether a certificate is a node's. Host names are not checked: every node has the same rights.
struct NodePolicy {
    nodes: Trust,
    name: Option<ServerName<'static>>,
    clients: Vec<Trust>,
}

impl NodePolicy {
    fn load(settings: &ClusterTlsSettings) -> Result<Self, String> {
        let name = settings.name.clone().map(|name| {
            ServerName::try_from(name.clone()).map_err(|_| {
                format!("--cluster-tls-name '{name}' is not a DNS name such as nodes.example.com")
            })
        });
        let clients = settings.client_cas.iter().map(|file| Trust::load(file));
        Ok(Self {
            nodes: Trust::load(&settings.ca)?,
            name: name.transpose()?,
            clients: clients.collect::<Result<_, _>>()?,
        })
    }

    fn verify(&self, chain: Chain<'_>) -> Result<(), String> {
        self.nodes.verify(chain, Usage::Server)?;
        if self.nodes.pins(chain.leaf) {
            return Ok(());
        }
        let Some(name) = &self.name else {
            // Certificates of API clients and of web servers usually have only one of the two usages.
            self.nodes.verify(chain, Usage::Client)?;
            return self.exclude_clients(chain);
        };
        let parsed = ParsedCertificate::try_from(&chain.leaf.der);
        parsed.and_then(|parsed| verify_server_name(&parsed, name)).map_err(|_| {
            format!(
                "lacks the subject alternative name {} of --cluster-tls-name; use one that has it",
                name.to_str()
            )
        })
    }

    fn exclude_clients(&self, chain: Chain<'_>) -> Result<(), String> {
        // The peer may have left out an intermediate CA that leads to the clients' root.
        let known = self.nodes.certificates.iter().map(|it| it.der.as_ref());
        let all = chain.intermediates.iter().map(|it| it.as_ref()).chain(known);
        let intermediates: Vec<CertificateDer<'_>> = all.map(CertificateDer::from).collect();
        let chain = Chain { leaf: chain.leaf, intermediates: &intermediates, now: chain.now };
        let is_client = |clients: &Trust| clients.verify(chain, Usage::Client).is_ok();
        if self.name.is_none() && self.clients.iter().any(is_client) {
            return Err("is issued by a CA of --tls-client-ca, so API clients could pass for nodes; use a \
                        separate CA for nodes, or set --cluster-tls-name to a name that only nodes have"
                .to_owned());
        }
        Ok(())
    }
}
