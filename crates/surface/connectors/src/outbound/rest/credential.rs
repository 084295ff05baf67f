//! The input `authenticationConfiguration`: a reusable credential, which is the value of a cluster variable.

use serde_json::Value;

use crate::outbound::connector::input::Input;

pub(super) const INPUT: &str = "authenticationConfiguration";

pub(super) fn has_url(input: &Input) -> Result<bool, String> {
    Ok(input.context(INPUT)?["url"].as_str().is_some_and(|it| !it.is_empty()))
}

/// Puts the credential's members in place of the inputs `authentication` and `url`.
pub(super) fn resolve(input: &mut Input) -> Result<(), String> {
    let Value::Object(credential) = input.context(INPUT)? else { return Ok(()) };
    let is_unknown = |(name, value): &(&String, &Value)| {
        !["authentication", "url"].contains(&name.as_str()) && !value.is_null() && *value != ""
    };
    if let Some((name, _)) = credential.iter().find(is_unknown) {
        return Err(format!(
            "the input '{INPUT}.{name}' is not supported; a credential has 'authentication' and 'url'"
        ));
    }
    let credential = Input(credential.into());
    if credential.text("authentication.type")?.is_none() {
        return Err(format!(
            "the input '{INPUT}' has no 'authentication.type'; correct the credential"
        ));
    }
    match (credential.text("url")?, input.text("url")?) {
        (Some(own), Some(other)) if own != other => {
            return Err(format!(
                "the credential in '{INPUT}' is only for its own URL; remove the input 'url'"
            ));
        }
        (Some(own), None) => input.0["url"] = own.into(),
        (None, None) => {
            return Err(format!(
                "neither the credential in '{INPUT}' nor the input 'url' has a URL"
            ));
        }
        (_, Some(_)) => {}
    }
    input.0["authentication"] = credential.get("authentication").clone();
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn resolved(kind: &str, own_url: Value, inline_url: Value) -> Result<Value, String> {
        let credential = json!({"authentication": {"type": kind}, "url": own_url});
        let mut input = Input(
            json!({INPUT: credential, "url": inline_url, "authentication": {"type": "noAuth"}}),
        );
        resolve(&mut input).map(|()| json!([input.get("authentication.type"), input.get("url")]))
    }

    #[test]
    fn a_static_secret_goes_only_to_its_own_url() {
        assert_eq!(resolved("bearer", json!("a"), json!("")), Ok(json!(["bearer", "a"])));
        assert!(resolved("bearer", json!("a"), json!("b")).unwrap_err().contains("its own URL"));
        let oauth = "oauth-client-credentials-flow";
        assert_eq!(resolved(oauth, Value::Null, json!("b")), Ok(json!([oauth, "b"])));
        assert!(resolved(oauth, Value::Null, Value::Null).unwrap_err().contains("neither"));
    }

    #[test]
    fn another_kind_of_credential_is_rejected() {
        for credential in
            [json!({}), json!({"authentication": {"type": "basic"}, "region": "r"}), json!(1)]
        {
            assert!(
                resolve(&mut Input(json!({INPUT: credential, "url": "a"})))
                    .unwrap_err()
                    .contains(INPUT)
            );
        }
    }
}
