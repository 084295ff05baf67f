//! Flags for TLS, credentials and the tenant. The aliases in camel case are those of zbctl and zbchaos.
//!
//! clap does not read their variables, because a flag must hide the variables of other credentials. The fields have a
//! prefix because a global argument shares its value with a subcommand's argument of the same name.

use clap::Args;

use super::settings::{Key, Settings, requires};
use crate::address::Address;
use crate::failure::Failure;

/// The heading of these flags in the help.
pub const HEADING: &str = "TLS, credentials and tenant";

#[derive(Clone, Default, Args)]
#[command(next_help_heading = HEADING)]
pub(super) struct SecurityFlags {
    /// Use TLS for addresses without a scheme [env: SKEP_CLIENT_TLS]
    #[arg(long = "tls", global = true)]
    connection_tls: bool,

    /// Use plaintext for addresses without a scheme (the default)
    #[arg(long, global = true, conflicts_with = "connection_tls")]
    insecure: bool,

    /// PEM file with the CA of the server, or its self-signed certificate; implies --tls [env: SKEP_CA_CERT]
    #[arg(long = "ca-cert", alias = "certPath", global = true, value_name = "FILE")]
    connection_ca_cert: Option<String>,

    /// PEM file with a client certificate; implies --tls [env: SKEP_CLIENT_CERT]
    #[arg(long = "client-cert", global = true, value_name = "FILE")]
    connection_client_cert: Option<String>,

    /// PEM file with its private key [env: SKEP_CLIENT_KEY]
    #[arg(long = "client-key", global = true, value_name = "FILE")]
    connection_client_key: Option<String>,

    /// Name in the server's certificate, if it is not the host [env: SKEP_SERVER_NAME]
    #[arg(long = "server-name", alias = "authority", global = true, value_name = "NAME")]
    connection_server_name: Option<String>,

    /// User for basic authentication [env: SKEP_USERNAME]
    #[arg(long = "username", global = true, value_name = "NAME")]
    connection_username: Option<String>,

    /// File with the password, instead of SKEP_PASSWORD [env: SKEP_PASSWORD_FILE]
    #[arg(long = "password-file", global = true, value_name = "FILE")]
    connection_password_file: Option<String>,

    /// Bearer token; prefer the variable or --token-file [env: SKEP_TOKEN]
    #[arg(long = "token", global = true, value_name = "TOKEN")]
    connection_token: Option<String>,

    /// File with a bearer token; it is read again when the token is rejected [env: SKEP_TOKEN_FILE]
    #[arg(long = "token-file", global = true, value_name = "FILE")]
    connection_token_file: Option<String>,

    /// OAuth client ID [env: SKEP_CLIENT_ID]
    #[arg(long = "client-id", alias = "clientId", global = true, value_name = "ID")]
    connection_client_id: Option<String>,

    /// File with the client secret, instead of SKEP_CLIENT_SECRET [env: SKEP_CLIENT_SECRET_FILE]
    #[arg(long = "client-secret-file", global = true, value_name = "FILE")]
    connection_client_secret_file: Option<String>,

    /// For zbctl compatibility: other users can read arguments
    #[arg(
        long = "clientSecret",
        alias = "client-secret",
        global = true,
        value_name = "SECRET",
        hide = true
    )]
    connection_client_secret: Option<String>,

    /// Token endpoint of the identity provider [env: SKEP_TOKEN_URL]
    #[arg(long = "token-url", aliases = ["authzUrl", "authServer"], global = true, value_name = "URL")]
    connection_token_url: Option<String>,

    /// Audience of the token [env: SKEP_TOKEN_AUDIENCE]
    #[arg(long = "audience", global = true, value_name = "AUDIENCE")]
    connection_audience: Option<String>,

    /// Scopes of the token [env: SKEP_TOKEN_SCOPE]
    #[arg(long = "scope", global = true, value_name = "SCOPES")]
    connection_scope: Option<String>,

    /// Resource of the token [env: SKEP_TOKEN_RESOURCE]
    #[arg(long = "token-resource", global = true, value_name = "URI")]
    connection_resource: Option<String>,

    /// Tenant of commands and workers, and a filter of lists [env: SKEP_TENANT]
    #[arg(long = "tenant", global = true, value_name = "ID")]
    tenant: Option<String>,

    /// Apply the CAMUNDA_ and ZEEBE_ variables of the official clients to every address [env: SKEP_CAMUNDA_ENV]
    #[arg(long, global = true)]
    camunda_env: bool,

    /// Accepted for zbctl compatibility: tokens are not stored
    #[arg(long = "clientCache", global = true, value_name = "FILE", hide = true)]
    client_cache: Option<String>,
}

impl SecurityFlags {
    pub(super) fn settings(&self) -> Settings {
        Settings::from_fn(|key| match key {
            Key::Tls => self.connection_tls.then_some("true").or(self.insecure.then_some("false")),
            Key::CaCert => self.connection_ca_cert.as_deref(),
            Key::ClientCert => self.connection_client_cert.as_deref(),
            Key::ClientKey => self.connection_client_key.as_deref(),
            Key::ServerName => self.connection_server_name.as_deref(),
            Key::Username => self.connection_username.as_deref(),
            Key::PasswordFile => self.connection_password_file.as_deref(),
            Key::Token => self.connection_token.as_deref(),
            Key::TokenFile => self.connection_token_file.as_deref(),
            Key::ClientId => self.connection_client_id.as_deref(),
            Key::ClientSecretFile => self.connection_client_secret_file.as_deref(),
            Key::ClientSecret => self.connection_client_secret.as_deref(),
            Key::TokenUrl => self.connection_token_url.as_deref(),
            Key::Audience => self.connection_audience.as_deref(),
            Key::Scope => self.connection_scope.as_deref(),
            Key::Resource => self.connection_resource.as_deref(),
            Key::Tenant => self.tenant.as_deref(),
            Key::CamundaEnv => self.camunda_env.then_some("true"),
            Key::Password => None,
        })
    }

    /// Rejects flags that would have no effect. `own` also has the `SKEP_` variables.
    pub(super) fn check(&self, own: &Settings, address: &Address) -> Result<(), Failure> {
        if self.insecure && address.is_tls == Some(true) {
            let message = "--insecure selects plaintext, but the address requires TLS; to trust a \
                           self-signed certificate, give it with --ca-cert";
            return Err(Failure::Usage(message.to_owned()));
        }
        own.switch(Key::CamundaEnv)?;
        let flags = self.settings();
        let owners = [
            (Key::PasswordFile, Key::Username),
            (Key::ClientSecret, Key::ClientId),
            (Key::ClientSecretFile, Key::ClientId),
        ];
        match owners.into_iter().find(|(secret, owner)| flags.has(*secret) && !own.has(*owner)) {
            Some((secret, owner)) => Err(requires(secret, owner.flag())),
            None => Ok(()),
        }
    }

    /// A given flag other than `--insecure` and `--token`, which servers have always accepted.
    pub(super) fn first_new_flag(&self) -> Option<&'static str> {
        let flags = Self { insecure: false, connection_token: None, ..self.clone() }.settings();
        Key::ALL.iter().find(|key| flags.has(**key)).map(|key| key.flag())
    }
}
