//! Creates CAs and certificates in a folder.
//!
//! Nodes have a CA of their own, so that no certificate of the API can open the cluster port. Keys are ECDSA P-256.

use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose,
};
use rustls::pki_types::{ServerName, UnixTime};
use skep_env::{Disk, OsDisk};

use crate::limits::{BACKDATE, CA_DAYS, COMMON_NAME_BYTES_MAX};
use crate::pem::{self, KeyPairFiles, seconds};

const DAY_SECONDS: i64 = 24 * 60 * 60;

/// The owner of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// A broker or standalone gateway on the cluster port, by any name.
    Node(String),
    /// The API ports, by their host names and IP addresses.
    Server(Vec<String>),
    /// An API client, by its client ID.
    Client(String),
}

/// The certificates to create.
#[derive(Clone, Debug)]
pub struct Request {
    /// The folder with the CAs and certificates; created if missing.
    pub folder: PathBuf,
    /// Their owners.
    pub subjects: Vec<Subject>,
    /// Their lifetime. It ends with that of their CA at the latest.
    pub days: u32,
    /// Whether existing certificates are replaced. A CA never is.
    pub renews: bool,
}

/// A certificate that was written.
#[derive(Clone, Debug)]
pub struct Issued {
    /// `ca`, `node`, `server` or `client`.
    pub kind: &'static str,
    /// Its files.
    pub files: KeyPairFiles,
    /// When it expires, in RFC 3339 format.
    pub expires: String,
}

impl Subject {
    fn kind(&self) -> &'static str {
        match self {
            Self::Node(_) => "node",
            Self::Server(_) => "server",
            Self::Client(_) => "client",
        }
    }

    fn stem(&self) -> String {
        match self {
            Self::Node(name) | Self::Client(name) => format!("{}-{name}", self.kind()),
            Self::Server(_) => "server".to_owned(),
        }
    }

    fn ca(&self) -> &'static str {
        if matches!(self, Self::Node(_)) { "cluster" } else { "api" }
    }

    fn check(&self) -> Result<(), String> {
        match self {
            Self::Node(name) | Self::Client(name) => {
                let is_allowed = |it: char| it.is_ascii_alphanumeric() || "._-@".contains(it);
                if !(1..=COMMON_NAME_BYTES_MAX).contains(&name.len()) || !name.chars().all(is_allowed)
                {
                    return Err(format!(
                        "'{name}' is not a valid {} name; use 1 to {COMMON_NAME_BYTES_MAX} letters, digits and . _ - @",
                        self.kind()
                    ));
                }
                Ok(())
            }
            Self::Server(hosts) => hosts.iter().try_for_each(|host| {
                let name = ServerName::try_from(host.strip_prefix("*.").unwrap_or(host));
                name.map(drop).map_err(|_| {
                    format!(
                        "'{host}' is not an ASCII host name or IP address; leave out the scheme and the port"
                    )
                })
            }),
        }
    }

    fn parameters(&self, not_after: i64) -> Result<CertificateParams, rcgen::Error> {
        use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
        let (name, hosts, usages) = match self {
            Self::Node(name) => (name.as_str(), Vec::new(), vec![ServerAuth, ClientAuth]),
            Self::Server(hosts) => ("Skep server", hosts.clone(), vec![ServerAuth]),
            Self::Client(name) => (name.as_str(), Vec::new(), vec![ClientAuth]),
        };
        let mut parameters = parameters(name, not_after);
        parameters.subject_alt_names = CertificateParams::new(hosts)?.subject_alt_names;
        parameters.is_ca = IsCa::ExplicitNoCa;
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.extended_key_usages = usages;
        parameters.use_authority_key_identifier_extension = true;
        Ok(parameters)
    }
}

impl Request {
    /// Writes the certificates, and the CAs that do not exist yet.
    ///
    /// # Errors
    /// An invalid name, an existing file or an unusable CA, before anything is written; or a failed write.
    pub fn issue(&self) -> Result<Vec<Issued>, String> {
        let folder = &self.folder;
        let mut stems = BTreeSet::new();
        for subject in &self.subjects {
            subject.check()?;
            let files = files(folder, &subject.stem());
            if !stems.insert(subject.stem()) {
                return Err(format!("{} is named twice; remove one", subject.stem()));
            }
            if let Some(file) = existing(&files).filter(|_| !self.renews) {
                return Err(format!("{} exists; replace it with --renew", file.display()));
            }
        }
        let mut outputs = Vec::new();
        for role in BTreeSet::from_iter(self.subjects.iter().map(Subject::ca)) {
            let ca = match Ca::load(folder, role)? {
                Some(ca) => ca,
                None => Ca::generate(folder, role, &mut outputs).map_err(failed)?,
            };
            for subject in self.subjects.iter().filter(|it| it.ca() == role) {
                outputs.push(ca.sign(self, subject).map_err(failed)?);
            }
        }
        OsDisk
            .create_dir(folder)
            .map_err(|error| format!("cannot create {}: {error}", folder.display()))?;
        outputs.into_iter().map(|output| output.write(folder, self.renews)).collect()
    }
}

fn failed(error: rcgen::Error) -> String {
    format!("cannot generate a certificate: {error}")
}

