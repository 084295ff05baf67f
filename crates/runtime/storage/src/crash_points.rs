//! The places of this crate at which a crash can be armed.

use skep_env::fault::CrashPoint;

/// All of them, in the order in which an entry meets them.
pub const CRASH_POINTS: [CrashPoint; 6] = [
    CrashPoint {
        name: "journal.before-append",
        place: "entries of all partitions are about to be written to the journal",
    },
    CrashPoint {
        name: "journal.appended",
        place: "the entries are written but not flushed: a power loss would lose them",
    },
    CrashPoint {
        name: "journal.synced",
        place: "the entries are flushed but not yet acknowledged",
    },
    CrashPoint {
        name: "journal.before-segment",
        place: "the journal is about to roll over to its next segment",
    },
    CrashPoint {
        name: "vote.before-sync",
        place: "a vote or term is written but not flushed, and must not have been acknowledged",
    },
    CrashPoint {
        name: "snapshot.receiving",
        place: "a chunk of the leader's snapshot is about to be written",
    },
];
