//! Process definitions.

use skep_rest_model::Items;
use skep_rest_model::analytics::ProcessAnalytics;
use skep_rest_model::connectors::Connector;
use skep_rest_model::resources::Form;
use skep_rest_model::statistics::ElementCount;
use skep_view::entity;

use super::search::{lookup, search, xml};
use super::statistics::report;
use super::{analytics, forms, statistics};
use crate::error::Result;
use crate::json::Json;
use crate::service::query::statistics::reports;
use crate::service::{Operation as Op, Scope};
use crate::transport::http::{PathKey, Route, Schema, Searchable, scoped};

async fn connectors(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    scope.connectors(key).await
}

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let definitions = &entity::PROCESS_DEFINITIONS;
    vec![
        search("POST /v2/process-definitions/search", "Search process definitions",
            Op::SearchProcessDefinitions, definitions),
        search("POST /v2/process-definitions/startable/search", "Search the definitions that the caller may start",
            Op::SearchStartableProcesses, definitions).note("A Skep extension."),
        lookup("GET /v2/process-definitions/{processDefinitionKey}", "Get a process definition",
            Op::GetProcessDefinition, definitions),
        xml("GET /v2/process-definitions/{processDefinitionKey}/xml", "Download the BPMN file",
            Op::GetProcessDefinition, definitions),
        scoped("GET /v2/process-definitions/{processDefinitionKey}/form", "Get the start form, if there is one",
            Op::GetStartForm, forms::of_process).returns::<Form>().responds(204, None),
        scoped("GET /v2/process-definitions/{processDefinitionKey}/connectors",
            "List connectors, and whether they are served",
            Op::GetProcessDefinition, connectors).returns::<Items<Connector>>().note("A Skep extension."),
        scoped("POST /v2/process-definitions/{processDefinitionKey}/statistics/element-instances",
            "Count the process instances at each element", Op::ReadStatistics, statistics::elements_of_definition)
            .filters(Searchable::Report(&reports::ELEMENTS, &[])).returns::<Items<ElementCount>>(),
        scoped("GET /v2/process-definitions/{processDefinitionKey}/statistics/analytics",
            "Get counts over time, duration percentiles and element metrics", Op::ReadStatistics, analytics::of_definition)
            .note("Skep's own route. It covers the retained history, and counts each event at its own time.")
            .returns::<ProcessAnalytics>(),
        scoped("POST /v2/process-definitions/{processDefinitionKey}/variable-names/search",
            "List the variable names in use", Op::ReadStatistics, statistics::variable_names)
            .searches(Searchable::Report(&reports::VARIABLE_NAMES, &[]), Schema::Group(&reports::VARIABLE_NAMES)),
        report("POST /v2/process-definitions/statistics/process-instances", "Count active instances by process",
            Op::ReadStatistics, &reports::INSTANCES_BY_PROCESS),
        report("POST /v2/process-definitions/statistics/process-instances-by-version",
            "Count active instances by version", Op::ReadStatistics, &reports::INSTANCES_BY_VERSION),
        report("POST /v2/process-definitions/statistics/message-subscriptions", "Count open message subscriptions",
            Op::ReadStatistics, &reports::SUBSCRIPTIONS),
    ]
}
