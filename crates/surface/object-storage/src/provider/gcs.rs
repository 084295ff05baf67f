//! Google Cloud Storage, through its XML API.

use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey as Key};

use super::{base, endpoint};
use crate::config::StoreConfig;

pub(super) fn builder(config: &StoreConfig) -> Result<GoogleCloudStorageBuilder, String> {
    let mut builder = GoogleCloudStorageBuilder::new();
    for (key, value) in config.variables.options("GOOGLE_") {
        builder = builder.with_config(key, value);
    }
    if let Some(server) = config.endpoint.as_deref().or(config.variables.get("GOOGLE_BASE_URL")) {
        builder = builder.with_config(Key::BaseUrl, base(&endpoint(server)?));
    }
    if config.variables.get("GOOGLE_SKIP_SIGNATURE") == Some("true") {
        // Some requests fetch a token even so, which would search for default credentials.
        builder = builder.with_config(Key::BearerToken, "");
    }
    Ok(builder.with_bucket_name(&config.url.bucket))
}
