//! The files of the manual, which `docs` checks and the archive ships.

pub(crate) mod markdown;
pub(crate) mod shipped;

use std::collections::BTreeMap;
use std::path::Path;

use crate::package::files;
use crate::shell::{self, Outcome};
use crate::workspace;

/// The files of the repository, by their path below its root.
pub(crate) struct Repository(pub(crate) BTreeMap<String, Vec<u8>>);

impl Repository {
    pub(crate) fn read(root: &Path) -> Result<Self, String> {
        let read = |path: std::path::PathBuf| match std::fs::read(root.join(&path)) {
            Ok(bytes) => Ok((path.to_string_lossy().into_owned(), bytes)),
            Err(error) => Err(format!("cannot read {}: {error}", path.display())),
        };
        workspace::files(root)?.into_iter().map(read).collect::<Result<_, _>>().map(Self)
    }

    pub(crate) fn text(&self, path: &str) -> Option<&str> {
        std::str::from_utf8(self.0.get(path)?).ok()
    }

    /// Path and content of every text file.
    pub(crate) fn texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.keys().filter_map(|path| Some((path.as_str(), self.text(path)?)))
    }

    /// The files at any depth below a folder.
    pub(crate) fn below(&self, folder: &str) -> Vec<&str> {
        let prefix = format!("{folder}/");
        let paths = self.0.range(prefix.clone()..).map(|(path, _)| path.as_str());
        paths.take_while(|path| path.starts_with(&prefix)).collect()
    }

    #[cfg(test)]
    pub(crate) fn of(files: &[(&str, &str)]) -> Self {
        Self(
            files.iter().map(|(path, text)| ((*path).to_owned(), text.as_bytes().into())).collect(),
        )
    }
}

/// Writes the manual, with the examples and models that it refers to, into a package's folder.
pub(crate) fn ship(root: &Path, folder: &Path) -> Outcome {
    let shipped = shipped::files(&Repository::read(root)?);
    shipped.0.iter().try_for_each(|(path, content)| {
        // The copy has the mode of the original.
        let copy = folder.join(path);
        files::copy(&root.join(path), &copy)?;
        std::fs::write(&copy, content).map_err(shell::cannot("write", &copy))
    })
}
