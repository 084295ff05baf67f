//! Every route is measured, or is listed here as one that does not read the view.

use std::collections::BTreeSet;

use super::*;

/// Commands, exports, cluster variables, job limits, timers, documents, static pages, the endless stream of changes, and
/// the audit log, which is empty without authentication.
const NOT_MEASURED: &str = "
    POST /v2/deployments, POST /v2/resources/{}/deletion,
    POST /v2/expression/evaluation, POST /v2/decision-definitions/evaluation, POST /v2/conditionals/evaluation,
    POST /v2/decision-definitions/dry-run,
    POST /v2/imports/deployments, POST /v2/imports/instances, POST /v2/imports/readback, POST /v2/imports/suspended,
    POST /v2/imports/messages, POST /v2/imports/definitions, POST /v2/exports/messages,
    POST /v2/imports/resumption, POST /v2/exports/deployments, POST /v2/exports/instances,
    POST /v2/process-instances, POST /v2/process-instances/{}/cancellation, POST /v2/process-instances/{}/deletion,
    POST /v2/process-instances/{}/business-id-assignment, POST /v2/process-instances/{}/modification,
    POST /v2/process-instances/{}/migration, POST /v2/process-instances/{}/suspension,
    POST /v2/process-instances/{}/resumption, POST /v2/process-instances/{}/incident-resolution,
    POST /v2/process-instances/cancellation, POST /v2/process-instances/suspension, POST /v2/process-instances/deletion,
    POST /v2/process-instances/migration, POST /v2/process-instances/modification,
    POST /v2/process-instances/incident-resolution, POST /v2/jobs/batch-update,
    POST /v2/batch-operations/{}/cancellation, POST /v2/batch-operations/{}/suspension,
    POST /v2/batch-operations/{}/resumption,
    POST /v2/global-task-listeners, PUT /v2/global-task-listeners/{}, DELETE /v2/global-task-listeners/{},
    POST /v2/decision-instances/{}/deletion, POST /v2/decision-instances/deletion,
    POST /v2/connectors/webhook-paths/assignment, POST /v2/connectors/webhook-paths/claim,
    PUT /v2/connectors/webhook-problems/{}, POST /v2/connectors/tokens/swap,
    POST /v2/cluster-variables/global, GET /v2/cluster-variables/global/{}, PUT /v2/cluster-variables/global/{},
    DELETE /v2/cluster-variables/global/{}, POST /v2/cluster-variables/tenants/{},
    GET /v2/cluster-variables/tenants/{}/{}, PUT /v2/cluster-variables/tenants/{}/{},
    DELETE /v2/cluster-variables/tenants/{}/{},
    POST /v2/secrets/list, POST /v2/secrets/resolve, POST /v2/agent-instances, PATCH /v2/agent-instances/{},
    POST /v2/documents, POST /v2/documents/batch, GET /v2/documents/{}, DELETE /v2/documents/{},
    POST /v2/documents/{}/links, GET /v2/documents/{}/shared,
    PUT /v2/element-instances/{}/variables, POST /v2/element-instances/ad-hoc-activities/{}/activation,
    POST /v2/jobs/activation, PATCH /v2/jobs/{}, POST /v2/jobs/{}/completion, POST /v2/jobs/{}/failure,
    GET /v2/job-limits, GET /v2/job-limits/{}, PUT /v2/job-limits/{}, DELETE /v2/job-limits/{},
    POST /v2/job-limits/{}/pause, POST /v2/job-limits/{}/resume,
    POST /v2/jobs/{}/error, POST /v2/incidents/{}/resolution,
    GET /v2/timers/{}, PATCH /v2/timers/{}, POST /v2/timers/{}/firing, DELETE /v2/buffered-messages/{},
    POST /v2/messages/publication, POST /v2/messages/correlation, POST /v2/signals/broadcast,
    PATCH /v1/user-tasks/{}, POST /v1/user-tasks/{}/completion, POST /v1/user-tasks/{}/assignment,
    DELETE /v1/user-tasks/{}/assignee,
    PATCH /v2/user-tasks/{}, POST /v2/user-tasks/{}/completion, POST /v2/user-tasks/{}/assignment,
    DELETE /v2/user-tasks/{}/assignee,
    POST /v2/audit-logs/search, GET /v2/audit-logs/{}, POST /v2/user-tasks/{}/audit-logs/search,
    GET /, GET /console, GET /console/, GET /console/{}, GET /operate, GET /operate/, GET /operate/{}, GET /tasklist,
    GET /tasklist/, GET /tasklist/{}, GET /console/api/changes, POST /console/api/corrections, POST /console/api/lint,
    GET /console/api/forms/latest";

/// A path with `with` in place of each parameter.
pub(super) fn filled(path: &str, mut with: impl FnMut(&str) -> String) -> String {
    let segments = path.split('/').map(|segment| match segment.strip_prefix('{') {
        Some(name) => with(name.trim_end_matches('}')),
        None => segment.to_owned(),
    });
    segments.collect::<Vec<_>>().join("/")
}

/// Methods and paths that a router serves. Axum lists its paths only in its debug output, and their methods in the `Allow`
/// header of a 405.
async fn served(router: &Router) -> BTreeSet<String> {
    let debug = format!("{router:?}");
    let mut served = BTreeSet::new();
    for path in debug.split('"').filter(|text| text.starts_with('/')) {
        let uri = filled(path, |_| "1".to_owned());
        let refused = respond(router, "TRACE", &uri, &Value::Null).await;
        let allowed = refused.headers().get("allow").map_or("", |it| it.to_str().unwrap());
        for method in allowed.split(',').filter(|it| !["", "HEAD"].contains(it)) {
            served.insert(format!("{method} {}", filled(path, |_| "{}".to_owned())));
        }
    }
    served
}

pub(super) async fn assert_all_are_read(engine: &Engine, reads: &[Read]) {
    let measured = reads.iter().map(|read| filled(&read.route, |_| "{}".to_owned()));
    let listed: BTreeSet<String> =
        measured.chain(NOT_MEASURED.split(',').map(|it| it.trim().to_owned())).collect();
    let mut all = BTreeSet::new();
    for router in routers(engine) {
        all.extend(served(&router).await);
    }
    // Identity data is read from the gateway's memory.
    let identity = "users groups roles tenants mapping-rules authorizations setup";
    let is_identity = |route: &str| {
        route.split('/').nth(2).is_some_and(|list| identity.split(' ').any(|it| it == list))
            || route.ends_with("/me/authorizations/search")
            || route.ends_with("/console/api/rights")
            || route.ends_with("/console/api/people")
    };
    // Administration reads the backup store, the clock and the brokers' memory.
    let administration = "/cluster/ /v2/backups/ /v2/exporting /v2/mode /v2/restore /v2/clock";
    let is_administration = |route: &str| {
        administration
            .split(' ')
            .any(|it| route.split(' ').nth(1).is_some_and(|path| path.starts_with(it)))
    };
    all.retain(|route| !is_identity(route) && !is_administration(route));
    let new: Vec<_> = all.difference(&listed).collect();
    assert!(
        new.is_empty(),
        "add a request for {new:?} to requests.rs, or a command to NOT_MEASURED"
    );
    let gone: Vec<_> = listed.difference(&all).collect();
    assert!(gone.is_empty(), "the routers do not list {gone:?}");
}
