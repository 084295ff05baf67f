//! The document store and its limits.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use skep_object_storage::{Purpose, StoreConfig, StoreUrl};
use skep_terminal::failure::Failure;

use crate::declaration::Declaration;
use crate::flags::DocumentOptions;
use crate::limits::DOCUMENT_STORE_TIMEOUT;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::values::Value;

/// The settings that locate the store. `skep restore` has them too.
pub(crate) const DOCUMENT_STORE_SETTINGS: [&Declaration; 6] = [
    &DOCUMENTS_DIR.declaration,
    &DOCUMENTS_URL.declaration,
    &DOCUMENTS_ENDPOINT.declaration,
    &DOCUMENTS_REGION.declaration,
    &DOCUMENTS_PATH_STYLE.declaration,
    &DOCUMENTS_CA_FILE.declaration,
];

/// The value of [`DOCUMENTS_URL`].
#[derive(Debug)]
pub struct DocumentsUrl(StoreUrl);

impl Value for DocumentsUrl {
    fn parse(text: &str) -> Result<Self, String> {
        text.parse().map(Self).map_err(|error| Purpose::Documents.reword(&error))
    }
}

/// A configured store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DocumentLocation {
    /// See [`DOCUMENTS_DIR`].
    Folder(PathBuf),
    /// See [`DOCUMENTS_URL`].
    Bucket(Box<StoreConfig>),
}

/// The document settings of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DocumentConfig {
    /// The store, unless it is the default.
    pub location: Option<DocumentLocation>,
    /// See [`DOCUMENTS_MAX_SIZE`].
    pub bytes_max: u64,
    /// See [`DOCUMENTS_TTL`].
    pub time_to_live: Option<Duration>,
    /// See [`DOCUMENTS_BACKUP`].
    pub is_backed_up: bool,
}

impl DocumentConfig {
    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        let time_to_live = resolver.get(&DOCUMENTS_TTL);
        if time_to_live.is_some_and(|it| it.is_zero()) {
            resolver.reject(
                &[&DOCUMENTS_TTL],
                "it must be longer than 0s; remove it to keep documents",
            );
        }
        Self {
            location: DocumentLocation::read(resolver),
            bytes_max: resolver.get(&DOCUMENTS_MAX_SIZE).0 as u64,
            time_to_live,
            is_backed_up: resolver.get(&DOCUMENTS_BACKUP),
        }
    }
}

impl DocumentLocation {
    /// Resolves the store as a broker would. Other settings may be invalid.
    ///
    /// # Errors
    /// Every invalid document setting, with its origin.
    pub fn resolve(
        flags: &DocumentOptions,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Option<Self>, Failure> {
        Resolver::read_part(&DOCUMENT_STORE_SETTINGS, (&flags.0, environment, file), Self::read)
    }

    fn read(resolver: &mut Resolver) -> Option<Self> {
        let folder = resolver.get(&DOCUMENTS_DIR);
        let Some(DocumentsUrl(url)) = resolver.get(&DOCUMENTS_URL) else {
            if folder.as_ref().is_some_and(|it| it.to_string_lossy().contains("://")) {
                resolver.reject(
                    &[&DOCUMENTS_DIR],
                    "expected a folder; object storage is --documents-url",
                );
            }
            if let Some(setting) =
                DOCUMENT_STORE_SETTINGS[2..].iter().find(|it| resolver.origin(it).is_some())
            {
                resolver.reject(&[setting, &DOCUMENTS_URL], "needs --documents-url");
            }
            return folder.map(Self::Folder);
        };
        if folder.is_some() {
            resolver.reject(
                &[&DOCUMENTS_URL],
                "there is one document store; remove --documents-url or --documents-dir",
            );
        }
        let config = StoreConfig {
            purpose: Purpose::Documents,
            url,
            endpoint: resolver.get(&DOCUMENTS_ENDPOINT),
            region: resolver.get(&DOCUMENTS_REGION),
            path_style: resolver.get(&DOCUMENTS_PATH_STYLE),
            ca_file: resolver.get(&DOCUMENTS_CA_FILE),
            timeout: DOCUMENT_STORE_TIMEOUT,
            variables: resolver.provider_variables.clone(),
        };
        resolver.check(&[&DOCUMENTS_URL], config.check());
        Some(Self::Bucket(Box::new(config)))
    }
}
