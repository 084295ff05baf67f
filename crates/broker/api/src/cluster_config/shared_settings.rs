//! The settings that decide about deleting or shipping data, as the cluster has recorded them (ADR 79).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::limits::{BACKUP_FOLDERS_MAX, WRITER_TOKENS_MAX};

/// The exporters and stores of the cluster. Needs feature level 5.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SharedSettings {
    /// The exporters for which the log is retained: all that a broker has had, and that are not disabled.
    pub exporters: BTreeSet<String>,
    /// The id of the document store, while it has documents.
    pub document_store: Option<String>,
    /// The file that the node which started last has added to that store. An earlier copy of the store lacks it.
    pub document_probe: Option<String>,
    /// A node lacks that file, so the nodes use different copies of the store.
    pub has_split_documents: bool,
    /// The id of the backup store: the URL of a bucket, or the marker of a folder.
    pub backup_store: Option<String>,
    /// The paths at which this or an earlier store has had a completed backup, with its id. Another folder there is an
    /// empty mount point.
    pub backup_folders: BTreeMap<String, String>,
    /// The fencing tokens that this copy of the cluster may have written to the backup store, the newest last.
    pub writer_tokens: Vec<u64>,
}

/// A change of the [`SharedSettings`]. The names are a wire format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum SettingsChange {
    /// Adds the exporters of a broker, and removes those that are disabled.
    Exporters(BTreeSet<String>),
    /// Records the document store, unless there is one.
    DocumentStore(String),
    /// Forgets the document store with this id, which is empty.
    EmptyDocumentStore(String),
    /// Replaces the probe of the document store, which all nodes then look for.
    DocumentProbe(String),
    /// A node's document store lacks this probe.
    MissingDocumentProbe(String),
    /// Replaces the backup store, if it is still `from`.
    BackupStore {
        /// The id of the recorded store.
        from: Option<String>,
        /// The id of the new store.
        to: Option<String>,
    },
    /// Adds a path of the backup store.
    BackupFolder {
        /// The id of the store.
        store: String,
        /// Its absolute path on a broker.
        path: String,
    },
    /// Adds a fencing token, before it is written to the backup store.
    WriterToken {
        /// The token that the store has, which must stay.
        stored: Option<u64>,
        /// The new one.
        next: u64,
    },
    /// Gives up all tokens: another copy of the cluster has written later backups.
    NoWriter,
}

