//! The cluster's feature level, as a suffix of the line in `skep.version`.
//!
//! Level 1 has no suffix. Releases without feature levels cannot parse one, and so refuse every other folder.

const PREFIX: &str = ", feature level ";
const PENDING: &str = "pending";

/// The feature level of the data in a folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FolderLevel {
    /// The folder is new or restored, and its node does not know the level of its cluster yet.
    Pending,
    /// The data may use the features up to this level, from 1.
    Level(u8),
}

impl FolderLevel {
    pub(super) fn suffix(self) -> String {
        match self {
            Self::Pending => format!("{PREFIX}{PENDING}"),
            Self::Level(0 | 1) => String::new(),
            Self::Level(level) => format!("{PREFIX}{level}"),
        }
    }

    /// Splits the format's number from the level.
    pub(super) fn split(text: &str) -> Option<(&str, Self)> {
        match text.split_once(PREFIX) {
            None => Some((text, Self::Level(1))),
            Some((format, PENDING)) => Some((format, Self::Pending)),
            Some((format, level)) => {
                Some((format, Self::Level(level.parse().ok().filter(|it| *it > 0)?)))
            }
        }
    }
}
