//! Connection URLs in libpq's syntax. `tokio-postgres` parses them, except for the TLS parameters that it rejects.

use std::error::Error as _;

use percent_encoding::percent_decode_str;
use tokio_postgres::Config;
use tokio_postgres::config::SslMode;

/// libpq's `sslmode`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    /// No TLS.
    Disable,
    /// TLS only when the server refuses a connection without it.
    Allow,
    /// TLS when the server offers it; the certificate is not verified.
    Prefer,
    /// TLS with a certificate from a trusted authority.
    VerifyCa,
    /// The same, for the host name in the URL. `require` means this, too: it is stricter than libpq's.
    VerifyFull,
}

impl Mode {
    pub(super) fn verifies(self) -> bool {
        matches!(self, Self::VerifyCa | Self::VerifyFull)
    }
}

/// A parsed URL.
pub(super) struct Address {
    pub(super) config: Config,
    pub(super) mode: Mode,
    /// The file that `sslrootcert` names.
    pub(super) root_file: Option<String>,
}

impl Address {
    /// Reads `postgresql://USER:PASSWORD@HOST:PORT/DATABASE?sslmode=require`.
    ///
    /// # Errors
    /// When it is none. Nothing of it is shown but the names behind the question mark: there may be a password in it.
    pub(super) fn read(url: &str) -> Result<Self, String> {
        let (url, mode, root) = take_tls_parameters(url)?;
        let config: Config = url.parse().map_err(|error: tokio_postgres::Error| {
            let told = "expected postgresql://USER@HOST:PORT/DATABASE";
            match error.source().filter(|_| is_url(&url)) {
                Some(cause) => format!("{told}: {cause}"),
                None => told.to_owned(),
            }
        })?;
        let mode = mode.unwrap_or(match config.get_ssl_mode() {
            SslMode::Disable => Mode::Disable,
            SslMode::Prefer if root.is_none() => Mode::Prefer,
            _ => Mode::VerifyFull,
        });
        if root.is_some() && !mode.verifies() {
            return Err("sslrootcert needs sslmode=verify-ca or verify-full".to_owned());
        }
        Ok(Self { config, mode, root_file: root.filter(|root| root != "system") })
    }
}

fn is_url(text: &str) -> bool {
    text.starts_with("postgresql://") || text.starts_with("postgres://")
}

/// Splits `sslmode` and `sslrootcert` off a URL: the driver knows only some of the modes, and no files.
fn take_tls_parameters(url: &str) -> Result<(String, Option<Mode>, Option<String>), String> {
    // A password may have a question mark.
    let host = url.find('@').unwrap_or(0);
    let Some(parameters) = url[host..].find('?').filter(|_| is_url(url)) else {
        return Ok((url.to_owned(), None, None));
    };
    let (address, parameters) = url.split_at(host + parameters);
    let (mut others, mut mode, mut root) = (Vec::new(), None, None);
    for parameter in parameters[1..].split('&') {
        match parameter.split_once('=').unwrap_or((parameter, "")) {
            ("sslmode", "disable") => mode = Some(Mode::Disable),
            ("sslmode", "allow") => mode = Some(Mode::Allow),
            ("sslmode", "prefer") => mode = Some(Mode::Prefer),
            ("sslmode", "verify-ca") => mode = Some(Mode::VerifyCa),
            ("sslmode", "require" | "verify-full") => mode = Some(Mode::VerifyFull),
            ("sslmode", _) => {
                let modes = "disable, allow, prefer, require, verify-ca or verify-full";
                return Err(format!("sslmode must be {modes}"));
            }
            ("sslrootcert", file) => {
                root = Some(percent_decode_str(file).decode_utf8_lossy().into_owned());
            }
            _ => others.push(parameter),
        }
    }
    Ok((format!("{address}?{}", others.join("&")), mode, root))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(url: &str) -> String {
        Address::read(url).map(|_| ()).expect_err("refused")
    }

    #[test]
    fn tls_parameters_are_those_of_libpq() {
        let address = "postgresql://skep:a?b@db.example.com:5433/reports";
        for (parameters, mode, root_file) in [
            ("", Mode::Prefer, None),
            ("?sslmode=disable", Mode::Disable, None),
            ("?sslmode=allow", Mode::Allow, None),
            ("?sslmode=prefer", Mode::Prefer, None),
            ("?sslmode=require", Mode::VerifyFull, None),
            ("?sslrootcert=system", Mode::VerifyFull, None),
            ("?sslmode=verify-ca&sslrootcert=%2Fca.pem", Mode::VerifyCa, Some("/ca.pem")),
            ("?connect_timeout=3&sslmode=verify-full", Mode::VerifyFull, None),
        ] {
            let read = Address::read(&format!("{address}{parameters}")).expect(parameters);
            assert_eq!((read.mode, read.root_file.as_deref()), (mode, root_file), "{parameters}");
            assert_eq!(read.config.get_password(), Some(&b"a?b"[..]));
            assert_eq!(read.config.get_ports(), [5433]);
        }
    }

    #[test]
    fn a_mistake_is_named_and_a_password_is_not() {
        let address = "postgresql://skep:secret@localhost/reports";
        for (parameters, told) in [
            ("sslmode=always", "sslmode must be disable"),
            ("sslmode=prefer&sslrootcert=/ca.pem", "needs sslmode=verify-ca"),
            ("ssl=true", "unknown option `ssl`"),
        ] {
            let error = error(&format!("{address}?{parameters}"));
            assert!(error.contains(told) && !error.contains("secret"), "{error}");
        }
        let error = error(&format!("jdbc:{address}?ssl=true"));
        assert_eq!(error, "expected postgresql://USER@HOST:PORT/DATABASE");
    }
}
