//! Bedrock's regional endpoint, and Signature Version 4.

use object_store::aws::{AwsAuthorizer, AwsCredential};
use skep_http::Request;

/// An access key, for one region.
pub(super) struct Signer {
    credential: AwsCredential,
    region: String,
}

/// Whether a region or the id of a key is safe in a host name and in a header.
pub(super) fn is_name(text: &str) -> bool {
    text.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it))
}

pub(super) fn default_url(region: &str) -> String {
    let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
    format!("https://bedrock-runtime.{region}.{domain}")
}

impl Signer {
    /// The region and the key's id have to be [names](is_name).
    pub(super) fn new(region: String, key_id: String, secret_key: String) -> Self {
        Self { credential: AwsCredential { key_id, secret_key, token: None }, region }
    }

    /// Signs the URL and the body.
    pub(super) fn sign(&self, request: &mut Request) -> Result<(), String> {
        let failed = |_: &dyn std::error::Error| {
            "the request cannot be signed; check the endpoint".to_owned()
        };
        let builder =
            http::Request::builder().method(&request.method).uri(request.endpoint.url().as_str());
        let mut signed = builder.body(request.body.clone().into()).map_err(|it| failed(&it))?;
        let authorizer = AwsAuthorizer::new(&self.credential, "bedrock", &self.region);
        authorizer.try_authorize(&mut signed, None).map_err(|it| failed(&it))?;
        request.headers.extend(signed.into_parts().0.headers);
        Ok(())
    }
}
