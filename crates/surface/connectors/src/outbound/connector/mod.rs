//! The interface between the job worker and a connector.

pub(crate) mod attempts;
mod call;
pub(crate) mod input;
mod job;
pub(crate) mod known;
pub(crate) mod model;
pub(crate) mod step;

use std::collections::BTreeMap;

use async_trait::async_trait;
use skep_feel::Value;

pub(crate) use self::call::Call;
use self::input::Input;
pub(crate) use self::job::Job;
use crate::declaration::{self, Declaration};
use crate::failure::Failure;

/// The static properties of a connector.
#[derive(Clone, Copy, Default)]
pub(crate) struct Descriptor {
    pub(crate) job_type: &'static str,
    pub(crate) settings: Declaration,
    /// The variables that it reads besides its settings.
    pub(crate) variables: &'static [&'static str],
    /// JSON pointers to inputs that are only data. They are null in its input, so no secret or function is resolved there.
    pub(crate) data_inputs: &'static [&'static str],
    /// Models may map helper variables beside its nested inputs, so only lint can find a typo there.
    pub(crate) has_helpers: bool,
    /// Its result has HTTP headers, which later expressions may spell in any way.
    pub(crate) has_headers: bool,
    /// Its jobs are activated with a lease token.
    pub(crate) is_agent: bool,
}

impl Descriptor {
    pub(crate) fn new(job_type: &'static str, settings: Declaration) -> Self {
        Self { job_type, settings, ..Self::default() }
    }

    /// All variables that it reads.
    pub(crate) fn inputs(&self) -> Vec<&'static str> {
        [&declaration::variables(self.settings), self.variables].concat()
    }
}

/// One job type. The worker handles secrets, result and error expressions, retries and concurrency.
#[async_trait]
pub(crate) trait Connector: Send + Sync {
    fn descriptor(&self) -> Descriptor;

    /// The input that the other methods get.
    fn resolve(&self, _call: &Call<'_>, input: Input) -> Result<Input, String> {
        Ok(input)
    }

    /// The endpoint that a job calls. No endpoint gets all slots.
    fn endpoint(&self, _input: &Input) -> Option<String> {
        None
    }

    /// Whether a job needs the deployed model of its process.
    fn reads_model(&self, _job: &Job) -> bool {
        true
    }

    /// Finds what every job would reject in the sources of a model's input mappings, by target.
    fn check(&self, _mappings: &BTreeMap<String, String>) -> Result<(), String> {
        Ok(())
    }

    /// Runs at least once for each job. The caller masks a failure.
    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<Value, Failure>;
}
