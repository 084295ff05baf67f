//! Finds the parts of a job's input that are credentials. A secret may also provide an address or a name, which a result
//! is free to repeat.

use std::sync::LazyLock;

use percent_encoding::percent_decode_str;
use regex::Regex;
use serde_json::Value;
use url::Url;

/// The words, also in the plural, that name a credential.
const CREDENTIAL_WORDS: &str = "apikey auth authorization cookie credential jwt key pass passphrase passwd password \
                                pat pin pwd secret sig signature token";

/// Before "key" or "tokens", these words name no credential.
const QUALIFIERS: &str = "business correlation instance issue max partition project space";

/// As the last word, these name something that only belongs to a credential, as in `TOKEN_URL`.
const ATTRIBUTES: &str = "endpoint header host id location name type uri url";

/// The inputs whose members are sent with every request.
const REQUEST_GROUPS: [&str; 2] = ["headers", "queryParameters"];

/// Whether the name of a secret, an input, a header or a parameter is that of a credential, as `X-Api-Key` is.
pub(super) fn is_credential_name(name: &str) -> bool {
    static WORD: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("[A-Z]*[a-z]+|[A-Z]+").expect("a valid pattern"));
    let words: Vec<_> = WORD.find_iter(name).map(|it| it.as_str().to_lowercase()).collect();
    let is_in = |list: &str, word: &str| {
        list.split(' ').any(|it| it == word || word.strip_suffix('s') == Some(it))
    };
    let is_credential = |at: usize| {
        is_in(CREDENTIAL_WORDS, &words[at])
            && !(is_in("key token", &words[at]) && at > 0 && is_in(QUALIFIERS, &words[at - 1]))
    };
    // Whoever has the URL of a webhook may call it.
    words.iter().any(|it| is_in("hook webhook", it))
        || ((0..words.len()).any(is_credential)
            && !words.last().is_some_and(|it| is_in(ATTRIBUTES, it)))
}

/// The segments of a URL's path that look generated.
pub(super) fn tokens_in_path(text: &str) -> Vec<String> {
    let is_token = |it: &&str| it.len() >= 8 && it.contains(|it: char| it.is_ascii_digit());
    let url = Url::parse(text).ok().filter(Url::has_host);
    url.iter().flat_map(|it| it.path().split('/')).filter(is_token).map(str::to_owned).collect()
}

/// Whether a text is a URL without user information, query and tokens, an e-mail address, or a host name.
pub(super) fn is_address(text: &str) -> bool {
    static ADDRESS: LazyLock<Regex> = LazyLock::new(|| {
        let host = r"([\w.+-]+@)?([a-z0-9-]+\.)+[a-z]{2,12}(:\d+)?";
        Regex::new(&format!(r"^(https?://[^\s@?#]+|{host})$")).expect("a valid pattern")
    });
    ADDRESS.is_match(text) && tokens_in_path(text).is_empty()
}

/// The texts of an input, by how they are used.
#[derive(Default)]
pub(super) struct Uses {
    /// Logins, tokens and keys.
    pub(super) credentials: Vec<String>,
    /// The other headers, query parameters and URL paths.
    pub(super) undecided: Vec<String>,
    /// The whole text of the called URLs, and of headers or query parameters that are written as JSON.
    pub(super) called: Vec<String>,
    /// One of the credentials authenticates the request itself.
    pub(super) has_login: bool,
    /// User names, each with its password.
    pub(super) logins: Vec<(String, String)>,
    pub(super) system_prompts: Vec<String>,
}

impl Uses {
    pub(super) fn of(input: &Value) -> Self {
        let mut uses = Self::default();
        uses.visit(input, "", "");
        uses
    }

