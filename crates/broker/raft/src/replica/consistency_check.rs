//! Start-up check that a replica's log and state leave no gap between them.

use std::io;

use crate::replica::types::LogId;

/// The log bounds and the applied entry at start-up.
pub(crate) struct LogAndState {
    /// The last entry that the checkpoint covers.
    pub(crate) applied: Option<LogId>,
    /// The last purged entry.
    pub(crate) purged: Option<LogId>,
    /// The last entry of the log.
    pub(crate) last: Option<u64>,
    /// It is the only member, so its state cannot come from a snapshot.
    pub(crate) is_alone: bool,
}

impl LogAndState {
    /// Fails if the state ends before the log starts, or a sole member's log ends before its state.
    pub(crate) fn check(&self) -> io::Result<()> {
        let index = |log_id: &Option<LogId>| log_id.as_ref().map(|log_id| log_id.index());
        let (applied, purged) = (index(&self.applied), index(&self.purged));
        let what = if purged > applied {
            let state = match applied {
                Some(applied) => format!("its state ends with entry {applied}"),
                None => "it has no state".to_owned(),
            };
            format!("{state}, but its log starts after entry {}", purged.unwrap_or_default())
        } else if self.is_alone && applied > purged.max(self.last) {
            // With peers this is legal: a crash may follow a snapshot installation, before the
            // purge.
            let log = match self.last {
                Some(last) => format!("its log ends with entry {last}"),
                None => "its log is empty".to_owned(),
            };
            format!("{log}, but its state is as of entry {}", applied.unwrap_or_default())
        } else {
            return Ok(());
        };
        Err(io::Error::new(
            io::ErrorKind::InvalidData,
            format!(
                "{what}: a part of the data folder is missing or from another point in time. \
                 Nothing was changed. Put back journal/ and partition-N/ from the same point in \
                 time, or restore this node from a backup (skep restore), or (in a cluster) move \
                 its whole data folder away and start it, so that it recovers from the other \
                 replicas"
            ),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica::types;
    use skep_protocol::EntryId;

    #[test]
    fn state_and_log_have_to_meet() {
        let at = |index: Option<u64>| index.map(|index| types::log_id(EntryId { term: 1, index }));
        let check = |applied, purged, last, is_alone| {
            LogAndState { applied: at(applied), purged: at(purged), last, is_alone }.check()
        };
        for (applied, purged, last) in [
            (None, None, None),
            (None, None, Some(9)),
            (Some(4), None, Some(9)),
            (Some(4), Some(4), Some(9)),
            (Some(9), Some(4), Some(9)),
            (Some(4), Some(4), None),
        ] {
            check(applied, purged, last, true).expect("whole");
        }
        let refused = |applied, purged, last| {
            check(applied, purged, last, true).expect_err("refused").to_string()
        };
        assert!(refused(None, Some(4), Some(9)).starts_with("it has no state, but its log starts"));
        assert!(refused(Some(3), Some(4), Some(9)).starts_with("its state ends with entry 3"));
        assert!(refused(Some(9), Some(4), Some(7)).starts_with("its log ends with entry 7"));
        assert!(refused(Some(9), None, None).starts_with("its log is empty"));
        check(Some(9), Some(4), Some(7), false).expect("the state came from another member");
        check(None, Some(4), Some(9), false).expect_err("nobody has the entries between");
    }
}
