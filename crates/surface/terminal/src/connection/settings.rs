//! TLS settings, credentials and the tenant, independent of their source.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use skep_client::{Credentials, OAuth};
use skep_http::tls::{Identity, Roots, Tls};

use super::warn_of_plaintext;
use crate::address::Address;
use crate::failure::Failure;
use crate::variables::read_text;

macro_rules! keys {
    ($($key:ident: $variable:literal, $flag:literal;)*) => {
        /// A setting.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(clippy::enum_variant_names, reason = "ClientKey is a private key")]
        pub(super) enum Key {
            $($key,)*
        }

        impl Key {
            pub(super) const ALL: &[Self] = &[$(Self::$key,)*];

            pub(super) fn variable(self) -> &'static str {
                match self {
                    $(Self::$key => $variable,)*
                }
            }

            pub(super) fn flag(self) -> &'static str {
                match self {
                    $(Self::$key => $flag,)*
                }
            }
        }
    };
}

keys! {
    Tls: "SKEP_CLIENT_TLS", "--tls";
    CaCert: "SKEP_CA_CERT", "--ca-cert";
    ClientCert: "SKEP_CLIENT_CERT", "--client-cert";
    ClientKey: "SKEP_CLIENT_KEY", "--client-key";
    ServerName: "SKEP_SERVER_NAME", "--server-name";
    Username: "SKEP_USERNAME", "--username";
    Password: "SKEP_PASSWORD", "--password-file";
    PasswordFile: "SKEP_PASSWORD_FILE", "--password-file";
    Token: "SKEP_TOKEN", "--token";
    TokenFile: "SKEP_TOKEN_FILE", "--token-file";
    ClientId: "SKEP_CLIENT_ID", "--client-id";
    ClientSecret: "SKEP_CLIENT_SECRET", "--clientSecret";
    ClientSecretFile: "SKEP_CLIENT_SECRET_FILE", "--client-secret-file";
    TokenUrl: "SKEP_TOKEN_URL", "--token-url";
    Audience: "SKEP_TOKEN_AUDIENCE", "--audience";
    Scope: "SKEP_TOKEN_SCOPE", "--scope";
    Resource: "SKEP_TOKEN_RESOURCE", "--token-resource";
    Tenant: "SKEP_TENANT", "--tenant";
    CamundaEnv: "SKEP_CAMUNDA_ENV", "--camunda-env";
}

/// Each selects a kind of credentials.
const KINDS: &[Key] = &[Key::Username, Key::Token, Key::TokenFile, Key::ClientId];

/// A source that sets any key of a group hides the whole group of the sources below it.
const GROUPS: [&[Key]; 3] =
    [KINDS, &[Key::Password, Key::PasswordFile], &[Key::ClientSecret, Key::ClientSecretFile]];

impl Key {
    pub(super) fn is_path(self) -> bool {
        use Key::{CaCert, ClientCert, ClientKey, ClientSecretFile, PasswordFile, TokenFile};
        matches!(
            self,
            CaCert | ClientCert | ClientKey | PasswordFile | TokenFile | ClientSecretFile
        )
    }

    fn names(self) -> String {
        format!("{} ({})", self.flag(), self.variable())
    }
}

/// Non-empty values. It has no `Debug`, because some are secret.
#[derive(Clone, Default)]
pub(super) struct Settings(BTreeMap<Key, String>);

