//! Amazon S3 and compatible servers.

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as Key};

use super::{base, endpoint};
use crate::config::StoreConfig;

pub(super) fn builder(config: &StoreConfig) -> Result<AmazonS3Builder, String> {
    let (bucket, variables) = (&config.url.bucket, &config.variables);
    let mut builder = AmazonS3Builder::new();
    for (key, value) in variables.options("AWS_") {
        builder = builder.with_config(key, value);
    }
    if let Some(region) =
        config.region.as_deref().or(variables.first(&["AWS_REGION", "AWS_DEFAULT_REGION"]))
    {
        // It becomes a part of the host name and of a header.
        if region.is_empty()
            || !region.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        {
            return Err(format!("'{region}' is not a region such as eu-central-1"));
        }
        builder = builder.with_region(region);
    }
    let names = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"];
    let mut server =
        config.endpoint.as_deref().or(variables.first(&names)).map(endpoint).transpose()?;
    // This variable of `object_store` expects the bucket in the endpoint already.
    if config.path_style.is_some() || variables.get("AWS_VIRTUAL_HOSTED_STYLE_REQUEST").is_none() {
        // A wildcard certificate does not cover a bucket name with dots.
        let is_label =
            bucket.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
        let path_style = config.path_style.unwrap_or(server.is_some() || !is_label);
        if let Some(url) = server.as_mut().filter(|_| !path_style) {
            let host = url.domain().map(|host| format!("{bucket}.{host}"));
            host.and_then(|host| url.set_host(Some(&host)).ok()).ok_or(
                "virtual-hosted style needs an endpoint with a host name; remove --backup-path-style=false",
            )?;
        }
        builder = builder.with_virtual_hosted_style_request(!path_style);
    }
    if let Some(url) = &server {
        builder = builder.with_config(Key::S3Endpoint, base(url));
    }
    Ok(builder.with_bucket_name(bucket))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_style_is_the_default_with_an_endpoint_or_dots() {
        for (url, endpoint, path_style, expected) in [
            ("s3://b", None, None, (None, "true")),
            ("s3://b.c", None, None, (None, "false")),
            ("s3://b", None, Some(true), (None, "false")),
            ("s3://b", Some("http://h.test:9/"), None, (Some("http://h.test:9"), "false")),
            ("s3://b", Some("https://h.test"), Some(false), (Some("https://b.h.test"), "true")),
        ] {
            let variables = [("AWS_ENDPOINT_URL", endpoint.unwrap_or_default())];
            let builder =
                builder(&StoreConfig { path_style, ..StoreConfig::of(url, &variables) }).unwrap();
            let [endpoint, is_virtual] = [Key::S3Endpoint, Key::VirtualHostedStyleRequest]
                .map(|key| builder.get_config_value(&key));
            assert_eq!((endpoint.as_deref(), is_virtual.unwrap().as_str()), expected);
        }
    }
}
