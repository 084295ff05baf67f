//! Element instances and their variables.

use serde_json::Value;
use skep_broker_api::read;
use skep_protocol::AdHocSubProcessInstructionRecord;
use skep_rest_model::ad_hoc::Activation;
use skep_rest_model::instances::SetVariables;
use skep_rest_model::search::{Truncation, WaitState};
use skep_view::entity;

use super::job_records::element_to_activate;
use super::search::{listing, lookup, page, search, search_state, values};
use crate::error::Result;
use crate::json::Json;
use crate::service::query::ViewSearch;
use crate::service::{Operation as Op, Scope};
use crate::transport::http::{Body, OptionalBody, PathKey, Query, Route, document, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        search("POST /v2/element-instances/search", "Search element instances",
            Op::SearchElementInstances, &entity::ELEMENT_INSTANCES),
        lookup("GET /v2/element-instances/{elementInstanceKey}", "Get an element instance",
            Op::GetElementInstance, &entity::ELEMENT_INSTANCES),
        search_state::<read::WaitState, WaitState>("POST /v2/element-instances/wait-states/search", "Search wait states",
            Op::SearchWaitStates),
        scoped("POST /v2/element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation",
            "Activate elements of an ad-hoc sub-process", Op::ActivateAdHocElements, activate),
        scoped("PUT /v2/element-instances/{elementInstanceKey}/variables", "Set variables", Op::SetVariables, set_variables),
        listing(&entity::VARIABLES, scoped("POST /v2/variables/search", "Search variables",
            Op::SearchVariables, all_variables)),
        lookup("GET /v2/variables/{variableKey}", "Get a variable", Op::GetVariable, &entity::VARIABLES),
    ]
}

async fn activate(
    scope: Scope,
    PathKey(key): PathKey,
    Body(request): Body<Activation>,
) -> Result<()> {
    let elements = request.elements.into_iter().map(element_to_activate);
    let record = AdHocSubProcessInstructionRecord {
        activate_elements: elements.collect::<Result<_, _>>()?,
        cancel_remaining_instances: request.cancel_remaining_instances.unwrap_or(false),
        ..AdHocSubProcessInstructionRecord::default()
    };
    scope.activate_ad_hoc_elements(key, record).await
}

async fn all_variables(
    scope: Scope,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    page(&scope, ViewSearch::read(&entity::VARIABLES, &request, values(&truncation))?).await
}

async fn set_variables(
    scope: Scope,
    PathKey(key): PathKey,
    Body(request): Body<SetVariables>,
) -> Result<()> {
    let variables = document("variables", Some(&request.variables))?;
    let reference = request.operation_reference.0;
    let local = request.local.unwrap_or(false);
    scope.set_variables(key, local, reference, variables).await.map(drop)
}
