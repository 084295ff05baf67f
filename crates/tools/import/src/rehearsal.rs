//! An engine in memory, for a dry run of instances whose definitions the cluster does not have yet.
//!
//! It gets the source's deployments. Instances are only validated, so its memory does not grow with their number.

use std::sync::Arc;

use skep_engine::state::NoBacking;
use skep_engine::{Effect, Engine, Outcome, RequestId, Response, Settings};
use skep_env::{Clock, SystemClock};
use skep_gateway::{GatewayError, deployment_command, import_command, import_result};
use skep_protocol::{Command, NO_KEY, Payload};
use skep_rest_model::hierarchy::{Hierarchy, VersionedDeployment};
use skep_rest_model::imports::ImportResult;

use crate::cluster::Rejected;

pub(crate) struct Rehearsal {
    engine: Engine,
}

impl Rehearsal {
    pub(crate) fn new() -> Self {
        let settings = Settings { partition_id: 1, partitions: 1 };
        let engine = Engine::new(settings, Arc::new(NoBacking));
        Self { engine: engine.expect("an empty store can be read") }
    }

    pub(crate) fn deploy(
        &mut self,
        tenant_id: &str,
        deployment: &VersionedDeployment,
    ) -> Result<(), Rejected> {
        let command = deployment_command("rehearsal", tenant_id, deployment, false);
        command.and_then(|it| self.execute(it)).map(drop).map_err(|error| Rejected(error.message))
    }

    pub(crate) fn import(
        &mut self,
        source: &str,
        tenant_id: &str,
        hierarchy: &Hierarchy,
    ) -> ImportResult {
        let command = import_command(source, tenant_id, hierarchy, true);
        let mut result =
            import_result(hierarchy.root_key(), command.and_then(|it| self.execute(it)));
        if let Some(reason) = &mut result.reason {
            reason.push_str(" (checked against the source's definitions alone)");
        }
        result
    }

    fn execute(&mut self, payload: Payload) -> Result<Payload, GatewayError> {
        let mut outcome = Outcome::default();
        let command = Command::new(NO_KEY, payload);
        self.engine.process(command, Some(RequestId(1)), SystemClock.now_ms(), &mut outcome);
        let response = outcome.effects.into_iter().find_map(|effect| match effect {
            Effect::Respond { response, .. } => Some(response),
            _ => None,
        });
        match response {
            Some(Response::Accepted { payload, .. }) => Ok(*payload),
            Some(Response::Rejected { intent, rejection }) => {
                Err(GatewayError::rejected(intent, &rejection))
            }
            _ => Err(GatewayError::unexpected_response("a dry run")),
        }
    }
}