    fn visit(&mut self, value: &Value, group: &str, name: &str) {
        match value {
            Value::Object(members) => {
                let text = |name| value[name].as_str().unwrap_or_default().trim().to_owned();
                self.add_login(text("username"), text("password"));
                for (own, member) in members {
                    // All that is below a credential belongs to it.
                    let (group, name) =
                        if is_credential_name(name) { (group, name) } else { (name, &**own) };
                    self.visit(member, group, name);
                }
            }
            Value::Array(items) => items.iter().for_each(|it| self.visit(it, group, name)),
            Value::String(text) => match serde_json::from_str(text) {
                // A model may write a context as JSON text.
                Ok(context @ Value::Object(_)) if !is_credential_name(name) => {
                    self.called.extend(REQUEST_GROUPS.contains(&name).then(|| text.clone()));
                    self.visit(&context, group, name);
                }
                _ => self.add(text.trim(), group, name),
            },
            Value::Number(number) => self.add(&number.to_string(), group, name),
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn add(&mut self, text: &str, group: &str, name: &str) {
        let (is_login, is_sent) = (group == "authentication", REQUEST_GROUPS.contains(&group));
        if text.is_empty() {
            return;
        }
        if is_credential_name(name) || (is_login && name == "value") {
            self.has_login |= is_login || is_sent;
            self.credentials.push(text.to_owned());
        } else if is_sent {
            self.undecided.push(text.to_owned());
        } else if group == "systemPrompt" {
            self.system_prompts.push(text.to_owned());
        } else if let Some(url) = Url::parse(text).ok().filter(Url::has_host) {
            let is_called = matches!(name, "url" | "endpoint" | "oauthTokenEndpoint");
            self.called.extend(is_called.then(|| text.to_owned()));
            self.add_url(&url, is_called);
        } else {
            // As in a connection string.
            let pairs = text.split([';', '&', '\n']).filter_map(|it| it.split_once(['=', ':']));
            let named = pairs.filter(|it| is_credential_name(it.0));
            self.credentials.extend(named.map(|it| it.1.trim().to_owned()));
        }
    }

    fn add_login(&mut self, name: String, password: String) {
        if !name.is_empty() {
            self.logins.push((name, password));
        }
    }

    fn add_url(&mut self, url: &Url, is_called: bool) {
        let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let known = self.credentials.len();
        self.credentials.extend(url.password().map(decoded));
        self.add_login(decoded(url.username()), decoded(url.password().unwrap_or_default()));
        for (name, value) in url.query_pairs() {
            if is_credential_name(&name) {
                self.credentials.push(value.into_owned());
            } else if is_called {
                self.undecided.push(value.into_owned());
            }
        }
        if is_called {
            self.has_login |= self.credentials.len() > known;
            self.undecided.push(decoded(url.path()));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::secrets::Mask;

    const SECRET: &str = "v4lue-of-it";

    /// Whether a result may not repeat a text, if the secret `name` has put `secret` into the input.
    fn is_rejected(name: &str, secret: &str, input: &Value, repeated: &str) -> bool {
        let mut mask = Mask::default();
        mask.add_named(name, secret);
        mask.find_credentials(input);
        assert_eq!(mask.text(secret), "***");
        mask.has_credential(&json!(format!("See {repeated} here")))
    }

    #[test]
    fn a_name_tells_a_credential() {
        for name in [
            "apiKey",
            "X-API-KEY",
            "APIKey",
            "OPENAI_KEY",
            "apiKeys",
            "DB_PASSWORD_PROD",
            "webhookUrl",
        ] {
            assert!(is_credential_name(name), "{name}");
        }
        for name in ["", "TOKEN_URL", "projectKey", "JIRA_PROJECT_KEY", "monkey", "maxTokens"] {
            assert!(!is_credential_name(name), "{name}");
        }
    }

    #[test]
    fn a_secret_is_a_credential_where_it_is_used_as_one() {
        let login = json!({"type": "bearer", "token": "another"});
        let (in_path, in_query) =
            (format!("https://a.test/{SECRET}/mcp"), format!("https://a.test/?code={SECRET}"));
        for (input, expected) in [
            (json!({"authentication": {"token": SECRET}}), true),
            (json!({"authentication": {"name": "k", "value": SECRET}}), true),
            (json!({"authentication": {"clientId": SECRET, "clientSecret": "b"}}), false),
            (json!({"authentication": {"username": SECRET, "password": "X"}}), true),
            (json!({"headers": {"Authorization": format!("Bearer {SECRET}")}}), true),
            (json!({"headers": json!({"X-Api-Key": SECRET}).to_string()}), true),
            (json!({"headers": {"X-Shop": SECRET}}), true),
            (json!({"headers": {"X-Shop": SECRET}, "authentication": login}), false),
            (json!({"url": in_path}), true),
            (json!({"url": in_path, "authentication": login}), false),
            (json!({"url": in_query}), true),
            (json!({"url": format!("https://{SECRET}.test/mcp")}), false),
            (json!({"url": format!("https://a:{SECRET}@a.test"), "authentication": login}), true),
            (json!({"toolArguments": {"projectKey": SECRET}}), false),
            (json!({"toolArguments": {"users": [{"password": SECRET}]}}), true),
            (json!({"toolArguments": {"credentials": {"value": SECRET}}}), true),
            (json!({"toolArguments": {"db": format!("Server=a;Password={SECRET};")}}), true),
            (json!({"toolArguments": {"db": format!("Server={SECRET};Password=a")}}), false),
            (json!({"smtpAction": {"subject": SECRET}}), false),
            (json!({"systemPrompt": {"prompt": format!("Log in with {SECRET}.")}}), true),
        ] {
            assert_eq!(is_rejected("A", SECRET, &input, SECRET), expected, "{input}");
        }
    }

    #[test]
    fn a_secret_that_is_named_like_a_credential_is_one_anywhere() {
        let input = json!({"toolArguments": {"text": SECRET}});
        assert!(is_rejected("SHOP_TOKEN", SECRET, &input, SECRET));
        assert!(!is_rejected("SHOP_NAME", SECRET, &input, SECRET));
    }

    #[test]
    fn an_address_may_be_repeated_but_not_the_credential_in_it() {
        for address in ["https://tracker.test:8443", "help@shop.test", "wiki.shop.test"] {
            let input =
                json!({"url": format!("{address}/mcp"), "systemPrompt": {"prompt": address}});
            assert!(!is_rejected("A", address, &input, address), "{address}");
        }
        let url = format!("https://a.test/mcp?token={SECRET}");
        for repeated in [&url, SECRET] {
            assert!(is_rejected("URL", &url, &json!({"url": url}), repeated), "{repeated}");
        }
        let url = format!("https://a.test/s/{SECRET}");
        for input in [json!({"url": url}), json!({"systemPrompt": {"prompt": url}})] {
            assert!(is_rejected("URL", &url, &input, SECRET), "{input}");
        }
    }

    #[test]
    fn a_user_name_with_a_secret_password_is_no_credential() {
        let mut mask = Mask::default();
        ["s3cr3t-pin", "support"].iter().for_each(|it| mask.add_named("A", it));
        mask.find_credentials(&json!({"login": {"username": "support", "password": "s3cr3t-pin"}}));
        let rejected = ["support", "s3cr3t-pin"].map(|it| mask.has_credential(&json!(it)));
        assert_eq!(rejected, [false, true]);
    }

    #[test]
    fn process_data_cannot_confirm_a_part_of_a_secret() {
        let (mut mask, guess) = (Mask::default(), &SECRET[..8]);
        mask.add_named("TOKEN", SECRET);
        mask.find_credentials(
            &json!({"authentication": {"token": SECRET}, "body": {"key": guess}}),
        );
        assert_eq!(mask.text(guess), guess);
    }
}
