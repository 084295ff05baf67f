//! The protocol by which the journal and a state store remove deleted data from their files, in short steps (ADR 75).

/// A step of an erasure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErasureStep {
    /// Starts to erase all that has been deleted so far. It includes an erasure that is in progress.
    Begin,
    /// Continues it.
    Continue,
}

/// The result of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErasureProgress {
    /// No file has anything that was deleted before the erasure began.
    Done,
    /// The next step can follow at once.
    More,
    /// Deleted data is still in use: by a reader of an older state, or by sharing a segment with live entries.
    Blocked,
}
