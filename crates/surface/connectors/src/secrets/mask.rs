//! Removes secrets from errors and logs, where endpoints echo their requests. A result is never masked: that of a model or
//! an MCP server is rejected if it has a credential.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::credentials::{Uses, is_address, is_credential_name, tokens_in_path};
use crate::failure::Failure;
use crate::limits::SECRET_DISTINCT_BYTES;

const MASK: &str = "***";

/// The secrets of one job or webhook request.
#[derive(Clone, Default)]
pub(crate) struct Mask {
    /// Also in base64, and in lower case, as a host name or header name has them.
    values: BTreeSet<String>,
    /// Those of them that a result must not have.
    credentials: BTreeSet<String>,
    /// The secrets of the input, as they are.
    secrets: BTreeSet<String>,
}

/// The bytes at the start of `text` that spell a character: percent-encoded, escaped for JSON or HTML, or plain.
fn spelling(wanted: char, text: &[u8]) -> Option<usize> {
    let mut buffer = [0; 4];
    let plain = wanted.encode_utf8(&mut buffer).as_bytes();
    let code = u32::from(wanted);
    let forms: Vec<String> = match (text.first()?, wanted) {
        (b'+', ' ') | (b' ', '+') => return Some(1),
        // No encoder escapes these.
        _ if wanted.is_ascii_alphanumeric() => Vec::new(),
        (b'%', _) => vec![plain.iter().map(|byte| format!("%{byte:02x}")).collect()],
        (b'\\', _) => {
            let units = wanted
                .encode_utf16(&mut [0; 2])
                .iter()
                .map(|unit| format!("\\u{unit:04x}"))
                .collect();
            vec![units, format!("\\{wanted}"), wanted.escape_default().collect()]
        }
        (b'&', _) => vec![
            skep_text::markup::escaped(&wanted.to_string()),
            format!("&#{code};"),
            format!("&#x{code:x};"),
        ],
        _ => Vec::new(),
    };
    let is_there = |form: &&String| {
        text.get(..form.len()).is_some_and(|it| it.eq_ignore_ascii_case(form.as_bytes()))
    };
    forms.iter().find(is_there).map(String::len).or(text.starts_with(plain).then_some(plain.len()))
}

/// The length of a secret at the start of `text`. Servers differ in which characters they escape.
fn length_at(secret: &str, text: &[u8]) -> Option<usize> {
    let escaped =
        secret.chars().try_fold(0, |at, wanted| Some(at + spelling(wanted, &text[at..])?));
    escaped.or_else(|| text.starts_with(secret.as_bytes()).then_some(secret.len()))
}

/// A secret in the forms that the mask looks for.
fn forms(secret: &str) -> Vec<String> {
    match secret.trim() {
        "" => Vec::new(),
        short if short.len() < SECRET_DISTINCT_BYTES => vec![short.to_owned()],
        long => {
            let whole = [long.to_owned(), long.to_lowercase(), BASE64_STANDARD.encode(long)];
            whole.into_iter().chain((0..3).map(|offset| base64_within(long, offset))).collect()
        }
    }
}

/// The characters that only the secret determines in the base64 of a longer text, by its offset modulo 3.
fn base64_within(secret: &str, offset: usize) -> String {
    let encoded = BASE64_STANDARD.encode([&[0; 2][..offset], secret.as_bytes()].concat());
    encoded[(offset * 8).div_ceil(6)..(offset + secret.len()) * 8 / 6].to_owned()
}

impl Mask {
    fn of(values: impl IntoIterator<Item = String>) -> Self {
        Self { values: values.into_iter().collect(), ..Self::default() }
    }

    /// Adds a credential.
    pub(crate) fn add(&mut self, credential: &str) {
        self.values.extend(forms(credential));
        self.credentials.extend(forms(credential));
    }

    /// Adds a secret of the input. Unless its name is that of a credential, [`Self::find_credentials`] decides.
    pub(super) fn add_named(&mut self, name: &str, secret: &str) {
        self.values.extend(forms(secret));
        self.secrets.insert(secret.trim().to_owned());
        if is_credential_name(name) {
            self.add(secret);
        }
    }

