//! Outbound connectors: job workers whose settings are the input mappings of a task.
//!
//! | layer | job |
//! |---|---|
//! | `agent`, `email`, `mcp`, `rest`, `send_message`; `worker` | the connectors; the job worker that runs any of them |
//! | `http` | authentication and response handling of the connectors that use HTTP |
//! | `connector` | the trait, and the job, input and model that a connector gets |

mod agent;
mod connector;
mod email;
mod http;
mod mcp;
mod misspelled;
mod rest;
mod send_message;
mod worker;

use skep_bpmn::connectors::{
    AGENT_SUB_PROCESS_1, AGENT_SUB_PROCESS_2, AGENT_TASK_1, AGENT_TASK_2, Usage,
};

use self::connector::{Connector, known};
use self::worker::outcome::Expressions;
pub(crate) use self::worker::work;
use crate::declaration;

pub(crate) fn all() -> Vec<Box<dyn Connector>> {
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
pub(crate) fn check(usage: &Usage) -> Result<(), String> {
    if let Some(connector) =
        all().iter().find(|it| it.descriptor().job_type == usage.connector_type)
    {
        Expressions::read(&usage.headers)?;
        connector.check(&usage.inputs)?;
        known::reject_unread_credential(
            &connector.descriptor(),
            &Vec::from_iter(usage.inputs.clone()),
        )?;
    }
    Ok(())
}

/// Finds a mistake that raises no incident by itself, or not in every run.
pub(crate) fn lint(usage: &Usage) -> Option<String> {
    let connector =
        all().into_iter().find(|it| it.descriptor().job_type == usage.connector_type)?;
    let connector = connector.descriptor();
    let members =
        declaration::paths(connector.settings).filter(|it| it.len() > 1 && connector.has_helpers);
    let members = Vec::from_iter(members.map(|it| it.join(".")));
    let mut inputs = connector.inputs();
    inputs.extend(members.iter().map(String::as_str));
    // An agent may map any variable for its tools.
    match misspelled::find(&usage.inputs, &inputs).filter(|_| !connector.is_agent) {
        Some((target, input)) => {
            Some(format!("The connector ignores the input '{target}'; did you mean '{input}'?"))
        }
        None => Expressions::read(&usage.headers).ok()?.lint(),
    }
}

#[cfg(test)]
mod tests {
    use skep_bpmn::connectors::{BUILT_IN, EMAIL_INBOUND, WEBHOOK};

    #[test]
    fn lint_knows_every_connector() {
        let types: Vec<_> = super::all()
            .iter()
            .map(|it| it.descriptor().job_type)
            .chain([WEBHOOK, EMAIL_INBOUND])
            .collect();
        assert_eq!(types, BUILT_IN);
    }
}
