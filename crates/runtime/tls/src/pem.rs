//! Reads certificates and private keys from PEM files.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::sign::CertifiedKey;
use skep_env::rfc3339;
use x509_parser::prelude::{FromDer, X509Certificate, X509Version};

use crate::limits::{FILE_BYTES_MAX, NAME_CHARS_MAX};

/// The files of a certificate and its private key. They may be the same file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyPairFiles {
    /// The certificate, followed by its intermediate CAs.
    pub certificate: PathBuf,
    /// The unencrypted key: PKCS#8, PKCS#1 or SEC1.
    pub key: PathBuf,
}

/// A certificate, with the fields that checks and messages need.
#[derive(Clone, Debug)]
pub(crate) struct Certificate {
    pub(crate) der: CertificateDer<'static>,
    pub(crate) subject: String,
    pub(crate) issuer: String,
    /// The DER-encoded name of the CA that a client is asked for: this certificate, or its issuer.
    pub(crate) authority: Vec<u8>,
    /// Epoch seconds.
    pub(crate) not_before: i64,
    /// Epoch seconds.
    pub(crate) not_after: i64,
    pub(crate) is_ca: bool,
    is_version_3: bool,
}

impl Certificate {
    /// Parses a certificate, without the trust settings that OpenSSL may append to it.
    pub(crate) fn parse(der: &[u8]) -> Option<Self> {
        let (rest, parsed) = X509Certificate::from_der(der).ok()?;
        let is_version_3 = parsed.version() == X509Version::V3;
        // Before version 3 there are no extensions that could mark a root.
        let is_ca = parsed.is_ca() || (!is_version_3 && parsed.subject() == parsed.issuer());
        let shortened = |name: String| -> String { name.chars().take(NAME_CHARS_MAX).collect() };
        Some(Self {
            der: der[..der.len() - rest.len()].to_vec().into(),
            subject: shortened(parsed.subject().to_string()),
            issuer: shortened(parsed.issuer().to_string()),
            authority: if is_ca { parsed.subject() } else { parsed.issuer() }.as_raw().to_vec(),
            not_before: parsed.validity().not_before.timestamp(),
            not_after: parsed.validity().not_after.timestamp(),
            is_ca,
            is_version_3,
        })
    }

    /// Checks the validity period. The error continues a sentence about the certificate.
    pub(crate) fn check_validity(&self, now: UnixTime) -> Result<(), String> {
        let now = seconds(now);
        if now > self.not_after {
            Err(format!("expired at {}; renew it", timestamp(self.not_after)))
        } else if now < self.not_before {
            Err(format!("is not valid before {}; check the clocks", timestamp(self.not_before)))
        } else {
            Ok(())
        }
    }
}

pub(crate) fn seconds(time: UnixTime) -> i64 {
    i64::try_from(time.as_secs()).unwrap_or(i64::MAX)
}

pub(crate) fn timestamp(seconds: i64) -> String {
    rfc3339(seconds.saturating_mul(1_000))
}

/// A valid certificate with its matching key.
pub(crate) struct KeyPair {
    /// The chain; never empty.
    pub(crate) chain: Vec<Certificate>,
    pub(crate) key: Arc<CertifiedKey>,
}

impl KeyPairFiles {
    pub(crate) fn load(&self) -> Result<KeyPair, String> {
        let chain = certificates(&self.certificate)?;
        let (file, key_file) = (self.certificate.display(), self.key.display());
        let leaf = &chain[0];
        if !leaf.is_version_3 {
            return Err(format!(
                "{file} is an X.509 version 1 certificate, but version 3 is expected; issue it again with an \
                 extension such as subjectAltName (openssl x509 -req ... -extfile FILE)"
            ));
        }
        let provider = crate::provider();
        let key = provider.key_provider.load_private_key(private_key(&self.key)?).map_err(|_| {
            format!(
                "{key_file} has an unsupported key; expected RSA of 2048 to 4096 bits, ECDSA P-256 or P-384, or Ed25519"
            )
        })?;
        let key = CertifiedKey::new(chain.iter().map(|it| it.der.clone()).collect(), key);
        key.keys_match().map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => format!(
                "the key in {key_file} does not match the first certificate in {file} ({}); use the key that it \
                 was issued for, and put CA certificates after it",
                leaf.subject
            ),
            other => format!("{file} has an unsupported certificate ({other}); issue it again"),
        })?;
        leaf.check_validity(UnixTime::now())
            .map_err(|problem| format!("the certificate in {file} {problem}"))?;
        Ok(KeyPair { chain, key: Arc::new(key) })
    }
}