    /// Finds the secrets that a job's input uses as credentials.
    pub(crate) fn find_credentials(&mut self, input: &Value) {
        if self.is_empty() {
            return;
        }
        let uses = Uses::of(input);
        // Without a secret password, the user name is an API key.
        let is_key = |(name, password): &&(String, String)| {
            name == password || self.text(password) == *password
        };
        let keys = uses.logins.iter().filter(is_key).map(|it| &it.0);
        let credentials: Vec<_> = uses.credentials.iter().chain(keys).collect();
        for secret in self.secrets.clone() {
            let own = Self::of([secret.clone()].into_iter().filter(|it| !it.is_empty()));
            let has = |text: &String| own.text(text) != *text;
            // A secret may be a whole URL, or all headers. Process data must not select a part of it, because the mask
            // would then confirm guesses.
            let parts = Uses::of(&json!({"url": secret, "headers": secret}));
            let is_only_login = !uses.has_login
                && (uses.undecided.iter().any(has)
                    || (uses.called.iter().any(has)
                        && parts.undecided.iter().any(|it| it.len() >= SECRET_DISTINCT_BYTES)));
            if credentials.iter().copied().any(has)
                || !parts.credentials.is_empty()
                || is_only_login
                || (uses.system_prompts.iter().any(has) && !is_address(&secret))
                || self.credentials.contains(&secret)
            {
                self.add(&secret);
                tokens_in_path(&secret).iter().for_each(|it| self.add(it));
            }
            parts.credentials.iter().for_each(|it| self.add(it));
        }
    }

    pub(crate) fn has_credential(&self, value: &Value) -> bool {
        !self.credentials.is_empty()
            && Self::of(self.credentials.clone()).value(value.clone()) != *value
    }

    /// Fails if a value that would be stored has a credential. `subject` names it.
    pub(crate) fn reject_credential(&self, subject: &str, value: &Value) -> Result<(), Failure> {
        if !self.has_credential(value) {
            return Ok(());
        }
        let message = format!(
            "{subject} contains a secret that this task uses as a credential, so it is not stored; do not let the \
             endpoint repeat it, or write a value that is no credential into the model"
        );
        Err(Failure::permanent("SECRET_IN_RESULT", message))
    }

    /// Encodes a text as base64, which is masked too if the text contains a secret.
    pub(crate) fn base64(&mut self, text: &str) -> String {
        let encoded = BASE64_STANDARD.encode(text);
        if self.text(text) != text {
            self.values.insert(encoded.clone());
            self.credentials.insert(encoded.clone());
        }
        encoded
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    pub(crate) fn text(&self, text: &str) -> String {
        let bytes = text.as_bytes();
        let is_word = |at: Option<usize>| {
            at.and_then(|at| bytes.get(at)).is_some_and(u8::is_ascii_alphanumeric)
        };
        let (mut masked, mut end) = (String::new(), 0);
        let mut can_start = [false; 256];
        for first in self.values.iter().filter_map(|it| it.as_bytes().first()) {
            let escapes: &[u8] = if first.is_ascii_alphanumeric() { &[] } else { b"% \\&" };
            escapes.iter().chain([first]).for_each(|it| can_start[usize::from(*it)] = true);
        }
        for at in (0..bytes.len()).filter(|at| can_start[usize::from(bytes[*at])]) {
            let found = self.values.iter().filter_map(|secret| {
                let length = length_at(secret, &bytes[at..])?;
                let is_in_word = is_word(at.checked_sub(1)) || is_word(Some(at + length));
                (secret.len() >= SECRET_DISTINCT_BYTES || !is_in_word).then_some(length)
            });
            if let Some(length) = found.max() {
                if at >= end {
                    masked.extend([&text[end..at], MASK]);
                }
                end = end.max(at + length);
            }
        }
        masked + &text[end..]
    }

    pub(crate) fn value(&self, value: Value) -> Value {
        let is_secret =
            |text: String| text.len() >= SECRET_DISTINCT_BYTES && self.values.contains(&text);
        match value {
            _ if self.is_empty() => value,
            Value::String(text) => self.text(&text).into(),
            Value::Number(number) if is_secret(number.to_string()) => MASK.into(),
            Value::Array(items) => items.into_iter().map(|it| self.value(it)).collect(),
            Value::Object(entries) => {
                entries.into_iter().map(|(name, it)| (self.text(&name), self.value(it))).collect()
            }
            other => other,
        }
    }
}
