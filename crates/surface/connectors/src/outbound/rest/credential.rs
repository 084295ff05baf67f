//! The input `authenticationConfiguration`: a reusable credential, which is the value of a cluster variable.

use serde_json::Value;

use crate::egress;
use crate::outbound::connector::input::Input;

pub(super) const INPUT: &str = "authenticationConfiguration";

/// Whether the call goes to exactly the credential's URL.
pub(super) fn decides_url(input: &Input) -> Result<bool, String> {
    let (credential, url) = (Input(input.context(INPUT)?), input.text("url")?);
    Ok(credential.text("url")?.is_some_and(|own| url.is_none_or(|it| it == own)))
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
        (Some(own), Some(_)) => {
            let own = egress::endpoint(&format!("the URL in '{INPUT}'"), own.trim())?;
            if own.url().origin() != super::endpoint(input)?.url().origin() {
                return Err(format!(
                    "the credential in '{INPUT}' is only for the scheme, host and port of its own URL; correct the \
                     input 'url', or choose another credential"
                ));
            }
        }
        (Some(own), None) => input.0["url"] = own.into(),
        (None, None) => {
            return Err(format!(
                "neither the credential in '{INPUT}' nor the input 'url' has a URL"
            ));
        }
        (None, Some(_)) => {}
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
    fn a_static_secret_goes_only_to_its_own_origin() {
        assert_eq!(resolved("bearer", json!("a"), json!("")), Ok(json!(["bearer", "a"])));
        let of_task = |url: &str| resolved("bearer", json!("https://a.test/api"), json!(url));
        for url in ["https://a.test/api/orders?id=7", "https://A.test:443/other"] {
            assert_eq!(of_task(url), Ok(json!(["bearer", url])));
        }
        for url in [
            "http://a.test/api",
            "https://a.test:8443/api",
            "https://a.test.b.test/api",
            "https://a.test@b.test/api",
            r"https://a.test\@b.test",
        ] {
            assert!(of_task(url).unwrap_err().contains("its own URL"), "{url}");
        }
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