fn files(folder: &Path, stem: &str) -> KeyPairFiles {
    let file = |extension: &str| folder.join(format!("{stem}.{extension}"));
    KeyPairFiles { certificate: file("crt"), key: file("key") }
}

fn existing(files: &KeyPairFiles) -> Option<&PathBuf> {
    [&files.certificate, &files.key].into_iter().find(|file| file.symlink_metadata().is_ok())
}

fn in_days(days: u32) -> i64 {
    seconds(UnixTime::now()) + i64::from(days) * DAY_SECONDS
}

fn parameters(common_name: &str, not_after: i64) -> CertificateParams {
    let time = |seconds: i64| {
        rcgen::date_time_ymd(1970, 1, 1) + Duration::from_secs(seconds.unsigned_abs())
    };
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, common_name);
    parameters.not_before = time(in_days(0)) - BACKDATE;
    parameters.not_after = time(not_after);
    parameters
}

/// A CA that can sign.
struct Ca {
    issuer: Issuer<'static, KeyPair>,
    not_after: i64,
}

impl Ca {
    /// The name includes a part of the key, so that two CAs in one file differ during a rotation.
    fn name(role: &str, key: &KeyPair) -> String {
        let suffix = key.public_key_raw().iter().rev().take(4).map(|byte| format!("{byte:02x}"));
        format!("Skep {role} CA {}", suffix.collect::<String>())
    }

    fn parameters(role: &str, key: &KeyPair, not_after: i64) -> CertificateParams {
        let mut parameters = parameters(&Self::name(role, key), not_after);
        parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        parameters
    }

    fn generate(
        folder: &Path,
        role: &str,
        outputs: &mut Vec<Output>,
    ) -> Result<Self, rcgen::Error> {
        let (key, not_after) = (KeyPair::generate()?, in_days(CA_DAYS));
        let parameters = Self::parameters(role, &key, not_after);
        let (files, expires) = (files(folder, &format!("{role}-ca")), pem::timestamp(not_after));
        outputs.push(Output {
            issued: Issued { kind: "ca", files, expires },
            certificate: parameters.self_signed(&key)?.pem(),
            key: key.serialize_pem(),
        });
        Ok(Self { issuer: Issuer::new(parameters, key), not_after })
    }

    fn load(folder: &Path, role: &str) -> Result<Option<Self>, String> {
        let files = files(folder, &format!("{role}-ca"));
        let file = files.certificate.display();
        if existing(&files).is_none() {
            let kinds: &[&str] =
                if role == "cluster" { &["node-"] } else { &["server.", "client-"] };
            let is_issued = |name: &String| kinds.iter().any(|kind| name.starts_with(kind));
            return match OsDisk.list(folder).unwrap_or_default().into_iter().find(is_issued) {
                None => Ok(None),
                Some(name) => Err(format!(
                    "{file} is missing, and a new CA would not match {name}; put the CA's certificate and key \
                     back, or use an empty folder"
                )),
            };
        }
        if !files.key.exists() {
            return Err(format!(
                "{} is missing; put it back to issue certificates",
                files.key.display()
            ));
        }
        let pair = files.load()?;
        let (certificate, key) = (&pair.chain[0], pem::private_key(&files.key)?);
        let is_own = |key: &KeyPair| certificate.subject == format!("CN={}", Self::name(role, key));
        let key = KeyPair::try_from(key.secret_der()).ok().filter(is_own).ok_or_else(|| {
            format!("{file} was not created by this command; use the tools of that CA, or an empty folder")
        })?;
        let not_after = certificate.not_after;
        Ok(Some(Self {
            issuer: Issuer::new(Self::parameters(role, &key, not_after), key),
            not_after,
        }))
    }

    fn sign(&self, request: &Request, subject: &Subject) -> Result<Output, rcgen::Error> {
        let (key, not_after) = (KeyPair::generate()?, in_days(request.days).min(self.not_after));
        let (files, expires) = (files(&request.folder, &subject.stem()), pem::timestamp(not_after));
        Ok(Output {
            issued: Issued { kind: subject.kind(), files, expires },
            certificate: subject.parameters(not_after)?.signed_by(&key, &self.issuer)?.pem(),
            key: key.serialize_pem(),
        })
    }
}

/// A certificate and its key in PEM format, not yet written.
struct Output {
    issued: Issued,
    certificate: String,
    key: String,
}

impl Output {
    fn write(self, folder: &Path, renews: bool) -> Result<Issued, String> {
        let Issued { kind, files, .. } = &self.issued;
        for (path, text, mode) in
            [(&files.key, &self.key, 0o600), (&files.certificate, &self.certificate, 0o644)]
        {
            write_atomically(folder, path, text, mode, renews && *kind != "ca")
                .map_err(|error| format!("cannot write {}: {error}", path.display()))?;
        }
        Ok(self.issued)
    }
}

fn write_atomically(
    folder: &Path,
    path: &Path,
    text: &str,
    mode: u32,
    replaces: bool,
) -> io::Result<()> {
    // Created with mode 0600.
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    file.write_all(text.as_bytes())?;
    fs::set_permissions(file.path(), Permissions::from_mode(mode))?;
    file.as_file().sync_all()?;
    if replaces { file.persist(path) } else { file.persist_noclobber(path) }?;
    OsDisk.sync_dir(folder)
}
