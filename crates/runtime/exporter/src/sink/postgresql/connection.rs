//! Connects, and negotiates TLS as libpq does.

use skep_http::tls::{Roots, Tls, Verification};
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_util::task::AbortOnDropHandle;

use super::address::{Address, Mode};
use super::describe;
use crate::arguments::{Arguments, SettingError};
use crate::sink::take_roots;

/// Where the database is, and how to connect to it.
pub(super) struct Connector {
    config: Config,
    mode: Mode,
    tls: Tls,
}

/// An open connection. It has no session state, so a pooler may run each transaction on another server connection.
pub(super) struct Connection {
    pub(super) client: Client,
    _driver: AbortOnDropHandle<()>,
}

impl Connector {
    /// Takes `url`, `ca-file` and `password` out of the settings.
    pub(super) fn take(arguments: &mut Arguments) -> Result<Self, SettingError> {
        let url = arguments.needed("url", "postgresql://skep@localhost/records")?;
        let in_url = |error: &dyn std::fmt::Display| SettingError(format!("url: {error}"));
        let Address { mut config, mode, root_file } =
            Address::read(&url).map_err(|error| in_url(&error))?;
        let mut roots = take_roots(arguments, mode.verifies())?;
        if let Some(file) = root_file {
            if roots != Roots::System {
                return Err(in_url(&"sslrootcert and ca-file are mutually exclusive"));
            }
            roots = Roots::File(file.into());
            roots.load().map_err(|error| in_url(&error))?;
        }
        if let Some(password) = arguments.text("password") {
            config.password(password);
        }
        config.application_name("skep");
        let verification = match (mode, &roots) {
            (Mode::Disable | Mode::Allow | Mode::Prefer, _) => Verification::None,
            (Mode::VerifyCa, Roots::File(_)) => Verification::Chain,
            // Anybody can get a certificate from a public CA, so there the name is checked, too.
            (Mode::VerifyCa | Mode::VerifyFull, _) => Verification::Full,
        };
        Ok(Self { config, mode, tls: Tls { roots, verification, ..Tls::default() } })
    }

    pub(super) async fn connect(&self) -> Result<Connection, String> {
        let mut tls = self.tls.client_config();
        // Servers require it for `sslnegotiation=direct`.
        tls.alpn_protocols = vec![b"postgresql".to_vec()];
        let connector = MakeRustlsConnect::new(tls);
        let attempt = async |mode| {
            let mut config = self.config.clone();
            let (client, driver) = config.ssl_mode(mode).connect(connector.clone()).await?;
            Ok::<_, Error>(Connection {
                client,
                _driver: AbortOnDropHandle::new(tokio::spawn(async { drop(driver.await) })),
            })
        };
        let first = match self.mode {
            Mode::Disable | Mode::Allow => SslMode::Disable,
            Mode::Prefer => SslMode::Prefer,
            Mode::VerifyCa | Mode::VerifyFull => SslMode::Require,
        };
        let error = match attempt(first).await {
            Ok(connection) => return Ok(connection),
            Err(error) => error,
        };
        let reason = self.explain(&error);
        let (second, how) = match self.mode {
            Mode::Allow if error.as_db_error().is_some() => (SslMode::Require, "with"),
            Mode::Prefer if is_handshake(&error) || is_refused_by_rule(&error) => {
                (SslMode::Disable, "without")
            }
            _ => return Err(reason),
        };
        let connected = attempt(second).await;
        if connected.is_ok() && second == SslMode::Disable {
            tracing::warn!(
                reason,
                "TLS to PostgreSQL failed; fell back to an unencrypted connection (sslmode=require prevents this)"
            );
        }
        connected.map_err(|error| format!("{reason}; {how} TLS: {}", self.explain(&error)))
    }

    fn explain(&self, error: &Error) -> String {
        if self.mode == Mode::Disable && is_refused_by_rule(error) {
            return format!(
                "{}; if the server requires TLS, remove sslmode=disable from url",
                describe(error)
            );
        }
        let host = match self.config.get_hosts() {
            [Host::Tcp(host)] => host,
            _ => "the database server",
        };
        self.tls.explain(error, host).unwrap_or_else(|| describe(error))
    }
}

/// The driver does not expose the kinds of its errors.
fn is_handshake(error: &Error) -> bool {
    error.to_string().contains("TLS handshake")
}

/// `pg_hba.conf` has no line for this client, which may depend on the use of TLS.
fn is_refused_by_rule(error: &Error) -> bool {
    error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION)
}
