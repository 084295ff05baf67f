//! The settings of a store.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use crate::location::StoreUrl;
use crate::provider::{self, Traffic};

/// What a store holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Its flags begin with `--backup-`.
    Backups,
    /// Its flags begin with `--documents-`.
    Documents,
}

impl Purpose {
    /// An error of this crate, with the names of this store's settings.
    #[must_use]
    pub fn reword(self, message: &str) -> String {
        match self {
            Self::Backups => message.to_owned(),
            Self::Documents => {
                message.replace("--backup-", "--documents-").replace(" backup ", " document ")
            }
        }
    }
}

/// Where a store is and how it is reached. A setting overrides the provider's variable for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreConfig {
    /// What it holds.
    pub purpose: Purpose,
    /// The bucket and prefix.
    pub url: StoreUrl,
    /// The server, if it is not the provider's.
    pub endpoint: Option<String>,
    /// The S3 region.
    pub region: Option<String>,
    /// Whether an S3 bucket is in the path instead of the host name; by default with an endpoint.
    pub path_style: Option<bool>,
    /// CA certificates besides the system's.
    pub ca_file: Option<PathBuf>,
    /// Timeout of a listing or metadata request.
    pub timeout: Duration,
    /// Credentials, proxies and further options.
    pub variables: Variables,
}

impl StoreConfig {
    /// Checks the settings and the files that they name. Sends no request.
    ///
    /// # Errors
    /// With cause and remedy.
    pub fn check(&self) -> Result<(), String> {
        provider::client(self, Traffic::Metadata).map(drop).map_err(|it| self.purpose.reword(&it))
    }
}

/// The providers' environment variables and those for proxies. `Debug` shows only their names.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Variables(BTreeMap<String, String>);

impl Variables {
    /// Selects them from an environment.
    #[must_use]
    pub fn of(environment: &BTreeMap<String, String>) -> Self {
        let mut variables = Self::default();
        for (name, value) in environment {
            let prefixes = ["AWS_", "GOOGLE_", "AZURE_", "IDENTITY_ENDPOINT"];
            if prefixes.iter().any(|prefix| name.starts_with(prefix))
                || name.to_ascii_uppercase().ends_with("_PROXY")
            {
                variables.set(name, value);
            }
        }
        variables
    }

    /// Sets a variable; an empty value unsets it.
    pub fn set(&mut self, name: &str, value: &str) {
        // A value from a Kubernetes secret often ends with a newline.
        match value.trim() {
            "" => self.0.remove(name),
            value => self.0.insert(name.to_owned(), value.to_owned()),
        };
    }

    /// The value of a variable.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// The value of the first of these variables that is set.
    pub(crate) fn first(&self, names: &[&str]) -> Option<&str> {
        names.iter().find_map(|name| self.get(name))
    }

    /// Those with this prefix that `object_store` knows, by its configuration keys.
    pub(crate) fn options<K: std::str::FromStr>(&self, prefix: &str) -> Vec<(K, &str)> {
        let own = self.0.iter().filter(|(name, _)| name.starts_with(prefix));
        own.filter_map(|(name, value)| {
            Some((name.to_ascii_lowercase().parse().ok()?, value.as_str()))
        })
        .collect()
    }

    /// The values that must not be printed.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = &str> {
        let is_secret = |name: &str| {
            ["SECRET", "KEY", "TOKEN", "CONNECTION_STRING"].iter().any(|word| name.contains(word))
                && !name.ends_with("_FILE")
                && !name.ends_with("_ENABLED")
        };
        self.0.iter().filter(move |(name, _)| is_secret(name)).map(|(_, value)| value.as_str())
    }
}

impl fmt::Debug for Variables {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

#[cfg(test)]
impl StoreConfig {
    pub(crate) fn of(url: &str, variables: &[(&str, &str)]) -> Self {
        let environment =
            variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Self {
            purpose: Purpose::Backups,
            url: url.parse().unwrap(),
            endpoint: None,
            region: None,
            path_style: None,
            ca_file: None,
            timeout: Duration::from_secs(60),
            variables: Variables::of(&environment.collect()),
        }
    }
}
