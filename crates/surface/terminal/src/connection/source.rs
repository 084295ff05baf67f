//! TLS settings and credentials for the engine that `skep import --from` reads.
//!
//! They have flags and variables of their own, so that neither system receives the credentials of the other.

use clap::Args;

use super::settings::{Key, Settings, requires};
use super::{Variables, warn_of_plaintext};
use crate::address::Address;
use crate::failure::Failure;
use crate::server::Server;

/// The port of an `http://` URL without one.
const HTTP_PORT: u16 = 80;

/// The variable of each setting.
pub(super) const VARIABLES: [(Key, &str); 13] = [
    (Key::CaCert, "SKEP_FROM_CA_CERT"),
    (Key::ClientCert, "SKEP_FROM_CLIENT_CERT"),
    (Key::ClientKey, "SKEP_FROM_CLIENT_KEY"),
    (Key::Username, "SKEP_FROM_USERNAME"),
    (Key::Password, "SKEP_FROM_PASSWORD"),
    (Key::PasswordFile, "SKEP_FROM_PASSWORD_FILE"),
    (Key::TokenFile, "SKEP_FROM_TOKEN_FILE"),
    (Key::ClientId, "SKEP_FROM_CLIENT_ID"),
    (Key::ClientSecret, "SKEP_FROM_CLIENT_SECRET"),
    (Key::ClientSecretFile, "SKEP_FROM_CLIENT_SECRET_FILE"),
    (Key::TokenUrl, "SKEP_FROM_TOKEN_URL"),
    (Key::Audience, "SKEP_FROM_TOKEN_AUDIENCE"),
    (Key::Scope, "SKEP_FROM_TOKEN_SCOPE"),
];

/// The options of the connection to a source. No flag takes a secret.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "TLS and credentials of --from")]
pub struct SourceConnectionArgs {
    /// PEM file with the CA of the source [env: SKEP_FROM_CA_CERT]
    #[arg(long, value_name = "FILE", requires = "from")]
    from_ca_cert: Option<String>,

    /// PEM file with a client certificate [env: SKEP_FROM_CLIENT_CERT]
    #[arg(long, value_name = "FILE", requires = "from")]
    from_client_cert: Option<String>,

    /// PEM file with its private key [env: SKEP_FROM_CLIENT_KEY]
    #[arg(long, value_name = "FILE", requires = "from")]
    from_client_key: Option<String>,

    /// User for basic authentication [env: SKEP_FROM_USERNAME]
    #[arg(long, value_name = "NAME", requires = "from")]
    from_username: Option<String>,

    /// File with the password, instead of SKEP_FROM_PASSWORD [env: SKEP_FROM_PASSWORD_FILE]
    #[arg(long, value_name = "FILE", requires = "from")]
    from_password_file: Option<String>,

    /// File with a bearer token; it is read again when the token is rejected [env: SKEP_FROM_TOKEN_FILE]
    #[arg(long, value_name = "FILE", requires = "from")]
    from_token_file: Option<String>,

    /// OAuth client ID [env: SKEP_FROM_CLIENT_ID]
    #[arg(long, value_name = "ID", requires = "from")]
    from_client_id: Option<String>,

    /// File with the client secret, instead of SKEP_FROM_CLIENT_SECRET [env: SKEP_FROM_CLIENT_SECRET_FILE]
    #[arg(long, value_name = "FILE", requires = "from")]
    from_client_secret_file: Option<String>,

    /// Token endpoint of the identity provider [env: SKEP_FROM_TOKEN_URL]
    #[arg(long, value_name = "URL", requires = "from")]
    from_token_url: Option<String>,

    /// Audience of the token [env: SKEP_FROM_TOKEN_AUDIENCE]
    #[arg(long, value_name = "AUDIENCE", requires = "from")]
    from_audience: Option<String>,

    /// Scopes of the token [env: SKEP_FROM_TOKEN_SCOPE]
    #[arg(long, value_name = "SCOPES", requires = "from")]
    from_scope: Option<String>,
}

impl SourceConnectionArgs {
    /// The server at this URL.
    pub fn server(&self, url: &str) -> Result<Server, Failure> {
        self.server_with(url, &Variables::of_process()).map_err(with_own_names)
    }

    fn server_with(&self, url: &str, variables: &Variables) -> Result<Server, Failure> {
        let address = Address::parse(url, Some(HTTP_PORT))?;
        let flags = Settings::from_fn(|key| match key {
            Key::CaCert => self.from_ca_cert.as_deref(),
            Key::ClientCert => self.from_client_cert.as_deref(),
            Key::ClientKey => self.from_client_key.as_deref(),
            Key::Username => self.from_username.as_deref(),
            Key::PasswordFile => self.from_password_file.as_deref(),
            Key::TokenFile => self.from_token_file.as_deref(),
            Key::ClientId => self.from_client_id.as_deref(),
            Key::ClientSecretFile => self.from_client_secret_file.as_deref(),
            Key::TokenUrl => self.from_token_url.as_deref(),
            Key::Audience => self.from_audience.as_deref(),
            Key::Scope => self.from_scope.as_deref(),
            _ => None,
        });
        let settings = flags.clone().over(Settings::from_fn(|key| {
            variables.get(VARIABLES.iter().find(|it| it.0 == key)?.1)
        }));
        let owners = [(Key::PasswordFile, Key::Username), (Key::ClientSecretFile, Key::ClientId)];
        for (secret, owner) in owners {
            if flags.has(secret) && !settings.has(owner) {
                return Err(requires(secret, owner.flag()));
            }
        }
        let credentials = settings.credentials()?;
        let is_tls = address.is_tls.or(settings.implies_tls()).unwrap_or(false);
        if !is_tls && !credentials.is_none() {
            warn_of_plaintext(&address);
        }
        let tls = is_tls.then(|| settings.tls()).transpose()?;
        Ok(Server { address, ip: None, tls, credentials, tenant: None })
    }
}

/// The shared checks name the flags and variables of the cluster.
fn with_own_names(failure: Failure) -> Failure {
    match failure {
        Failure::Usage(text) if text.starts_with("--") || text.ends_with("--password-file") => {
            let text = format!(" {text}").replace(" --", " --from-").replace("SKEP_", "SKEP_FROM_");
            Failure::Usage(text.trim_start().to_owned())
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn server(url: &str, variables: &[(&str, &str)]) -> Result<Server, Failure> {
        let variables = variables.iter().map(|it| (it.0.to_owned(), it.1.to_owned())).collect();
        let args = SourceConnectionArgs::default();
        args.server_with(url, &Variables(Arc::new(variables))).map_err(with_own_names)
    }

    #[test]
    fn a_source_never_gets_the_credentials_of_the_cluster() {
        let cluster = [("SKEP_USERNAME", "ada"), ("SKEP_PASSWORD", "secret")];
        assert!(server("http://localhost/a/", &cluster).unwrap().credentials().is_none());
        let own = [("SKEP_FROM_USERNAME", "ada"), ("SKEP_FROM_PASSWORD", "secret")];
        let source = server("http://localhost/a/", &own).unwrap();
        assert!(!source.credentials().is_none());
        assert_eq!(source.url(), "http://localhost:80/a");
    }

    #[test]
    fn errors_name_the_flags_of_the_source() {
        let failure = server("http://localhost", &[("SKEP_FROM_USERNAME", "ada")]).unwrap_err();
        assert_eq!(
            failure.message(),
            "--from-username (SKEP_FROM_USERNAME) requires --from-password-file or SKEP_FROM_PASSWORD"
        );
    }
}
