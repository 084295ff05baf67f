//! A mail server and its credentials, from the inputs of a task or the properties of an event.

/// The setting that binds a reusable credential.
pub(crate) const CREDENTIAL: &str = "emailAccountConfiguration";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Encryption {
    #[default]
    Implicit,
    /// Required, not opportunistic.
    StartTls,
    None,
}

/// The names of a protocol's settings.
pub(crate) struct Protocol {
    host: &'static str,
    pub(crate) port: &'static str,
    pub(crate) encryption: &'static str,
    /// Models write `TLS` for both kinds: with SMTP's port 587, and with IMAP's port 993.
    has_starttls: fn(u16) -> bool,
    needs_login: bool,
}

pub(crate) const SMTP: Protocol = Protocol {
    host: "data.smtpConfig.smtpHost",
    port: "data.smtpConfig.smtpPort",
    encryption: "data.smtpConfig.smtpCryptographicProtocol",
    has_starttls: |port| port != 465,
    needs_login: false,
};

pub(crate) const IMAP: Protocol = Protocol {
    host: "data.imapConfig.imapHost",
    port: "data.imapConfig.imapPort",
    encryption: "data.imapConfig.imapCryptographicProtocol",
    has_starttls: |port| port == 143,
    needs_login: true,
};

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Account {
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(super) encryption: Encryption,
    /// The username and the password.
    pub(crate) login: Option<(String, String)>,
}

impl Account {
    /// `setting` returns the text of a setting by its name.
    pub(crate) fn read(
        protocol: &Protocol,
        mut setting: impl FnMut(&'static str) -> Result<Option<String>, String>,
    ) -> Result<Self, String> {
        let missing = |name: &str| format!("{name} is missing; set it in the model");
        let host = setting(protocol.host)?.ok_or_else(|| missing(protocol.host))?;
        let port = setting(protocol.port)?.ok_or_else(|| missing(protocol.port))?;
        let port: u16 = (port.trim().parse())
            .map_err(|_| format!("{} has to be a port number", protocol.port))?;
        let encryption = setting(protocol.encryption)?.map(|it| it.trim().to_uppercase());
        let encryption = match encryption.as_deref().unwrap_or("TLS") {
            "TLS" if (protocol.has_starttls)(port) => Encryption::StartTls,
            "TLS" | "SSL" => Encryption::Implicit,
            "STARTTLS" => Encryption::StartTls,
            "NONE" => Encryption::None,
            _ => {
                return Err(format!(
                    "{} has to be TLS, SSL, STARTTLS or NONE",
                    protocol.encryption
                ));
            }
        };
        let (username, password) = ("authentication.username", "authentication.password");
        let has_login = match setting("authentication.type")?.as_deref() {
            Some("simple") => true,
            Some("noAuth") if !protocol.needs_login => false,
            None => protocol.needs_login || setting(username)?.is_some(),
            Some(_) => {
                return Err("authentication.type has to be simple, or noAuth for SMTP".into());
            }
        };
        let mut required = |name| setting(name)?.ok_or_else(|| missing(name));
        let login = if has_login { Some((required(username)?, required(password)?)) } else { None };
        Ok(Self { host: host.trim().to_lowercase(), port, encryption, login })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tls_follows_the_port_and_is_the_default() {
        use Encryption::{Implicit, StartTls};
        for (protocol, port, name, expected) in [
            (SMTP, "587", Some("TLS"), Some(StartTls)),
            (SMTP, "465", None, Some(Implicit)),
            (SMTP, "25", None, Some(StartTls)),
            (IMAP, "993", Some("tls"), Some(Implicit)),
            (IMAP, "143", Some("TLS"), Some(StartTls)),
            (IMAP, "1143", Some("STARTTLS"), Some(StartTls)),
            (IMAP, "143", Some("None"), Some(Encryption::None)),
            (IMAP, "143", Some("off"), None),
            (IMAP, "70000", None, None),
        ] {
            let setting = |key: &str| match key {
                _ if key == protocol.port => Some(port),
                _ if key == protocol.encryption => name,
                _ => Some("simple"),
            };
            let account = Account::read(&protocol, |key| Ok(setting(key).map(str::to_owned)));
            assert_eq!(account.ok().map(|it| it.encryption), expected, "{port} {name:?}");
        }
    }
}
