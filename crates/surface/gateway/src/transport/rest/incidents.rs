//! Resolution of one incident.

use bytes::Bytes;
use serde_json::Value;
use serde_json::value::RawValue;
use skep_rest_model::incidents::Resolution;
use skep_view::{Values, entity};

use super::search::{listing, lookup, page, search, search_within};
use super::statistics::report;
use crate::error::{ErrorKind, Result};
use crate::json::Json;
use crate::service::query::ViewSearch;
use crate::service::query::statistics::reports;
use crate::service::{Operation as Op, Scope};
use crate::transport::http::{OptionalBody, PathKey, Route, document, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        search("POST /v2/incidents/search", "Search incidents", Op::SearchIncidents, &entity::INCIDENTS),
        lookup("GET /v2/incidents/{incidentKey}", "Get an incident", Op::GetIncident, &entity::INCIDENTS),
        scoped("POST /v2/incidents/{incidentKey}/resolution", "Resolve an incident", Op::ResolveIncident, resolve),
        search_within("POST /v2/process-instances/{processInstanceKey}/incidents/search",
            "Search the incidents of an instance and its children", Op::SearchIncidents,
            (&entity::INCIDENTS, entity::OF_PROCESS_INSTANCE, &entity::PROCESS_INSTANCES)),
        listing(&entity::INCIDENTS, scoped("POST /v2/element-instances/{elementInstanceKey}/incidents/search",
            "Search the incidents within an element instance", Op::SearchIncidents, incidents_of_element)),
        report("POST /v2/incidents/statistics/process-instances-by-error", "Count affected instances by error",
            Op::ReadStatistics, &reports::INCIDENTS_BY_ERROR),
        report("POST /v2/incidents/statistics/process-instances-by-definition",
            "Count the instances with one error by definition", Op::ReadStatistics, &reports::INCIDENTS_BY_DEFINITION),
        report("POST /v2/incidents/statistics/process-instances-by-cause",
            "Count open incidents by definition, element and cause", Op::ReadStatistics, &reports::INCIDENTS_BY_CAUSE)
            .note("A Skep extension. The filters `causeHashCode` and `incidentCauseHashCode` select one group."),
    ]
}

/// The variables of a resolution. Without any, its record is the same as in earlier releases.
pub(super) fn variables(json: Option<&RawValue>) -> Result<Bytes> {
    json.map_or(Ok(Bytes::new()), |json| document("variables", Some(json)))
}

async fn resolve(
    scope: Scope,
    PathKey(incident_key): PathKey,
    OptionalBody(request): OptionalBody<Resolution>,
) -> Result<()> {
    let variables = variables(request.variables.as_deref())?;
    scope.resolve_incident(incident_key, request.operation_reference.0, variables).await
}

/// Incidents of one element instance and its descendants.
async fn incidents_of_element(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let search = ViewSearch::read(&entity::INCIDENTS, &request, Values::Cut)?;
    match scope.get(&entity::ELEMENT_INSTANCES, key).await {
        // A process instance is the element instance of its process.
        Err(error) if error.kind == ErrorKind::NotFound => scope
            .get(&entity::PROCESS_INSTANCES, key)
            .await
            .map_err(|other| if other.kind == ErrorKind::NotFound { error } else { other }),
        found => found,
    }?;
    page(&scope, search.with_key(entity::OF_ELEMENT_INSTANCE, key)).await
}
