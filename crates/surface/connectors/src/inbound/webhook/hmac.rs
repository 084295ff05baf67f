//! HMAC signatures of webhooks.

use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use data_encoding::HEXLOWER_PERMISSIVE;
use ring::hmac;
use skep_env::{Clock, SystemClock};
use subtle::ConstantTimeEq;

use super::Delivery;
use super::rejection::Rejection;
use crate::data::{feel, media};
use crate::inbound::listener::properties::Properties;

// These signature headers select the scheme of their sender.
const STRIPE: &str = "stripe-signature";
const SLACK: &str = "x-slack-signature";

/// What a signature covers.
#[derive(Clone, Copy)]
enum Scopes {
    Body,
    UrlAndParameters,
    UrlAndBody,
    /// The parameters of a GET, and the body otherwise.
    All,
}

pub(super) struct Hmac {
    key: hmac::Key,
    header: String,
    scopes: Scopes,
    /// The header with the signed time.
    timestamp: Option<String>,
    tolerance: Duration,
}

impl Hmac {
    pub(super) fn read(properties: &mut Properties<'_>) -> Result<Option<Self>, String> {
        if properties.choice("inbound.shouldValidateHmac", &["disabled", "enabled"])? == "disabled"
        {
            return Ok(None);
        }
        let algorithm =
            match properties.choice("inbound.hmacAlgorithm", &["sha_256", "sha_1", "sha_512"])? {
                "sha_1" => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
                "sha_512" => hmac::HMAC_SHA512,
                _ => hmac::HMAC_SHA256,
            };
        let mut names: Vec<_> =
            properties.list("inbound.hmacScopes")?.iter().map(|it| it.to_uppercase()).collect();
        names.sort();
        let header = properties.required("inbound.hmacHeader")?.to_ascii_lowercase();
        let has_timestamp = names.extract_if(.., |it| it == "TIMESTAMP").count() > 0;
        let timestamp = match header.as_str() {
            STRIPE => Some(STRIPE.to_owned()),
            SLACK => Some("x-slack-request-timestamp".to_owned()),
            _ if has_timestamp => match properties.required("inbound.hmacTimestampHeader")? {
                name if name.eq_ignore_ascii_case(&header) => {
                    return Err(
                        "inbound.hmacTimestampHeader has to differ from inbound.hmacHeader"
                            .to_owned(),
                    );
                }
                name => Some(name),
            },
            _ => None,
        };
        let tolerance =
            if timestamp.is_some() { properties.text("inbound.hmacTolerance")? } else { None };
        let tolerance =
            feel::duration("inbound.hmacTolerance", tolerance.as_deref().unwrap_or("PT5M"))?;
        if tolerance.as_secs() == 0 {
            return Err("inbound.hmacTolerance has to be at least PT1S".to_owned());
        }
        let scopes = match names.join(" ").as_str() {
            "" | "BODY" => Scopes::Body,
            "PARAMETERS URL" => Scopes::UrlAndParameters,
            "BODY URL" => Scopes::UrlAndBody,
            "BODY PARAMETERS URL" => Scopes::All,
            _ => {
                return Err(
                    "inbound.hmacScopes has to be BODY, or URL with PARAMETERS or BODY".to_owned()
                );
            }
        };
        let key = hmac::Key::new(algorithm, properties.required("inbound.hmacSecret")?.as_bytes());
        Ok(Some(Self { key, header, tolerance, scopes, timestamp }))
    }

    pub(super) fn verify(&self, delivery: &Delivery, url: &str) -> Result<(), Rejection> {
        let wrong = || Rejection::unauthorized("The signature is missing or wrong");
        let signature = delivery.header(&self.header).ok_or_else(wrong)?;
        let mut signed = hmac::Context::with_key(&self.key);
        if let Some(header) = &self.timestamp {
            let time = match self.header.as_str() {
                STRIPE => elements(signature, "t=").next(),
                _ => delivery.header(header),
            };
            let time = time.unwrap_or_default();
            if !time.parse::<i64>().is_ok_and(|it| {
                it.abs_diff(SystemClock.now_ms() / 1000) <= self.tolerance.as_secs()
            }) {
                return Err(Rejection::unauthorized(
                    "The timestamp is missing or outside the tolerance",
                ));
            }
            let prefix = match self.header.as_str() {
                STRIPE => format!("{time}."),
                SLACK => format!("v0:{time}:"),
                _ => format!("{time}:"),
            };
            signed.update(prefix.as_bytes());
        }
        match (self.scopes, delivery.head.method == "GET") {
            (Scopes::Body, _) => signed.update(&delivery.body),
            (Scopes::UrlAndParameters, _) | (Scopes::All, true) => {
                signed.update(with_parameters(url, delivery).as_bytes())
            }
            (Scopes::UrlAndBody | Scopes::All, _) => {
                signed.update(with_fields(url, delivery).ok_or_else(wrong)?.as_bytes())
            }
        }
        let expected = signed.sign();
        // GitHub writes `sha256=` in front, and Twilio uses base64.
        let bare = ["sha1=", "sha256=", "sha512="]
            .iter()
            .find_map(|it| signature.strip_prefix(it))
            .unwrap_or(signature);
        let is_expected = |text: &str| {
            let given = HEXLOWER_PERMISSIVE
                .decode(text.as_bytes())
                .or_else(|_| BASE64_STANDARD.decode(text))
                .unwrap_or_default();
            bool::from(given.ct_eq(expected.as_ref()))
        };
        let is_valid = match self.header.as_str() {
            // While a secret is rotated, Stripe signs with both.
            STRIPE => elements(signature, "v1=").any(is_expected),
            SLACK => signature.strip_prefix("v0=").is_some_and(is_expected),
            _ => is_expected(bare),
        };
        is_valid.then_some(()).ok_or_else(wrong)
    }
}

/// The values with this prefix in a header such as `t=1,v1=ab,v1=cd`.
fn elements<'a>(header: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    header.split(',').filter_map(move |it| it.trim().strip_prefix(prefix))
}

fn with_parameters(url: &str, delivery: &Delivery) -> String {
    let pairs = delivery.parameters().into_iter().map(|(name, value)| (name, media::plain(&value)));
    match url::form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish() {
        query if query.is_empty() => url.to_owned(),
        query => format!("{url}?{query}"),
    }
}

/// The URL, and then each field's name and value, sorted by name. `None` for a body that this would not cover.
fn with_fields(url: &str, delivery: &Delivery) -> Option<String> {
    let content = delivery
        .content()
        .ok()
        .filter(|_| media::essence(&delivery.head.headers) != media::MULTIPART)?;
    let Some(fields) = content.as_object() else { return Some(format!("{url}{content}")) };
    let mut fields: Vec<_> = fields.iter().collect();
    fields.sort_by_key(|(name, _)| *name);
    fields
        .into_iter()
        .try_fold(url.to_owned(), |text, (name, value)| Some(text + name + value.as_str()?))
}
