//! Every route of the console.

use skep_rest_model::batch_operations::CreatedBatchOperation;
use skep_rest_model::console::{
    ClusterPage, Documentation, InstancePage, LintReport, People, Rates, Rights,
};
use skep_rest_model::resources::Form;

use super::{
    changes, cluster, corrections, download, files, forms, instance, lint, rates, redirects,
    rights, tasks,
};
use crate::service::Operation as Op;
use crate::transport::http::route::{CSV_VARIABLE, tagged};
use crate::transport::http::{Route, Schema, route, scoped};

#[rustfmt::skip]
pub(crate) fn routes() -> Vec<Route> {
    let api = [
        scoped("GET /console/api/instances/{processInstanceKey}", "Get everything about an instance",
            Op::ReadInstancePage, instance::page).returns::<InstancePage>(),
        scoped("GET /console/api/rates", "Count started and ended instances by minute", Op::ReadUsageMetrics, rates::rates)
            .returns::<Rates>(),
        scoped("GET /console/api/cluster", "Get brokers, exporters and workers", Op::ReadCluster, cluster::cluster)
            .returns::<ClusterPage>(),
        scoped("GET /console/api/rights", "Get the caller's rights", Op::GetCaller, rights::rights).returns::<Rights>(),
        scoped("POST /console/api/people", "Look up or search the display names of people", Op::GetCaller, rights::people)
            .returns::<People>(),
        scoped("POST /console/api/corrections", "Correct process instances, each atomically", Op::CreateBatch,
            corrections::create).returns::<CreatedBatchOperation>(),
        scoped("POST /console/api/lint", "Validate a model without deploying it", Op::LintResource, lint::lint)
            .returns::<LintReport>().errors(&[501]),
        route("GET /console/api/forms/latest", "Get the latest version of a form, if there is one", forms::latest)
            .returns::<Form>().responds(204, None),
        scoped("GET /console/api/user-tasks/{userTaskKey}/documentation", "Get the documentation of a task's element",
            Op::GetUserTask, tasks::documentation).returns::<Documentation>(),
        route("GET /console/api/changes", "Stream changed keys", changes::changes).serves("text/event-stream"),
        route("GET /console/api/csv/{*list}", "Download the search `/v2/{list}/search` as CSV", download::csv)
            .parameter(("search", "The body of the search request, as JSON.", Schema::of::<String>()))
            .parameter(CSV_VARIABLE).serves("text/csv").errors(&[404, 500, 501, 504]).needs_login(),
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
