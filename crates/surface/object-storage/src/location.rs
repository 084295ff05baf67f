//! The URL of a store.

use std::fmt;
use std::str::FromStr;

use object_store::path::Path;

/// An object storage API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provider {
    /// Amazon S3 and compatible servers.
    S3,
    /// Google Cloud Storage.
    Gcs,
    /// Azure Blob Storage.
    Azure,
}

impl Provider {
    /// The scheme of its URLs.
    #[must_use]
    pub fn scheme(self) -> &'static str {
        match self {
            Self::S3 => "s3",
            Self::Gcs => "gs",
            Self::Azure => "az",
        }
    }
}

/// `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or `az://CONTAINER/PREFIX`. The prefix is optional and not
/// percent-decoded, as in the providers' command-line tools.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreUrl {
    /// The API.
    pub provider: Provider,
    pub(crate) bucket: String,
    pub(crate) prefix: Path,
}

impl FromStr for StoreUrl {
    type Err = String;

    /// An error does not quote the text, which may contain credentials.
    fn from_str(text: &str) -> Result<Self, String> {
        let (scheme, rest) = text.trim().split_once("://").unwrap_or_default();
        let provider = [Provider::S3, Provider::Gcs, Provider::Azure]
            .into_iter()
            .find(|it| it.scheme().eq_ignore_ascii_case(scheme))
            .ok_or(
                "expected s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or az://CONTAINER/PREFIX; a folder is \
                 --backup-dir, and a server's address --backup-endpoint",
            )?;
        if rest.contains(['@', '?', '#']) {
            let error = "a backup URL has no credentials or query; set the provider's environment variables";
            return Err(error.to_owned());
        }
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
        if !bucket.starts_with(|c: char| c.is_ascii_alphanumeric())
            || !bucket.chars().all(is_allowed)
        {
            let error = "a bucket name has only letters, digits, '-', '.' and '_'; a server's address is \
                         --backup-endpoint";
            return Err(error.to_owned());
        }
        let prefix = Path::parse(prefix)
            .map_err(|_| "the prefix has an empty segment, '.', '..' or a control character")?;
        Ok(Self { provider, bucket: bucket.to_owned(), prefix })
    }
}

impl fmt::Display for StoreUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.prefix.is_root() { "" } else { "/" };
        write!(f, "{}://{}{separator}{}", self.provider.scheme(), self.bucket, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_has_one_canonical_form() {
        for (text, canonical) in [
            ("s3://b", "s3://b"),
            ("S3://b/", "s3://b"),
            ("gs://my.bucket/a/b/", "gs://my.bucket/a/b"),
            ("az://c/zürich prod", "az://c/zürich prod"),
        ] {
            assert_eq!(text.parse::<StoreUrl>().unwrap().to_string(), canonical);
        }
    }

    #[test]
    fn an_invalid_url_is_rejected_without_being_quoted() {
        for text in [
            "/hush",
            "https://hush/b",
            "s3://",
            "s3://../hush",
            "s3://k:hush@b",
            "az://c?sig=hush",
            "s3://hush:9000/b",
            "s3://b/hush//a",
            "s3://b/../hush",
        ] {
            assert!(!text.parse::<StoreUrl>().unwrap_err().contains("hush"), "{text}");
        }
    }
}