/// All certificates in a file; at least one.
pub(crate) fn certificates(path: &Path) -> Result<Vec<Certificate>, String> {
    let file = path.display();
    let text = text(path, "x509")?.replace("TRUSTED CERTIFICATE-----", "CERTIFICATE-----");
    let mut found = Vec::new();
    for der in CertificateDer::pem_slice_iter(text.as_bytes()) {
        let der = der.map_err(|error| malformed(path, &error))?;
        found.push(Certificate::parse(&der).ok_or_else(|| {
            format!(
                "certificate {} in {file} is not valid X.509; copy the file again",
                found.len() + 1
            )
        })?);
    }
    if found.is_empty() {
        let hint = if text.contains("PRIVATE KEY") { ", but it has a private key" } else { "" };
        return Err(format!("{file} has no certificate: expected a line BEGIN CERTIFICATE{hint}"));
    }
    Ok(found)
}

pub(crate) fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, String> {
    let file = path.display();
    let text = text(path, "pkey")?;
    if text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED") {
        return Err(format!(
            "the key in {file} is encrypted; decrypt it with: openssl pkey -in {file} -out key.pem"
        ));
    }
    PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|error| match error {
        pem::Error::NoItemsFound => {
            let hint = if text.contains("CERTIFICATE") { ", but it has a certificate" } else { "" };
            format!("{file} has no private key: expected a line BEGIN PRIVATE KEY{hint}")
        }
        other => malformed(path, &other),
    })
}

/// The parser's own message may quote the key.
fn malformed(path: &Path, error: &pem::Error) -> String {
    let problem = match error {
        pem::Error::MissingSectionEnd { .. } => "is truncated: expected an END line",
        _ => "is not valid PEM: expected Base64 between a BEGIN and an END line",
    };
    format!("{} {problem}; copy the file again", path.display())
}

/// The content of a regular file.
pub(crate) fn read(path: &Path) -> io::Result<Vec<u8>> {
    let metadata = fs::metadata(path)?;
    // A pipe could not be read again for a reload.
    if !metadata.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    if metadata.len() > FILE_BYTES_MAX {
        return Err(io::Error::other(format!("it is larger than {FILE_BYTES_MAX} bytes")));
    }
    fs::read(path)
}

/// The text of a file, without BOM, CR or indentation. `converter` is the openssl command for its DER form.
fn text(path: &Path, converter: &str) -> Result<String, String> {
    let file = path.display();
    let bytes = read(path).map_err(|error| {
        let remedy = match error.kind() {
            io::ErrorKind::PermissionDenied => "make it readable for the user that runs Skep",
            _ => "check the path, or create certificates with `skep cluster certificates`",
        };
        format!("cannot read {file}: {error}; {remedy}")
    })?;
    let binary = match bytes[..] {
        // A sequence that starts with the version 3.
        [0x30, 0x82, _, _, 2, 1, 3, ..] | [0x30, 0x80, 2, 1, 3, ..] => {
            Some(("a PKCS#12 key store", format!("openssl pkcs12 -in {file} -nodes -out tls.pem")))
        }
        [0xfe, 0xed, 0xfe, 0xed, ..] => Some((
            "a Java key store",
            format!(
                "keytool -importkeystore -srckeystore {file} -destkeystore tls.p12 && openssl pkcs12 -in tls.p12 \
                 -nodes -out tls.pem"
            ),
        )),
        [0x30, 0x81..=0x83, ..] | [0x30, _, 2, 1, ..] => {
            Some(("DER", format!("openssl {converter} -inform der -in {file} -out FILE.pem")))
        }
        _ => None,
    };
    if let Some((format, command)) = binary {
        return Err(format!("{file} is {format}, but PEM is expected; convert it with: {command}"));
    }
    let text = skep_text::plain(&bytes).map_err(|error| {
        format!("{file} is not text at line {}, but PEM is expected; copy it again", error.line)
    })?;
    // Concatenated files have a BOM in the middle, or lack the line break between them.
    let text = text.replace('\u{feff}', "").replace("----------", "-----\n-----");
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    if lines.last().is_some_and(|last| last.starts_with('-') && !last.starts_with("-----END")) {
        return Err(malformed(path, &pem::Error::MissingSectionEnd { end_marker: Vec::new() }));
    }
    Ok(lines.join("\n") + "\n")
}
