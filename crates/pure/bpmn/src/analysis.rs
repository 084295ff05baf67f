//! Static analysis of a parsed process: deadlocks, overlapping conditions, and variables that are read out of scope.
//!
//! `skep lint`, a deployment and the dry run of an import report the same findings. Parsing never runs it.

mod overlap;
mod scopes;
#[cfg(test)]
mod tests;
pub mod uses;

use skep_xml::Violation;

use crate::Process;
use crate::deadlock::DeadlockCheck;
use crate::limits::{ANALYSIS_STEPS_MAX, WARNINGS_MAX};

/// Finds a called process by its id, if its model is at hand.
pub type Called<'a> = &'a dyn Fn(&str) -> Option<&'a Process>;

/// Analyses processes, within one budget for all of them.
#[derive(Debug, Default)]
pub struct Analysis {
    deadlocks: DeadlockCheck,
    budget: Budget,
}

impl Analysis {
    /// The findings of a process, with one on the process itself if the budget has ended.
    pub fn warnings<'a>(&mut self, process: &'a Process, called: Called<'a>) -> Vec<Violation> {
        let mut found = overlap::warnings(process, &mut self.budget);
        found.extend(scopes::warnings(process, called, &mut self.budget));
        if self.budget.is_spent() || found.len() > WARNINGS_MAX {
            found.truncate(WARNINGS_MAX);
            let reason = "the analysis of conditions and variables was cut short at its limit; move parts of this \
                          process into called processes, or deploy fewer processes at once";
            found.push(process.root().warning("bpmn:process", reason.to_owned()));
        }
        [self.deadlocks.warnings(process), found].concat()
    }
}

/// Counts the work that is not linear in the model.
#[derive(Debug, Default)]
struct Budget(usize);

impl Budget {
    /// Returns whether the work may be done.
    fn spend(&mut self, steps: usize) -> bool {
        self.0 = self.0.saturating_add(steps);
        !self.is_spent()
    }

    fn is_spent(&self) -> bool {
        self.0 > ANALYSIS_STEPS_MAX
    }
}