impl Settings {
    pub(super) fn from_fn<'a>(value: impl Fn(Key) -> Option<&'a str>) -> Self {
        let entry = |key: &Key| Some((*key, value(*key).filter(|it| !it.is_empty())?.to_owned()));
        Self(Key::ALL.iter().filter_map(entry).collect())
    }

    pub(super) fn get(&self, key: Key) -> Option<&str> {
        self.0.get(&key).map(String::as_str)
    }

    pub(super) fn has(&self, key: Key) -> bool {
        self.0.contains_key(&key)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has_credentials(&self) -> bool {
        KINDS.iter().any(|key| self.has(*key))
    }

    /// These settings, completed by `lower`.
    pub(super) fn over(self, mut lower: Self) -> Self {
        for group in GROUPS.iter().filter(|group| group.iter().any(|key| self.has(*key))) {
            lower.0.retain(|key, _| !group.contains(key));
        }
        lower.0.extend(self.0);
        lower
    }

    pub(super) fn switch(&self, key: Key) -> Result<Option<bool>, Failure> {
        let parse = |value: &str| match value.trim().to_ascii_lowercase().as_str() {
            "true" | "1" | "yes" | "on" => Ok(true),
            "false" | "0" | "no" | "off" => Ok(false),
            _ => Err(Failure::Usage(format!("{} must be true or false", key.variable()))),
        };
        self.get(key).map(parse).transpose()
    }

    /// `Some(true)` if a setting has an effect only with TLS.
    pub(super) fn implies_tls(&self) -> Option<bool> {
        let keys = [Key::CaCert, Key::ClientCert, Key::ClientKey, Key::ServerName];
        keys.into_iter().any(|key| self.has(key)).then_some(true)
    }

    pub(super) fn tls(&self) -> Result<Tls, Failure> {
        let identity = match (self.get(Key::ClientCert), self.get(Key::ClientKey)) {
            (Some(certificate), Some(key)) => {
                Some(Identity { certificate: certificate.into(), key: key.into() })
            }
            (Some(_), None) => return Err(requires(Key::ClientCert, &Key::ClientKey.names())),
            (None, Some(_)) => return Err(requires(Key::ClientKey, &Key::ClientCert.names())),
            (None, None) => None,
        };
        // zbctl's --authority may have a port.
        let host = |name: &str| match Address::parse(name, Some(0)) {
            Ok(address) => address.host.trim_matches(['[', ']']).to_owned(),
            Err(_) => name.to_owned(),
        };
        let tls = Tls {
            roots: self.get(Key::CaCert).map_or(Roots::System, |file| Roots::File(file.into())),
            identity,
            server_name: self.get(Key::ServerName).map(host),
            ..Tls::default()
        };
        tls.validate().map_err(Failure::Usage)?;
        Ok(tls)
    }

    pub(super) fn credentials(&self) -> Result<Credentials, Failure> {
        let mut kinds = KINDS.iter().filter_map(|key| Some((*key, self.get(*key)?)));
        let Some((kind, value)) = kinds.next() else { return Ok(Credentials::default()) };
        if let Some((other, _)) = kinds.next() {
            let (kind, other) = (kind.names(), other.names());
            return Err(Failure::Usage(format!(
                "{kind} and {other} are both set; keep one of them"
            )));
        }
        let credentials = match kind {
            Key::Username => {
                Credentials::basic(value, &self.secret(kind, Key::Password, Key::PasswordFile)?)
            }
            Key::ClientId => Credentials::oauth(self.oauth(value)?),
            Key::TokenFile => Ok(token_file(value.into())?),
            _ => Credentials::bearer(value),
        };
        credentials.map_err(|error| Failure::Usage(error.message().to_owned()))
    }

    fn oauth(&self, client_id: &str) -> Result<OAuth, Failure> {
        let url = self.get(Key::TokenUrl);
        let url = url.ok_or_else(|| requires(Key::ClientId, &Key::TokenUrl.names()))?;
        let secret = self.secret(Key::ClientId, Key::ClientSecret, Key::ClientSecretFile)?;
        if let Ok(endpoint) = skep_http::Endpoint::parse(url)
            && !endpoint.is_tls()
        {
            warn_of_plaintext(&Address::parse(&endpoint.to_string(), None)?);
        }
        let mut oauth = OAuth::new(url, client_id, secret);
        for (key, value) in &self.0 {
            oauth = match key {
                Key::Audience => oauth.with_audience(value),
                Key::Scope => oauth.with_scope(value),
                Key::Resource => oauth.with_resource(value),
                Key::CaCert => oauth.with_ca_file(value),
                _ => oauth,
            };
        }
        Ok(oauth)
    }

    fn secret(&self, owner: Key, value: Key, file: Key) -> Result<String, Failure> {
        match (self.get(file), self.get(value)) {
            (Some(path), _) => read_secret(Path::new(path)),
            (None, Some(secret)) => Ok(secret.to_owned()),
            (None, None) => {
                Err(requires(owner, &format!("{} or {}", file.flag(), value.variable())))
            }
        }
    }
}

pub(super) fn requires(key: Key, other: &str) -> Failure {
    Failure::Usage(format!("{} requires {other}", key.names()))
}

/// The file is read again when its token is rejected, unless it is a pipe.
fn token_file(path: PathBuf) -> Result<Credentials, Failure> {
    let token = read_secret(&path)?;
    if !path.is_file() {
        return Ok(Credentials::bearer(&token)?);
    }
    Ok(Credentials::bearer_from(move || read_secret(&path).map_err(|failure| failure.text())))
}

/// Only the final line break is removed: a password may begin or end with a space.
fn read_secret(path: &Path) -> Result<String, Failure> {
    let text = read_text(path)?;
    match text.trim_end_matches(['\r', '\n']) {
        "" => Err(Failure::file("use", path, "it is empty")),
        secret if secret.contains('\n') => {
            Err(Failure::file("use", path, "it has more than one line"))
        }
        secret => Ok(secret.to_owned()),
    }
}
