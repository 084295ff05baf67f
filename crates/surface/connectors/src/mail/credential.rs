//! The setting `emailAccountConfiguration`: a reusable credential with the server and the login of a mailbox.

use serde_json::{Map, Value, json};

use super::CREDENTIAL as INPUT;

const SERVER: [&str; 3] = ["Host", "Port", "CryptographicProtocol"];

/// The settings `data` and `authentication` that a credential has for `smtp` or `imap`.
pub(crate) fn settings(credential: &Map<String, Value>, protocol: &str) -> Result<Value, String> {
    let (mut server, mut login) = (Map::new(), Map::new());
    for (name, value) in members(credential) {
        let owner = ["smtp", "imap", "pop3"].into_iter().find(|it| name.starts_with(it));
        let setting = &name[owner.map_or(0, str::len)..];
        match SERVER.into_iter().find(|it| it.eq_ignore_ascii_case(setting)) {
            Some(_) if owner.is_some_and(|it| it != protocol) => {}
            Some(setting) => drop(server.insert(format!("{protocol}{setting}"), value.clone())),
            None if ["type", "username", "password"].contains(&name) => {
                login.insert(name.to_owned(), value.clone());
            }
            None if name == "protocol" => {
                if !value.as_str().is_some_and(|it| it.eq_ignore_ascii_case(protocol)) {
                    return Err(format!(
                        "the credential in '{INPUT}' is for another protocol; choose one for {protocol}"
                    ));
                }
            }
            None => {
                return Err(format!(
                    "the credential in '{INPUT}' has the unknown member '{name}'; it may have username, password, \
                     protocol, {protocol}Host, {protocol}Port and {protocol}CryptographicProtocol"
                ));
            }
        }
    }
    // The element's own host is never used, because the password belongs to the credential's.
    if SERVER[..2].iter().any(|it| !server.contains_key(&format!("{protocol}{it}"))) {
        return Err(format!(
            "the credential in '{INPUT}' needs {protocol}Host and {protocol}Port; correct it, or choose one for {protocol}"
        ));
    }
    if login.contains_key("username") && !login.contains_key("password") {
        return Err(format!("the credential in '{INPUT}' has a username, but no password; add it"));
    }
    Ok(json!({"data": {format!("{protocol}Config"): server}, "authentication": login}))
}

/// The members that have a value, also of nested contexts such as `authentication`.
fn members(context: &Map<String, Value>) -> Vec<(&str, &Value)> {
    let of = context.iter().flat_map(|(name, value)| match value {
        Value::Object(nested) => members(nested),
        _ if value.is_null() || value == "" => Vec::new(),
        _ => vec![(name.as_str(), value)],
    });
    of.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolved(credential: Value) -> Result<Value, String> {
        let found = settings(credential.as_object().unwrap(), "smtp")?;
        Ok(json!([found["data"]["smtpConfig"], found["authentication"]]))
    }

    #[test]
    fn the_credential_has_the_server_and_the_login() {
        let (server, login) =
            (json!({"smtpHost": "h", "smtpPort": 25}), json!({"username": "u", "password": "p"}));
        for credential in [
            json!({"username": "u", "password": "p", "smtpHost": "h", "smtpPort": 25, "imapHost": "i"}),
            json!({"authentication": login, "smtpConfig": server, "protocol": "SMTP"}),
            json!({"username": "u", "password": "p", "host": "h", "port": 25, "other": null}),
        ] {
            assert_eq!(resolved(credential), Ok(json!([server, login])));
        }
    }

    #[test]
    fn another_kind_of_credential_is_rejected() {
        for (credential, part) in [
            (json!({"password": "p", "imapHost": "i", "imapPort": 993}), "needs smtpHost"),
            (json!({"protocol": "imap", "host": "i", "port": 993}), "another protocol"),
            (json!({"smtpHost": "h", "smtpPort": 25, "tls": true}), "unknown member 'tls'"),
            (json!({"smtpHost": "h", "smtpPort": 25, "username": "u"}), "no password"),
        ] {
            let error = resolved(credential).unwrap_err();
            assert!(error.contains(part), "{error}");
        }
    }
}
