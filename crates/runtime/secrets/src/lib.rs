//! Secret stores: environment variables and files, by tenant (ADR 53).
//!
//! The cluster's store has the values of `camunda.secrets.NAME`, and that of the connectors those of `{{secrets.NAME}}`.
//! Files are read at each use, so they can be rotated.
//!
//! This crate never writes a secret, never puts a value into an error or a `Debug` output, and never gives one tenant the
//! secret of another.
#![forbid(unsafe_code)]

pub mod limits;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use crate::limits::SECRET_BYTES_MAX;

const DEFAULT_TENANT: &str = "<default>";

/// The default prefix of the cluster's variables. No earlier release has read it, so an upgrade exposes nothing.
pub const CLUSTER_PREFIX: &str = "SKEP_SECRET_";

const CONNECTORS_PREFIX: &str = "SECRET_";

/// The secrets of all tenants in one store. `Debug` shows only their names. The default is an empty cluster store.
#[derive(Clone, PartialEq, Eq)]
pub struct Secrets {
    prefix: String,
    /// By tenant and name.
    variables: BTreeMap<(String, String), String>,
    folder: Option<PathBuf>,
    is_of_connectors: bool,
}

impl Default for Secrets {
    fn default() -> Self {
        Self::of_cluster(CLUSTER_PREFIX, &BTreeMap::new())
    }
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.variables.keys()).entries(&self.folder).finish()
    }
}

impl Secrets {
    /// The cluster's store. After the prefix, a variable has `NAME` for the default tenant, and `TENANT__NAME` for
    /// another. With one underscore, a tenant could name the secrets of another.
    #[must_use]
    pub fn of_cluster(prefix: &str, environment: &BTreeMap<String, String>) -> Self {
        let secret = |(variable, value): (&String, &String)| {
            let name = variable.strip_prefix(prefix)?;
            let (tenant, name) = name.rsplit_once("__").unwrap_or((DEFAULT_TENANT, name));
            Some(((tenant.to_owned(), name.to_owned()), value.clone()))
        };
        let variables = environment.iter().filter_map(secret).collect();
        Self { prefix: prefix.to_owned(), variables, folder: None, is_of_connectors: false }
    }

    /// The connectors' store, whose variables begin with `SECRET_`.
    #[must_use]
    pub fn of_connectors(environment: &BTreeMap<String, String>) -> Self {
        Self { is_of_connectors: true, ..Self::of_cluster(CONNECTORS_PREFIX, environment) }
    }

    /// Adds the files `NAME` and `TENANT/NAME` of a folder.
    #[must_use]
    pub fn with_folder(self, folder: Option<PathBuf>) -> Self {
        Self { folder, ..self }
    }

    /// Whether a lookup may block on the file system.
    #[must_use]
    pub fn has_folder(&self) -> bool {
        self.folder.is_some()
    }

    /// The value of a secret. A variable takes precedence over a file.
    ///
    /// # Errors
    /// Its file cannot be read, is too large, or is not text.
    pub fn get(&self, tenant: &str, name: &str) -> Result<Option<String>, String> {
        let variable = self.variables.get(&(tenant.to_owned(), name.to_owned()));
        let value = variable.map_or_else(|| self.read(tenant, name), |it| Ok(Some(it.clone())))?;
        // Editors and `echo` add a line break. An empty secret would make a signature worthless.
        Ok(value.map(|it| it.trim_end_matches(['\r', '\n']).to_owned()).filter(|it| !it.is_empty()))
    }

