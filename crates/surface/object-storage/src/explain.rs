//! Turns the errors of `object_store` into cause and remedy.
//!
//! They are not passed on: S3 echoes the canonical request, with its session token, in the body of a 403. The crate
//! does not export the type that has the status and the body, so both are taken from the message.

use std::error::Error;
use std::io::{self, ErrorKind};

use skep_broker_api::RemoteError;
use skep_http::tls::Tls;

use crate::config::{Purpose, StoreConfig};
use crate::location::{Provider, StoreUrl};
use crate::{limits, transport};

/// Explains the errors of one store.
pub(crate) struct Explainer {
    purpose: Purpose,
    url: StoreUrl,
    tls: Tls,
    secrets: Vec<String>,
}

impl Explainer {
    pub(crate) fn new(config: &StoreConfig) -> Self {
        let secrets = config.variables.secrets().map(str::to_owned).collect();
        Self {
            purpose: config.purpose,
            url: config.url.clone(),
            tls: transport::tls(config),
            secrets,
        }
    }

    fn credentials(&self) -> &'static str {
        match self.url.provider {
            Provider::S3 => "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
            Provider::Gcs => "GOOGLE_APPLICATION_CREDENTIALS",
            Provider::Azure => {
                "AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_CONNECTION_STRING"
            }
        }
    }

    /// A client cannot be built.
    pub(crate) fn of_settings(&self, error: &object_store::Error) -> String {
        let text = error.source().map_or_else(|| error.to_string(), ToString::to_string);
        // A parser quotes its input, in an escaped form that masking would miss.
        let cause = self.masked(text.split('"').next().unwrap_or_default());
        format!("cannot configure {}: {cause}; check {}", self.url, self.credentials())
    }

    /// A request failed. The kind is `NotFound` only for a missing object.
    pub(crate) fn of_request(&self, error: &object_store::Error) -> io::Error {
        let text = error.to_string();
        let (kind, message) = match text.split_once("status code: ") {
            Some((_, response)) => self.of_response(response),
            None if matches!(error, object_store::Error::NotFound { .. }) => {
                (ErrorKind::NotFound, "the object does not exist".to_owned())
            }
            None => (ErrorKind::Other, self.of_transport(error, &text)),
        };
        self.error(kind, &message)
    }

    pub(crate) fn error(&self, kind: ErrorKind, message: &str) -> io::Error {
        io::Error::new(kind, RemoteError(format!("{}: {}", self.url, self.purpose.reword(message))))
    }

    /// `response` is `403 Forbidden: BODY`.
    fn of_response(&self, response: &str) -> (ErrorKind, String) {
        let (status, body) = response.split_once(':').unwrap_or((response, ""));
        let element = |name: &str| {
            Some(body.split_once(&format!("<{name}>"))?.1.split(['<', '\n']).next()?.trim())
        };
        let code = element("Code").unwrap_or_default();
        let detail = match element("Message") {
            Some(message) => format!("{code}: {message}"),
            None if body.contains('<') => code.to_owned(),
            None => body.to_owned(),
        };
        let detail = self.masked(detail.trim().trim_end_matches('.'));
        let denied =
            format!("; check the credentials ({}) and their permissions", self.credentials());
        let other = |remedy| (ErrorKind::Other, remedy);
        let (kind, remedy) = match (status.get(..3).unwrap_or_default(), code) {
            (_, "NoSuchBucket" | "ContainerNotFound") => {
                other("; create the bucket, or correct its name")
            }
            (_, "RequestTimeTooSkewed") => other("; correct this machine's clock"),
            (_, "AuthorizationHeaderMalformed") => other("; check --backup-region"),
            ("401" | "403", _) | (_, "ExpiredToken" | "InvalidToken") => {
                (ErrorKind::PermissionDenied, denied.as_str())
            }
            ("404", _) => (ErrorKind::NotFound, ""),
            ("301" | "302" | "307" | "308", _) => {
                other("; check --backup-region and --backup-endpoint")
            }
            _ => other(""),
        };
        let separator = if detail.is_empty() { "" } else { ", " };
        (kind, format!("HTTP {status}{separator}{detail}{remedy}"))
    }

    fn of_transport(&self, error: &object_store::Error, text: &str) -> String {
        let url = text
            .split_whitespace()
            .find_map(|word| url::Url::parse(word).ok().filter(url::Url::has_host));
        let host = url
            .as_ref()
            .map_or("the server", |url| &url[url::Position::BeforeHost..url::Position::AfterPort]);
        if let Some(problem) = self.tls.explain(error, host) {
            return format!("{problem}; check --backup-endpoint and --backup-ca-file");
        }
        let root = std::iter::successors(Some(error as &dyn Error), |it| (*it).source()).last();
        let cause = self.masked(&root.map(ToString::to_string).unwrap_or_default());
        if host.starts_with("169.254.") || host == "metadata.google.internal" {
            let variables = self.credentials();
            format!(
                "no credentials are set, and the metadata service {host} gave none ({cause}); set {variables}"
            )
        } else if text.contains("redirect without LOCATION") {
            "the bucket is in another region; set --backup-region".to_owned()
        } else if text.contains("HTTP error") {
            format!(
                "no response from {host}: {cause}; check the endpoint, the network and any proxy"
            )
        } else {
            cause
        }
    }

    /// One bounded line without secrets.
    fn masked(&self, text: &str) -> String {
        let text =
            self.secrets.iter().fold(text.to_owned(), |text, secret| text.replace(secret, "***"));
        let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        match line.char_indices().nth(limits::DETAIL_CHARS_MAX) {
            Some((end, _)) => format!("{}...", &line[..end]),
            None => line,
        }
    }
}
