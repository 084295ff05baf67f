//! A runner of [Chaos Toolkit](https://chaostoolkit.org) experiments: the file format, the steady-state
//! hypothesis, the method and the rollbacks, with process and http providers, the log lines and the
//! journal of the Chaos Toolkit, and optionally stricter verdicts.
//!
//! ```no_run
//! # use std::sync::Arc;
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! use skep_chaos::{NoPrograms, Quiet, RunOptions, Signals, load, run};
//!
//! let document = load("experiment.json".as_ref())?;
//! let options = RunOptions::default();
//! let report = run(document, options, Arc::new(NoPrograms), Arc::new(Quiet), Signals::none()).await?;
//! println!("{}", report.outcome.exit_code());
//! # Ok(())
//! # }
//! ```
//!
//! | module | job |
//! |---|---|
//! | `document` | parses an experiment with source positions, and reports every validation error |
//! | `run` | runs the hypothesis, the method and the rollbacks; `run::strict` adds the stricter verdicts |
//! | `provider` | starts processes, and sends requests with `skep_http` |
//! | `tolerance` | checks probe results |
//! | `journal`, [`report`] | the journal, and its HTML, JUnit and Markdown reports |
//!
//! The Chaos Toolkit's log, journal and exit codes are golden files in `tests/toolkit`. The caller supplies the built-in
//! programs ([`Programs`]) and receives the events ([`Observer`]).
//!
//! Never: knowledge of clusters; stdout, or stderr except through an [`Observer`]; a secret in the log or the journal.
#![forbid(unsafe_code)]

mod clock;
mod configuration;
mod document;
mod explain;
mod journal;
mod limits;
mod log;
mod observer;
mod options;
mod outcome;
mod program;
mod provider;
mod python;
mod redact;
pub mod report;
mod run;
mod signal;
mod template;
mod tolerance;
mod variables;
pub use skep_yaml as yaml;

pub use document::{
    ACTIVITY_LISTS, Document, Finding, Language, LoadError, Position, Positions, activities, load,
    read,
};
pub use explain::explain;
pub use journal::{ActivityStatus, Journal, RunEntry, State, Status, SteadyStates};
pub use log::{Level, line};
pub use observer::{Event, Observer, Phase, Quiet};
pub use options::{Dry, HypothesisStrategy, Mode, RollbackStrategy, RunOptions, Variables};
pub use outcome::{Outcome, RunError, RunReport, Verdict, VerdictKind};
pub use program::{NoPrograms, Program, Programs};
pub use provider::http::{fetch, post};
pub use run::{run, validate};
pub use signal::{Signal, SignalSender, Signals};
pub use variables::parse_variable;
