//! Outbound connectors: job workers whose settings are the input mappings of a task.

mod ad_hoc;
mod agent;
mod attempts;
mod email;
mod functions;
mod input;
mod job;
mod known;
mod mcp;
mod misspelled;
mod model;
mod outcome;
mod rest;
mod send_message;
mod slots;
mod upstream;
mod worker;

use std::collections::BTreeMap;

use async_trait::async_trait;
use skep_feel::Value;

pub(crate) use self::functions::FUNCTION_KEY;
use self::input::Input;
pub(crate) use self::job::WORKER_NAME;
use self::job::{Call, Job};
pub(crate) use self::worker::work;
use crate::declaration::{self, Declaration};
use crate::failure::Failure;

/// One job type. The worker handles secrets, result and error expressions, retries and concurrency.
#[async_trait]
pub(crate) trait Connector: Send + Sync {
    fn job_type(&self) -> &'static str;

    fn settings(&self) -> Declaration;

    /// The variables that it reads.
    fn inputs(&self) -> Vec<&'static str> {
        declaration::variables(self.settings())
    }

    /// Whether models may map helper variables beside its nested inputs, so that only lint can find a typo there.
    fn has_helpers(&self) -> bool {
        false
    }

    /// The input that the other methods get.
    fn resolve(&self, _call: &Call<'_>, input: Input) -> Result<Input, String> {
        Ok(input)
    }

    /// The endpoint that a job calls. No endpoint gets all slots.
    fn endpoint(&self, _input: &Input) -> Option<String> {
        None
    }

    /// Whether its result has HTTP headers, which later expressions may spell in any way.
    fn has_headers(&self) -> bool {
        false
    }

    /// Whether its jobs are activated with a lease token.
    fn is_agent(&self) -> bool {
        false
    }

    /// Whether a job gets the agents and the input mappings of its process.
    fn reads_model(&self, _job: &Job) -> bool {
        self.is_agent()
    }

    /// Finds what every job would reject in the sources of a model's input mappings, by target.
    fn check(&self, _mappings: &BTreeMap<String, String>) -> Result<(), String> {
        Ok(())
    }

    /// JSON pointers to inputs that are only data. They are null in its input, so no secret or function is resolved there.
    fn data_inputs(&self) -> &'static [&'static str] {
        &[]
    }

    /// Runs at least once for each job. The caller masks a failure.
    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<Value, Failure>;
}

pub(crate) fn all() -> Vec<Box<dyn Connector>> {
    use skep_bpmn::connectors::{
        AGENT_SUB_PROCESS_1, AGENT_SUB_PROCESS_2, AGENT_TASK_1, AGENT_TASK_2,
    };
    vec![
        Box::new(email::Email::default()),
        Box::new(rest::Rest::default()),
        Box::new(send_message::SendMessage),
        Box::new(agent::Agent::task(AGENT_TASK_1)),
        Box::new(agent::Agent::task(AGENT_TASK_2)),
        Box::new(agent::Agent::sub_process(AGENT_SUB_PROCESS_1)),
        Box::new(agent::Agent::sub_process(AGENT_SUB_PROCESS_2)),
        Box::new(mcp::McpClient::default()),
    ]
}

/// Validates the task headers and the input mappings of a built-in outbound connector.
pub(crate) fn check(usage: &skep_bpmn::connectors::Usage) -> Result<(), String> {
    if let Some(connector) = all().iter().find(|it| it.job_type() == usage.connector_type) {
        outcome::Expressions::read(&usage.headers)?;
        connector.check(&usage.inputs)?;
        known::reject_unread_credential(&**connector, &Vec::from_iter(usage.inputs.clone()))?;
    }
    Ok(())
}

/// Finds a mistake that raises no incident by itself, or not in every run.
pub(crate) fn lint(usage: &skep_bpmn::connectors::Usage) -> Option<String> {
    let connector = all().into_iter().find(|it| it.job_type() == usage.connector_type)?;
    let members = declaration::paths(connector.settings())
        .filter(|it| it.len() > 1 && connector.has_helpers());
    let members = Vec::from_iter(members.map(|it| it.join(".")));
    let mut inputs = connector.inputs();
    inputs.extend(members.iter().map(String::as_str));
    // An agent may map any variable for its tools.
    match misspelled::find(&usage.inputs, &inputs).filter(|_| !connector.is_agent()) {
        Some((target, input)) => {
            Some(format!("The connector ignores the input '{target}'; did you mean '{input}'?"))
        }
        None => outcome::Expressions::read(&usage.headers).ok()?.lint(),
    }
}

#[cfg(test)]
mod tests {
    use skep_bpmn::connectors::{BUILT_IN, EMAIL_INBOUND, WEBHOOK};

    #[test]
    fn lint_knows_every_connector() {
        let types: Vec<_> =
            super::all().iter().map(|it| it.job_type()).chain([WEBHOOK, EMAIL_INBOUND]).collect();
        assert_eq!(types, BUILT_IN);
    }
}