impl SharedSettings {
    /// Whether nothing is recorded.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl super::ClusterConfig {
    /// The next version, with a change of its settings; `None` if that has no effect.
    #[must_use]
    pub fn with_settings(&self, change: &SettingsChange) -> Option<Self> {
        let mut settings = self.settings.clone();
        match change {
            SettingsChange::Exporters(names) => {
                settings.exporters.extend(names.iter().cloned());
                settings
                    .exporters
                    .retain(|it| !self.exporters.get(it).is_some_and(|it| it.disabled));
            }
            SettingsChange::DocumentStore(id) => {
                settings.document_store.get_or_insert_with(|| id.clone());
            }
            SettingsChange::EmptyDocumentStore(id) => {
                if settings.document_store.take_if(|it| it == id).is_some() {
                    (settings.document_probe, settings.has_split_documents) = (None, false);
                }
            }
            SettingsChange::DocumentProbe(name) => {
                if settings.document_store.is_some()
                    && settings.document_probe.as_ref() != Some(name)
                {
                    (settings.document_probe, settings.has_split_documents) =
                        (Some(name.clone()), false);
                }
            }
            SettingsChange::MissingDocumentProbe(name) => {
                settings.has_split_documents |= settings.document_probe.as_ref() == Some(name);
            }
            SettingsChange::BackupStore { from, to }
                if settings.backup_store == *from && from != to =>
            {
                settings.backup_store.clone_from(to);
            }
            SettingsChange::BackupFolder { store, path }
                if settings.backup_store.as_ref() == Some(store) =>
            {
                let folders = &mut settings.backup_folders;
                if folders.len() >= BACKUP_FOLDERS_MAX {
                    folders.retain(|_, it| it == store);
                }
                if folders.len() < BACKUP_FOLDERS_MAX {
                    folders.insert(path.clone(), store.clone());
                }
            }
            SettingsChange::WriterToken { stored, next } => {
                let tokens = &mut settings.writer_tokens;
                if stored.is_some_and(|it| !tokens.contains(&it)) {
                    return None;
                }
                tokens.retain(|it| Some(*it) != *stored && it != next);
                tokens.extend(stored.iter().chain([next]));
                tokens.drain(..tokens.len().saturating_sub(WRITER_TOKENS_MAX));
            }
            SettingsChange::NoWriter => settings.writer_tokens.clear(),
            SettingsChange::BackupStore { .. } | SettingsChange::BackupFolder { .. } => {}
        }
        (settings != self.settings).then(|| Self { settings, ..self.next() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ClusterConfig;

    fn first() -> ClusterConfig {
        ClusterConfig::initial("c", &[(0, "b:1".to_owned())].into(), 1, 1).unwrap()
    }

    #[test]
    fn released_versions_read_a_configuration_without_settings() {
        assert!(!String::from_utf8(first().encode()).unwrap().contains("settings"));
        let next = first().with_settings(&SettingsChange::DocumentStore("a".to_owned())).unwrap();
        assert_eq!(ClusterConfig::decode(&next.encode()), Ok(next));
    }

    #[test]
    fn an_exporter_stays_until_it_is_disabled() {
        let of = |names: &[&str]| {
            SettingsChange::Exporters(names.iter().map(|it| (*it).to_owned()).collect())
        };
        let mut config = first().with_settings(&of(&["a", "b"])).unwrap();
        assert_eq!(config.with_settings(&of(&[])), None);
        config.exporters.entry("a".to_owned()).or_default().disabled = true;
        let config = config.with_settings(&of(&[])).unwrap();
        assert_eq!(Vec::from_iter(&config.settings.exporters), ["b"]);
        assert_eq!(config.with_settings(&of(&["a", "b"])), None);
    }

    #[test]
    fn the_stored_token_outlasts_any_number_that_were_never_written() {
        let add = |config: ClusterConfig, stored, next| {
            config.with_settings(&SettingsChange::WriterToken { stored, next })
        };
        let config = (2..100)
            .try_fold(add(first(), None, 1).unwrap(), |it, next| add(it, Some(1), next))
            .unwrap();
        assert_eq!(config.settings.writer_tokens.len(), WRITER_TOKENS_MAX);
        assert!(config.settings.writer_tokens.ends_with(&[98, 1, 99]));
        assert_eq!(
            add(config.with_settings(&SettingsChange::NoWriter).unwrap(), Some(1), 100),
            None
        );
    }

    #[test]
    fn only_the_newest_probe_shows_a_split() {
        let probe = |it: &str| SettingsChange::DocumentProbe(it.to_owned());
        let missing = |it: &str| SettingsChange::MissingDocumentProbe(it.to_owned());
        assert_eq!(first().with_settings(&probe("1")), None);
        let changes = [SettingsChange::DocumentStore("a".to_owned()), probe("1"), missing("1")];
        let split = changes.iter().fold(first(), |config, it| config.with_settings(it).unwrap());
        assert!(split.settings.has_split_documents);
        assert_eq!(split.with_settings(&probe("1")), None);
        let next = split.with_settings(&probe("2")).unwrap();
        assert!(!next.settings.has_split_documents);
        assert_eq!(next.with_settings(&missing("1")), None);
        let empty = SettingsChange::EmptyDocumentStore("a".to_owned());
        assert!(split.with_settings(&empty).unwrap().settings.is_empty());
    }

    #[test]
    fn the_first_of_concurrent_stores_wins() {
        let id = |it: &str| (!it.is_empty()).then(|| it.to_owned());
        let replace = |from, to| SettingsChange::BackupStore { from: id(from), to: id(to) };
        let folder =
            SettingsChange::BackupFolder { store: "a".to_owned(), path: "/share".to_owned() };
        let documents = |it: &str| SettingsChange::DocumentStore(it.to_owned());
        let changes = [replace("", "a"), folder.clone(), documents("a")];
        let config = changes.iter().fold(first(), |config, it| config.with_settings(it).unwrap());
        for late in [replace("", "b"), replace("a", "a"), documents("b")] {
            assert_eq!(config.with_settings(&late), None);
        }
        let config = config.with_settings(&replace("a", "b")).unwrap();
        assert_eq!(config.settings.backup_folders["/share"], "a");
        assert_eq!(config.with_settings(&folder), None);
    }
}
