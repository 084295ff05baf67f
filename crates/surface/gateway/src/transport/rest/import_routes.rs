//! The routes of imports and exports.

use skep_rest_model::Items;
use skep_rest_model::imports::{
    DeploymentPage, HierarchyPage, HoldPage, ImportResult, ImportedDeployment, MessagePage,
    ResumedImports,
};
use skep_view::entity;

use super::imports;
use super::search::search;
use crate::service::Operation as Op;
use crate::transport::http::{Route, route};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    const LARGE: &str = "A Skep extension. Its body may be larger than that of other requests.";
    const PAGED: &str = "A Skep extension. Repeat it with `after` until `next` is null.";
    vec![
        route("POST /v2/imports/deployments", "Deploy files with given version numbers", imports::deployment)
            .returns::<ImportedDeployment>().note(LARGE),
        route("POST /v2/imports/instances", "Import call hierarchies as suspended", imports::instances)
            .returns::<Items<ImportResult>>().note(LARGE),
        route("POST /v2/imports/messages", "Import buffered messages", imports::messages)
            .returns::<Items<ImportResult>>().note(LARGE),
        route("POST /v2/imports/definitions", "List the imported definitions whose start events are closed", imports::holds)
            .returns::<HoldPage>().note(PAGED),
        route("POST /v2/imports/readback", "Read imported hierarchies under their source keys", imports::readback)
            .returns::<HierarchyPage>().note("A Skep extension. It may return only the first ones; ask again for the rest."),
        route("POST /v2/imports/suspended", "List the imports that wait for their resumption", imports::suspended)
            .returns::<HierarchyPage>().note(PAGED),
        route("POST /v2/imports/resumption", "Open imported start events, and resume imported hierarchies", imports::resume)
            .returns::<ResumedImports>().note("A Skep extension."),
        search("POST /v2/imported-keys/search", "Search the keys that entities had in their source",
            Op::SearchImportedKeys, &entity::IMPORTED_KEYS).note("A Skep extension."),
        route("POST /v2/exports/deployments", "Export deployed files with their version numbers",
            imports::export_deployments).returns::<DeploymentPage>().note(PAGED),
        route("POST /v2/exports/messages", "Export buffered messages", imports::export_messages)
            .returns::<MessagePage>().note(PAGED),
        route("POST /v2/exports/instances", "Export running call hierarchies", imports::export_instances)
            .returns::<HierarchyPage>().note(PAGED),
    ]
}
