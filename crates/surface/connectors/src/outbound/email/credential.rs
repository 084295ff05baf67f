//! The input `emailAccountConfiguration`: a reusable credential with the server and the login of a mailbox.

use serde_json::{Map, Value, json};

use crate::mail::CREDENTIAL as INPUT;
use crate::outbound::connector::input::Input;

const SERVER: [&str; 3] = ["Host", "Port", "CryptographicProtocol"];

/// Puts the credential's members in place of the task's server and login.
pub(super) fn resolve(input: &mut Input) -> Result<(), String> {
    let Value::Object(credential) = input.context(INPUT)? else { return Ok(()) };
    let protocol = input.required("protocol")?.trim().to_lowercase();
    let (mut server, mut login) = (Map::new(), Map::new());
    for (name, value) in members(&credential) {
        let owner = ["smtp", "imap", "pop3"].into_iter().find(|it| name.starts_with(it));
        let setting = &name[owner.map_or(0, str::len)..];
        match SERVER.into_iter().find(|it| it.eq_ignore_ascii_case(setting)) {
            Some(_) if owner.is_some_and(|it| it != protocol) => {}
            Some(setting) => drop(server.insert(format!("{protocol}{setting}"), value.clone())),
            None if ["type", "username", "password"].contains(&name) => {
                login.insert(name.to_owned(), value.clone());
            }
            None if name == "protocol" => {
                if !value.as_str().is_some_and(|it| it.eq_ignore_ascii_case(&protocol)) {
                    return Err(format!(
                        "the credential in '{INPUT}' is for another protocol than the task; choose one for {protocol}"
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
    // The task's own host is never used, because the password belongs to the credential's.
    if SERVER[..2].iter().any(|it| !server.contains_key(&format!("{protocol}{it}"))) {
        return Err(format!(
            "the credential in '{INPUT}' needs {protocol}Host and {protocol}Port; correct it, or choose one for {protocol}"
        ));
    }
    if login.contains_key("username") && !login.contains_key("password") {
        return Err(format!("the credential in '{INPUT}' has a username, but no password; add it"));
    }
    let mut data = input.context("data")?;
    data[format!("{protocol}Config")] = server.into();
    (input.0["data"], input.0["authentication"]) = (data, json!(login));
    Ok(())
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
        let own = json!({"smtpConfig": {"smtpHost": "own", "smtpCryptographicProtocol": "NONE"}});
        let mut input = Input(json!({INPUT: credential, "protocol": "smtp", "data": own}));
        resolve(&mut input)?;
        Ok(json!([input.get("data.smtpConfig"), input.get("authentication")]))
    }

    #[test]
    fn the_credential_replaces_the_server_and_the_login() {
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
            (json!(1), "a context"),
        ] {
            let error = resolved(credential).unwrap_err();
            assert!(error.contains(part), "{error}");
        }
    }
}
