//! Every route of the console, with the schemas of its responses.

use skep_view::{Values, entity};

use super::{changes, cluster, download, files, instance, rates, redirects, rights};
use crate::service::query::statistics::reports;
use crate::transport::http::openapi::Schema::{
    self, Any, Boolean, Extended, Group, Integer, List, Map, Nullable, Object, Optional, Page, Row,
    Text, Time,
};
use crate::transport::http::route::{CSV_VARIABLE, Route, route, tagged};

#[rustfmt::skip]
pub(crate) fn routes() -> Vec<Route> {
    let api = [
        route("GET /console/api/instances/{processInstanceKey}", "Get everything about an instance", instance::page)
            .returns(INSTANCE),
        route("GET /console/api/rates", "Count started and ended instances by minute", rates::rates).returns(RATES),
        route("GET /console/api/cluster", "Get brokers, exporters and workers", cluster::cluster).returns(CLUSTER),
        route("GET /console/api/rights", "Get the caller's rights", rights::rights).returns(rights::RIGHTS),
        route("GET /console/api/changes", "Stream changed keys", changes::changes).serves("text/event-stream"),
        route("GET /console/api/csv/{*list}", "Download the search `/v2/{list}/search` as CSV", download::csv)
            .parameter(("search", "The body of the search request, as JSON.", Text)).parameter(CSV_VARIABLE)
            .serves("text/csv").errors(&[404, 500, 501, 504]).needs_login(),
    ];
    let mut pages = vec![
        route("GET /", "Redirect a browser to the console", redirects::root).responds(303, None).errors(&[404])
            .public(),
    ];
    pages.extend(["/console", "/console/", "/console/{*path}"].map(|path| {
        Route::new("GET", path, "Get a page or an asset", files::file).serves("*/*").errors(&[404]).public()
    }));
    let old = ["/operate", "/operate/", "/operate/{*path}", "/tasklist", "/tasklist/", "/tasklist/{*path}"];
    pages.extend(old.map(|path| {
        Route::new("GET", path, "Redirect an Operate or Tasklist URL", redirects::follow).responds(303, None).public()
    }));
    let api = api.map(|it| it.note("For the console only: it can change with any version."));
    tagged([("Console", api.into()), ("Console", pages)])
}

#[rustfmt::skip]
const INSTANCE: Schema = Object(&[
    ("instance", Row(&entity::PROCESS_INSTANCES, Values::Alone)),
    ("callHierarchy", List(&Group(&reports::CALL_HIERARCHY))),
    ("elementInstances", Page(&Row(&entity::ELEMENT_INSTANCES, Values::Cut))),
    ("incidents", Page(&Row(&entity::INCIDENTS, Values::Cut))),
    ("variables", Page(&Row(&entity::VARIABLES, Values::Cut))), ("jobs", Page(&Row(&entity::JOBS, Values::Cut))),
    ("userTasks", Page(&Row(&entity::USER_TASKS, Values::Cut))),
    ("messageSubscriptions", Page(&Row(&entity::MESSAGE_SUBSCRIPTIONS, Values::Cut))),
    ("decisions", Page(&Row(&entity::DECISION_INSTANCES, Values::Cut))),
    ("called", Page(&Row(&entity::PROCESS_INSTANCES, Values::Cut))),
    ("waitStates", Extended(&Page(&Any), &[("problem", Optional(&Text))])), ("sequenceFlows", List(&Any)),
    ("workers", Map(&Object(&[("connected", Integer), ("waiting", Integer)]))), ("position", Text),
]);

#[rustfmt::skip]
const RATES: Schema = Object(&[
    ("minutes", List(&Object(&[("at", Time), ("started", Integer), ("ended", Integer)]))),
]);

#[rustfmt::skip]
const REPLICA: Schema = Object(&[
    ("partitionId", Integer), ("role", Text), ("isHealthy", Boolean), ("view", Nullable(&Object(&[("state", Text),
    ("lagRecords", Integer), ("lagMs", Integer)]))),
]);

#[rustfmt::skip]
const BROKER: Schema = Object(&[
    ("nodeId", Integer), ("version", Nullable(&Text)), ("isReachable", Boolean),
    ("disk", Nullable(&Object(&[("freeBytes", Integer), ("totalBytes", Integer)]))), ("faults", List(&Any)),
    ("partitions", List(&REPLICA)),
]);

#[rustfmt::skip]
const WORKLOAD: Schema = Object(&[
    ("jobType", Text), ("connected", Integer), ("waiting", Integer), ("taken", Integer), ("failed", Integer),
    ("unauthorized", Optional(&List(&Text))),
]);

#[rustfmt::skip]
const CLUSTER: Schema = Object(&[
    ("version", Text), ("clusterSize", Integer), ("partitionsCount", Integer), ("brokers", List(&BROKER)),
    ("exporters", List(&Object(&[("name", Text), ("phase", Text), ("partitions", List(&Any))]))),
    ("workers", List(&WORKLOAD)), ("missing", List(&Text)),
]);
