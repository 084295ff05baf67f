//! Removes secrets from errors and logs, where endpoints echo their requests. A result is never masked: that of a model or
//! an MCP server is rejected if it has a credential.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use crate::failure::Failure;
use crate::limits::SECRET_DISTINCT_BYTES;

const MASK: &str = "***";

/// Inputs that are no credentials, although a secret may provide them.
const IDENTIFIERS: [&str; 5] = ["clientId", "organizationId", "projectId", "region", "model"];

/// The secrets of one job or webhook request.
#[derive(Clone, Default)]
pub(crate) struct Mask {
    /// Also in base64, and in lower case, as a host name or header name has them.
    values: BTreeSet<String>,
    /// Those of them that a result may have.
    identifiers: BTreeSet<String>,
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

impl Mask {
    pub(crate) fn add(&mut self, secret: &str) {
        let secret = secret.trim();
        if secret.len() >= SECRET_DISTINCT_BYTES {
            self.values.extend([secret.to_lowercase(), BASE64_STANDARD.encode(secret)]);
        }
        self.values.extend(Some(secret.to_owned()).filter(|it| !it.is_empty()));
    }

    /// Notes which secrets in a job's input are only names.
    pub(crate) fn note_identifiers(&mut self, input: &Value) {
        let Some(members) = input.as_object().filter(|_| !self.is_empty()) else { return };
        let text = |name: &str| input[name].as_str().map(str::trim);
        // Without a secret password, the user name is an API key.
        let password = text("password").filter(|it| self.values.contains(*it));
        let username = text("username").filter(|name| password.is_some_and(|it| it != *name));
        let mut names = Self::default();
        IDENTIFIERS.into_iter().filter_map(text).chain(username).for_each(|it| names.add(it));
        self.identifiers.extend(names.values);
        members.values().for_each(|it| self.note_identifiers(it));
    }

    pub(crate) fn has_credential(&self, value: &Value) -> bool {
        let credentials = Self { values: &self.values - &self.identifiers, ..Self::default() };
        !credentials.is_empty() && credentials.value(value.clone()) != *value
    }

    /// Fails if a value that would be stored has a credential. `subject` names it.
    pub(crate) fn reject_credential(&self, subject: &str, value: &Value) -> Result<(), Failure> {
        if !self.has_credential(value) {
            return Ok(());
        }
        let message = format!(
            "{subject} contains a secret of this task, so it is not stored; pass secrets only as credentials, and \
             write other values into the model"
        );
        Err(Failure::permanent("SECRET_IN_RESULT", message))
    }

    /// Encodes a text as base64, which is masked too if the text contains a secret.
    pub(crate) fn base64(&mut self, text: &str) -> String {
        let encoded = BASE64_STANDARD.encode(text);
        if self.text(text) != text {
            self.values.insert(encoded.clone());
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
