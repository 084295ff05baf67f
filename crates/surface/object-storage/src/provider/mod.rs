//! Builds a provider's client from the settings.

mod azure;
mod gcs;
mod s3;

use std::sync::Arc;

use object_store::{BackoffConfig, ObjectStore, RetryConfig};
use url::Url;

use crate::config::StoreConfig;
use crate::explain::Explainer;
use crate::limits;
use crate::location::Provider;
use crate::transport::Transport;

/// What a client is used for, which decides its timeout and retries.
#[derive(Clone, Copy)]
pub(crate) enum Traffic {
    /// Listings and small files. They fail quickly, because the coordinator waits for them.
    Metadata,
    /// The files of partitions. They outlast a short outage.
    Transfer,
}

pub(crate) fn client(
    config: &StoreConfig,
    traffic: Traffic,
) -> Result<Arc<dyn ObjectStore>, String> {
    let (timeout, retry_timeout) = match traffic {
        Traffic::Metadata => (config.timeout, limits::METADATA_RETRY_TIME),
        Traffic::Transfer => (
            config.timeout.saturating_mul(limits::TRANSFER_TIMEOUT_FACTOR),
            limits::TRANSFER_RETRY_TIME,
        ),
    };
    let backoff = BackoffConfig { max_backoff: limits::BACKOFF_MAX, ..BackoffConfig::default() };
    let retry = RetryConfig { backoff, max_retries: limits::RETRIES_MAX, retry_timeout };
    let transport = Transport::new(config, timeout)?;
    let built: object_store::Result<Arc<dyn ObjectStore>> = match config.url.provider {
        Provider::S3 => {
            let builder = s3::builder(config)?.with_retry(retry).with_http_connector(transport);
            builder.build().map(|it| Arc::new(it) as _)
        }
        Provider::Gcs => {
            let builder = gcs::builder(config)?.with_retry(retry).with_http_connector(transport);
            builder.build().map(|it| Arc::new(it) as _)
        }
        Provider::Azure => {
            let builder = azure::builder(config)?.with_retry(retry).with_http_connector(transport);
            builder.build().map(|it| Arc::new(it) as _)
        }
    };
    built.map_err(|error| Explainer::new(config).of_settings(&error))
}

/// Validates an endpoint. The error does not quote it, as it may contain credentials.
fn endpoint(text: &str) -> Result<Url, String> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    let url =
        url.ok_or("the endpoint of the backup store is not a URL such as https://HOST:PORT")?;
    if !url.username().is_empty() || url.password().is_some() || url.query().is_some() {
        let error = "the endpoint of the backup store has credentials or a query; set the provider's \
                     environment variables instead";
        return Err(error.to_owned());
    }
    Ok(url)
}

/// An endpoint as `object_store` wants it: it appends `/BUCKET`.
fn base(url: &Url) -> &str {
    url.as_str().trim_end_matches('/')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_settings_are_explained_without_their_secrets() {
        let account = ("AZURE_STORAGE_ACCOUNT", "a");
        for (url, variables, cause) in [
            ("s3://b", &[("AWS_SECRET_ACCESS_KEY", "hush")][..], "AWS_ACCESS_KEY_ID"),
            ("s3://b", &[("AWS_ENDPOINT_URL", "hush:9000")], "not a URL"),
            ("s3://b", &[("AWS_ENDPOINT_URL", "https://a:hush@h")], "has credentials"),
            ("s3://b", &[("AWS_REGION", "eu west")], "not a region"),
            ("s3://b", &[("AWS_CA_BUNDLE", "/missing.pem")], "/missing.pem"),
            ("gs://b", &[("GOOGLE_APPLICATION_CREDENTIALS", "/missing.json")], "/missing.json"),
            ("gs://b", &[("GOOGLE_SERVICE_ACCOUNT_KEY", r#""hush\nhush""#)], "service account"),
            ("az://c", &[], "AZURE_STORAGE_ACCOUNT"),
            ("az://c", &[account, ("AZURE_STORAGE_KEY", "hush!")], "Access Key"),
            ("az://c", &[("AZURE_STORAGE_CONNECTION_STRING", "hush")], "connection string"),
        ] {
            let config = StoreConfig::of(url, variables);
            let error = config.check().unwrap_err();
            assert!(error.contains(cause), "{variables:?}: {error}");
            assert!(!format!("{error}{config:?}").contains("hush"), "{error}");
        }
    }
}
