//! Tells a store from a copy of it, which has the same identity (ADR 79).
//!
//! Each node of a cluster adds an empty file `overflow/probes/SEQUENCE-RANDOM` at its start, and the others look for it.

use std::io;

use data_encoding::HEXLOWER;

use crate::documents::{Documents, random};
use crate::limits::PROBES_MAX;
use crate::objects::Objects;

const PROBES: &str = "overflow/probes";

fn sequence_of(name: &str) -> Option<u64> {
    name.split_once('-')?.0.parse().ok()
}

impl Documents {
    /// Adds a probe, deletes the oldest ones, and returns its name.
    ///
    /// # Errors
    /// When the store fails.
    pub fn add_probe(&self) -> io::Result<String> {
        let mut probes = Vec::new();
        self.objects.list(PROBES, None, &mut |name| {
            probes.extend(sequence_of(name).map(|it| (it, name.to_owned())));
            Ok(())
        })?;
        probes.sort_unstable();
        for (_, name) in probes.iter().rev().skip(PROBES_MAX - 1) {
            self.objects.delete(&format!("{PROBES}/{name}"))?;
        }
        let sequence = probes.last().map_or(0, |it| it.0.saturating_add(1));
        let name = format!("{sequence}-{}", HEXLOWER.encode(&random::<8>()?));
        self.mark(&format!("{PROBES}/{name}")).map(|()| name)
    }

    /// Whether the store has a probe.
    ///
    /// # Errors
    /// When the store fails.
    pub fn has_probe(&self, name: &str) -> io::Result<bool> {
        self.objects.has_marker(&format!("{PROBES}/{name}"))
    }
}

#[cfg(test)]
mod tests {
    use crate::{Documents, Folder};

    #[test]
    fn the_newest_probes_stay_and_are_no_documents() {
        let folder = tempfile::tempdir().unwrap();
        let documents = Documents::new(Folder::local(folder.path().to_owned()));
        let names: Vec<_> = (0..12).map(|_| documents.add_probe().unwrap()).collect();
        let kept: Vec<_> = names.iter().filter(|it| documents.has_probe(it).unwrap()).collect();
        assert_eq!(kept, Vec::from_iter(&names[9..]));
        assert!(documents.is_empty().unwrap());
    }
}
