//! Sends a case as each kind of caller, and checks the responses and the effects.

use std::collections::BTreeSet;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures::FutureExt;
use serde_json::json;
use skep_protocol::access::{Ids, Permission, Rights};

use super::client::{Caller, Reply, is_triggered_stream};
use super::server::{Server, State};
use super::subjects::Subjects;
use super::table::{Case, Denial, Grant, Needs};

const OTHER_TENANT: &str = "blue";

/// A stream that never has data fails its case after this time, and does not hang the test.
const CASE_TIMEOUT: Duration = Duration::from_secs(120);

struct Walk {
    tenant: &'static str,
    server: Server,
    /// A server without data, whose responses reveal nothing.
    empty: Server,
    subjects: Subjects,
}

/// Runs the cases on data of this tenant, and names all that fail.
pub(super) async fn run(cases: &[Case], tenant: &'static str) {
    let (server, empty) = tokio::join!(Server::start(), Server::start());
    let subjects = Subjects::new(&server, tenant).await;
    let mut walk = Walk { tenant, server, empty, subjects };
    let mut failed = Vec::new();
    for case in cases {
        let checks = async {
            walk.denied_callers(case).await;
            walk.allowed_callers(case).await;
        };
        let result = tokio::time::timeout(CASE_TIMEOUT, AssertUnwindSafe(checks).catch_unwind());
        if !matches!(result.await, Ok(Ok(()))) {
            eprintln!("in {}", case.request);
            failed.push(&case.request);
            walk.subjects.renew(&walk.server).await;
        }
    }
    assert!(failed.is_empty(), "of {} cases, these fail: {failed:#?}", cases.len());
    tokio::join!(walk.server.shutdown(), walk.empty.shutdown());
}

/// `ada` of the group `sales`, in one tenant. She has `others` on `*`, unless `grants` has the same permission.
fn user(tenant: &str, grants: &[Grant], others: impl Iterator<Item = Permission>) -> Caller {
    let ids = |permission: Permission| {
        let ids = grants.iter().filter(|it| it.0 == permission).map(|it| it.1.as_str());
        if ids.clone().any(|id| id == "*") { Ids::All } else { ids.collect() }
    };
    let granted = grants.iter().map(|it| (it.0, ids(it.0)));
    Caller::User(Rights {
        tenants: Ids::from_iter([tenant]),
        permissions: others.map(|it| (it, Ids::All)).chain(granted).collect(),
        username: Some("ada".into()),
        groups: Ids::from_iter(["sales"]),
    })
}

fn with_only(tenant: &str, grants: &[Grant]) -> Caller {
    user(tenant, grants, std::iter::empty())
}

/// The tables that differ. A batch operation is no change by itself if it may have no items.
fn changed_tables(case: &Case, before: &State, after: &State) -> BTreeSet<&'static str> {
    let ignores_batches = case.without_permission.contains(&Denial::NoItems);
    let tables = before.data.keys().chain(after.data.keys()).copied();
    let tables = tables.filter(|it| !(ignores_batches && it.starts_with("batch_operation")));
    tables.filter(|it| before.data.get(it) != after.data.get(it)).collect()
}

impl Walk {
    /// The request and its requirements, with the current subjects.
    async fn prepare(&mut self, case: &Case) -> (String, Vec<Vec<Grant>>) {
        let request = self.subjects.fill(&self.server, &case.request).await;
        let mut requirements = case.requirements().to_vec();
        for (_, id) in requirements.iter_mut().flatten() {
            *id = self.subjects.fill(&self.server, id).await;
        }
        (request, requirements)
    }

    async fn denied_callers(&mut self, case: &Case) {
        if case.needs == Needs::Nothing {
            return;
        }
        let (template, requirements) = self.prepare(case).await;
        let request = template.replace("{own}", self.tenant);
        let before = self.server.state().await;

        let reply = self.server.send(&Caller::Anonymous, &request, false).await;
        assert!(reply.status == 401 && !reply.has_read_request_body, "anonymous: {reply:?}");

        let needed = requirements.concat();
        if let Some(denial) = case.without_permission.first() {
            let caller = with_only(self.tenant, &[]);
            // It may be denied before the server looks up which permission this request needs.
            let any = Permission::all().map(|it| (it, "*".to_owned()));
            let lacking: Vec<Grant> = any.chain(needed.clone()).collect();
            self.expect_denial("without rights", &caller, &request, &[*denial], &lacking).await;
        }
        // No other permission replaces a needed one, and neither does the needed one on another resource.
        for lacking in &requirements {
            let is_lacking = |it: &Grant| lacking.iter().any(|grant| grant.0 == it.0);
            let kept = needed.iter().filter(|it| is_lacking(it) && !lacking.contains(it)).cloned();
            let misplaced = lacking.iter().map(|it| (it.0, "another".to_owned()));
            let caller =
                user(self.tenant, &kept.chain(misplaced).collect::<Vec<_>>(), Permission::all());
            let who = format!("with all but {lacking:?}");
            self.expect_denial(&who, &caller, &request, &case.without_permission, lacking).await;
        }
        if let Some(denial) = case.from_other_tenant {
            let caller = user(OTHER_TENANT, &[], Permission::all());
            let request = template.replace("{own}", OTHER_TENANT);
            self.expect_denial("from another tenant", &caller, &request, &[denial], &[]).await;
        }

        if !is_triggered_stream(&request) {
            let after = self.server.state().await;
            let changed = changed_tables(case, &before, &after);
            assert!(changed.is_empty(), "a denial changes {changed:?}");
            assert_eq!(before.management, after.management, "a denial reaches the broker");
        }
    }

