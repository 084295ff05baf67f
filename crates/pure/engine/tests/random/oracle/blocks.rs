//! Blocks: a token enters each at one place and leaves it at one place, or ends in it.

/// A process or sub-process from inside.
pub(super) struct Scope {
    pub(super) start: String,
    pub(super) path: Chain,
    pub(super) events: Vec<EventScope>,
}

/// An event sub-process.
pub(super) struct EventScope {
    pub(super) id: String,
    pub(super) start: String,
    pub(super) trigger: Trigger,
    pub(super) interrupting: bool,
    pub(super) path: Chain,
}

/// Blocks in a row. Without an end the token goes on behind what is around them.
pub(super) struct Chain {
    pub(super) blocks: Vec<Block>,
    pub(super) end: Option<End>,
}

pub(super) struct End {
    pub(super) id: String,
    pub(super) thrown: Thrown,
}

/// What an event in the middle or at the end of a path does.
#[derive(Clone, Copy)]
pub(super) enum Thrown {
    Nothing,
    Escalation(&'static str),
    Compensation,
    /// At ends only.
    Error(&'static str),
    Terminate,
}

/// Gateways choose by the variable `choice`, which the job before them brings.
pub(super) enum Block {
    Activity(Activity),
    Catch {
        id: String,
        trigger: Trigger,
    },
    Throw {
        id: String,
        thrown: Thrown,
    },
    Link {
        away: String,
        there: String,
    },
    /// The first event of several wins.
    First {
        gateway: String,
        events: Vec<(String, Trigger, Chain)>,
        merge: String,
    },
    /// Branch `choice modulo branches`.
    Exclusive {
        split: String,
        branches: Vec<Chain>,
        merge: String,
    },
    Parallel {
        fork: String,
        branches: Vec<Chain>,
        join: String,
    },
    /// Branch `n` from 1 on if bit `n - 1` of `choice` is set; branch 0 if there is no other.
    Inclusive {
        fork: String,
        branches: Vec<Chain>,
        join: String,
    },
    /// Again whenever `choice` is a multiple of three.
    Repeat {
        head: String,
        body: Chain,
        split: String,
    },
}

pub(super) struct Activity {
    pub(super) id: String,
    pub(super) kind: Kind,
    pub(super) many: Option<Many>,
    pub(super) boundaries: Vec<Boundary>,
    /// Where the tokens of interrupting boundary events and that of the activity come together, if they do.
    pub(super) merge: Option<String>,
    pub(super) undo: Option<Undo>,
}

pub(super) enum Kind {
    /// Done at once.
    Task,
    /// Waits for a worker.
    Job,
    /// Waits for a person.
    User,
    Sub(Scope),
    /// Calls a process with this id.
    Call(String, Scope),
}

/// Runs for each item of a collection.
pub(super) struct Many {
    pub(super) items: u32,
    pub(super) sequential: bool,
    /// So many are enough.
    pub(super) enough: Option<u32>,
}

pub(super) struct Boundary {
    pub(super) id: String,
    pub(super) trigger: Trigger,
    pub(super) interrupting: bool,
    pub(super) path: Chain,
}

/// Who compensates an activity.
pub(super) struct Undo {
    pub(super) boundary: String,
    pub(super) handler: String,
    /// It waits for a worker.
    pub(super) is_job: bool,
}

/// What an event waits for. Messages and signals are named after the event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trigger {
    Message,
    Signal,
    /// Milliseconds.
    Timer(i64),
    /// Every code without one.
    Error(Option<&'static str>),
    Escalation(Option<&'static str>),
}

impl Activity {
    /// A job and nothing else.
    pub(super) fn job(id: String) -> Self {
        Self { id, kind: Kind::Job, many: None, boundaries: Vec::new(), merge: None, undo: None }
    }
}