    /// The names of a tenant's secrets.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn names(&self, tenant: &str) -> Result<BTreeSet<String>, String> {
        let own =
            self.variables.iter().filter(|((id, _), value)| id == tenant && !value.is_empty());
        let mut names: BTreeSet<String> = own.map(|((_, name), _)| name.clone()).collect();
        let unreadable = |error| format!("cannot list the secrets: {error}");
        let entries = match self.folder_of(tenant).map(std::fs::read_dir) {
            Some(Ok(entries)) => entries,
            Some(Err(error)) if !is_absent(&error) => return Err(unreadable(error)),
            _ => return Ok(names),
        };
        for entry in entries {
            let entry = entry.map_err(unreadable)?;
            // Kubernetes mounts each secret as a link.
            let is_secret = entry.path().metadata().is_ok_and(|it| it.is_file() && it.len() > 0);
            let name = entry.file_name().into_string().ok();
            names.extend(name.filter(|name| is_secret && is_file_name(name)));
        }
        Ok(names)
    }

    /// Says that a secret is missing, and where to put it. `reader` is the process that needs it.
    #[must_use]
    pub fn missing(&self, tenant: &str, name: &str, reader: &str) -> String {
        let [variable, file] = ["__", "/"].map(|separator| match tenant {
            DEFAULT_TENANT => name.to_owned(),
            tenant => format!("{tenant}{separator}{name}"),
        });
        let prefix = &self.prefix;
        let flag = if self.is_of_connectors { "--connectors-secrets-dir" } else { "--secrets-dir" };
        let note = if self.is_of_connectors || prefix == CONNECTORS_PREFIX {
            ""
        } else {
            " (the connectors' SECRET_ variables are another store)"
        };
        if variable.rsplit_once("__").is_some_and(|(_, last)| last != name) {
            return format!(
                "the secret '{name}' is not available, and in {prefix}{variable} the last two underscores end a \
                 tenant id; rename the secret, or add the file {file} to {flag}"
            );
        }
        format!(
            "the secret '{name}' is not available; set {prefix}{variable} for {reader}, or add the file {file} to \
             {flag}{note}"
        )
    }

    fn folder_of(&self, tenant: &str) -> Option<PathBuf> {
        let folder = self.folder.as_ref()?;
        match tenant {
            DEFAULT_TENANT => Some(folder.clone()),
            _ => is_file_name(tenant).then(|| folder.join(tenant)),
        }
    }

    fn read(&self, tenant: &str, name: &str) -> Result<Option<String>, String> {
        let Some(folder) = self.folder_of(tenant).filter(|_| is_file_name(name)) else {
            return Ok(None);
        };
        // The connectors' files were released without a limit.
        let bytes_max = if self.is_of_connectors { u64::MAX } else { SECRET_BYTES_MAX };
        match read_bounded(&folder.join(name), bytes_max) {
            Ok(bytes) if bytes.len() as u64 > bytes_max => {
                Err(format!("the secret '{name}' is larger than {SECRET_BYTES_MAX} bytes"))
            }
            Ok(bytes) => skep_text::plain(&bytes)
                .map(|it| Some(it.into_owned()))
                .map_err(|_| format!("the secret '{name}' is not text; save it as UTF-8")),
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) => Err(format!("cannot read the secret '{name}': {error}")),
        }
    }
}

/// `..` and Kubernetes' `..data` are valid tenant ids.
fn is_file_name(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('.') && !name.contains(['/', '\\', '\0'])
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::IsADirectory)
}

fn read_bounded(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_lists_and_reads_only_its_own_secrets() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("red")).unwrap();
        let large = "x".repeat(usize::try_from(SECRET_BYTES_MAX).unwrap() + 1);
        for (name, value) in
            [("A", "a\n"), (".hidden", "h"), ("EMPTY", ""), ("red/B", "b"), ("red/LARGE", &large)]
        {
            std::fs::write(folder.path().join(name), value).unwrap();
        }
        let environment = [("SKEP_SECRET_C", "c"), ("SKEP_SECRET_red__D", "d"), ("SECRET_E", "e")];
        let environment = environment.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let secrets = Secrets::of_cluster(CLUSTER_PREFIX, &environment.into())
            .with_folder(Some(folder.path().into()));

        assert_eq!(Vec::from_iter(secrets.names(DEFAULT_TENANT).unwrap()), ["A", "C"]);
        assert_eq!(Vec::from_iter(secrets.names("red").unwrap()), ["B", "D", "LARGE"]);
        assert!(secrets.names("blue").unwrap().is_empty());
        assert_eq!(secrets.get(DEFAULT_TENANT, "A"), Ok(Some("a".to_owned())));
        for (tenant, name) in [(DEFAULT_TENANT, "red/B"), ("red", "../A"), ("red", "A"), (".", "A")]
        {
            assert_eq!(secrets.get(tenant, name), Ok(None), "{tenant} {name}");
        }
        assert!(secrets.get("red", "LARGE").unwrap_err().contains("larger than"));
    }

    #[test]
    fn a_missing_secret_names_the_sources_of_its_store() {
        let none = BTreeMap::new();
        for (secrets, variable, flag) in [
            (Secrets::default(), "set SKEP_SECRET_red__A for", "red/A to --secrets-dir"),
            (Secrets::of_cluster("OWN_", &none), "set OWN_red__A for", "red/A to --secrets-dir"),
            (Secrets::of_connectors(&none), "set SECRET_red__A for", "to --connectors-secrets-dir"),
        ] {
            let message = secrets.missing("red", "A", "the reader");
            assert!(message.contains(variable) && message.contains(flag), "{message}");
        }
    }
}