    /// `lacking` has the permissions that a 403 may name; without any, it has to name the tenant.
    async fn expect_denial(
        &self,
        who: &str,
        caller: &Caller,
        request: &str,
        denials: &[Denial],
        lacking: &[Grant],
    ) {
        let reply = self.server.send(caller, request, false).await;
        let status = |denial: &Denial| if let Denial::Status(it) = denial { *it } else { 200 };
        let denial = denials.iter().find(|it| status(it) == reply.status);
        let is_right = match denial {
            None => false,
            Some(Denial::Status(403)) => is_discreet_denial(&reply, request, lacking),
            Some(Denial::Status(404)) => reply == self.empty.send(caller, request, false).await,
            Some(Denial::Status(_)) => !reply.has_read_request_body,
            Some(Denial::Empty) => self.shows_nothing(caller, request, &reply).await,
            Some(Denial::NoItems) => {
                let key = reply.body["batchOperationKey"].as_str().unwrap();
                let batch = self.server.admin(&format!("GET /v2/batch-operations/{key}")).await;
                batch["operationsTotalCount"] == 0
            }
        };
        assert!(is_right, "{who}: expected {denials:?}, found {} {}", reply.status, reply.body);
    }

    async fn shows_nothing(&self, caller: &Caller, request: &str, reply: &Reply) -> bool {
        let Some(items) = reply.body.get("items") else {
            return *reply == self.empty.send(caller, request, false).await;
        };
        let page = &reply.body["page"];
        *items == json!([])
            && page["totalItems"].as_u64().unwrap_or(0) == 0
            && page["endCursor"].is_null()
    }

    async fn allowed_callers(&mut self, case: &Case) {
        let alternatives = case.requirements().iter().map(Vec::len).max().unwrap_or(1);
        let members = (0..alternatives).map(|alternative| (Some(self.tenant), alternative));
        let outsider = case.from_other_tenant.is_none().then_some((Some(OTHER_TENANT), 0));
        let anonymous = (case.needs == Needs::Nothing).then_some((None, 0));
        for (tenant, alternative) in members.chain(outsider).chain(anonymous).collect::<Vec<_>>() {
            let (template, requirements) = self.prepare(case).await;
            let request = template.replace("{own}", tenant.unwrap_or_default());
            let grants: Vec<_> =
                requirements.iter().map(|it| it[alternative % it.len()].clone()).collect();
            let caller = match tenant {
                _ if case.needs == Needs::ChaosToken => Caller::ChaosToken,
                Some(tenant) => with_only(tenant, &grants),
                None => Caller::Anonymous,
            };
            let who = format!("in {tenant:?} with {grants:?}");
            let before = if case.changes { Some(self.server.state().await) } else { None };

            let reply = self.server.send(&caller, &request, case.shows).await;
            let is_grpc_ok = request.starts_with("gRPC") && case.status < 300;
            let status = if is_grpc_ok { 200 } else { case.status };
            assert_eq!(reply.status, status, "{who}: {}", reply.body);
            // Otherwise the checks of the denials would hold whatever the server does.
            if case.shows {
                assert!(!self.shows_nothing(&caller, &request, &reply).await, "{who}: no data");
            }
            if let Some(before) = before {
                let after = self.server.state().await;
                let has_effect = !changed_tables(case, &before, &after).is_empty();
                assert!(has_effect || before.management != after.management, "{who}: no effect");
                self.subjects.renew(&self.server).await;
            }
        }
    }
}

/// Whether a 403 gives its reason, and names a resource only if the request does.
fn is_discreet_denial(reply: &Reply, request: &str, lacking: &[Grant]) -> bool {
    let detail = reply.body["detail"].as_str().unwrap_or_default();
    let reveals = |id: &str| {
        let mut words = request.split(|it: char| !it.is_alphanumeric() && !"-_.".contains(it));
        let is_named = detail.contains(&format!("'{id}'")) || detail.contains(&format!(" {id}]"));
        id != "*" && is_named && !words.any(|it| it == id)
    };
    let has_reason = match lacking {
        [] => detail.contains("not assigned to this tenant"),
        _ => lacking.iter().any(|it| detail.contains(&it.0.denial(None))),
    };
    has_reason && !lacking.iter().any(|(_, id)| reveals(id))
}
