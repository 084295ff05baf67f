//! A step as the runner sees it: its pieces, the code that it covers, and its prerequisites.

use std::path::Path;
use std::process::{Command, Stdio};

use super::piece::Piece;
use super::scope::Scope;

/// The pieces of a step for a seed.
pub(super) type Plan = Box<dyn Fn(u64) -> Vec<Piece>>;

/// A step, resolved against the checkout.
pub(super) struct Job {
    pub(super) name: String,
    pub(super) pieces: Plan,
    pub(super) scope: Scope,
    pub(super) needs: Needs,
}

impl Job {
    /// Whether its pieces depend on the seed.
    pub(super) fn is_seeded(&self) -> bool {
        (self.pieces)(0) != (self.pieces)(1)
    }
}

/// Prerequisites, whose absence a piece would notice late and report as a failure.
#[derive(Default)]
pub(super) struct Needs {
    pub(super) programs: &'static [&'static str],
    /// Commands that must succeed, each with the reason that is recorded otherwise.
    pub(super) probes: &'static [(&'static [&'static str], &'static str)],
}

impl Needs {
    /// Why the step cannot run on this machine; none if it can.
    pub(super) fn unmet(&self, root: &Path) -> Option<String> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let is_missing =
            |name: &&str| !std::env::split_paths(&path).any(|it| it.join(name).is_file());
        let missing: Vec<_> = self.programs.iter().copied().filter(is_missing).collect();
        if !missing.is_empty() {
            return Some(format!("needs {} on PATH", missing.join(", ")));
        }
        let succeeds = |words: &[&str]| {
            let mut command = Command::new(words[0]);
            command.args(&words[1..]).current_dir(root).stdin(Stdio::null()).stdout(Stdio::null());
            command.status().is_ok_and(|status| status.success())
        };
        let failed = self.probes.iter().find(|(words, _)| !succeeds(words));
        failed.map(|(_, reason)| (*reason).to_owned())
    }
}
