//! The interface of an import's source: a file or another engine.

use std::collections::BTreeSet;

use skep_rest_model::hierarchy::{Hierarchy, VersionedDeployment};
use skep_terminal::failure::Failure;

use crate::job_limits::MovedJobLimit;
use crate::messages::Message;
use crate::verify::Facts;

/// One pass over the running instances of a system and their definitions. A verification opens the source again.
pub trait Source {
    /// The name that, with their keys, identifies its instances in the cluster. It must be the same in every run.
    fn name(&self) -> &str;

    /// The next item; `None` at the end. A deployment comes before the instances that need it, and an earlier version before
    /// a later one. An instance may come twice: it is imported once.
    ///
    /// # Errors
    /// When the source cannot be read any further. The items before that are still imported.
    fn read(&mut self) -> Result<Option<Item>, Failure>;

    /// The part that has been read, from 0 to 1, if it is known.
    fn progress(&self) -> Option<f64> {
        None
    }

    /// Whether it leaves out instances of its tenants on purpose, so that a verification must not miss them.
    fn is_partial(&self) -> bool {
        false
    }

    /// Whether it can have these, so that an earlier run may have imported some.
    fn has_messages_and_job_limits(&self) -> bool {
        false
    }

    /// What may not be intended, and concerns no single item. It is asked after the last one.
    fn run_warnings(&self) -> Vec<String> {
        Vec::new()
    }
}

/// An item of a [`Source`]. An empty tenant id means that the source names none.
#[derive(Clone, Debug, PartialEq)]
pub enum Item {
    /// Files, with the version numbers of their definitions.
    Deployment {
        /// Its tenant.
        tenant_id: String,
        /// The files.
        deployment: VersionedDeployment,
    },
    /// The limit or the pause of a job type.
    JobLimit {
        /// Its tenant.
        tenant_id: String,
        /// The limit.
        limit: MovedJobLimit,
    },
    /// A buffered message. Those of one name and correlation key come in the order of their publication.
    Message(Message),
    /// A root process instance and those that it has called.
    Instance(Instance),
    /// A root process instance that the source cannot express.
    Blocked {
        /// Its tenant.
        tenant_id: String,
        /// Its key in the source.
        key: String,
        /// The cause and the remedy.
        reason: String,
    },
}

/// A hierarchy with what its source has to say about it. These texts are counted, so they should name no key or value.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Instance {
    /// Its tenant.
    pub tenant_id: String,
    /// Its state. The engine derives what it omits, and reports that.
    pub hierarchy: Hierarchy,
    /// What the source has inferred and not read, such as "tokens at 'join'". Any entry makes the grade `derived`.
    pub derived: Vec<String>,
    /// What is left out, or may not be intended.
    pub warnings: Vec<String>,
    /// Why it may not go on as in the source. Any entry makes the grade `atRisk`.
    pub risks: Vec<String>,
    /// The variables that were left out, or have become Base64 text.
    pub(crate) altered: BTreeSet<String>,
    /// Empty if the hierarchy is what the source has stated.
    pub(crate) facts: Facts,
}

/// The texts of an [`Instance`], while a reader or a check collects them.
#[derive(Default)]
pub(crate) struct Notes {
    pub(crate) derived: BTreeSet<String>,
    pub(crate) warnings: BTreeSet<String>,
    pub(crate) risks: BTreeSet<String>,
}

impl Notes {
    /// Notes what was inferred, in the wording of the engine's notes.
    pub(crate) fn derive(&mut self, what: &str, element_id: &str) {
        self.derived.insert(format!("{what} of '{element_id}'"));
    }

    pub(crate) fn add_to(self, instance: &mut Instance) {
        instance.derived.extend(self.derived);
        instance.warnings.extend(self.warnings);
        instance.risks.extend(self.risks);
    }
}
