//! The acceptance test of access control: every route of every port, as an anonymous caller, a user without the right,
//! a user of another tenant, and a user with exactly the right.
//!
//! The cases are in `tables/`, in the format that `table.rs` describes. Their permissions come from
//! `docs/reference/permissions.md`, `authorizations.md` and `audit-log.md`, not from the code.

mod client;
mod documents;
mod grpc;
mod server;
mod subjects;
mod table;
mod walk;

use std::collections::BTreeSet;

use serde_json::Value;
use skep_protocol::DEFAULT_TENANT;

use self::table::cases;
use super::*;

macro_rules! walks {
    ($($test:ident: $table:literal in $tenant:expr,)*) => {
        const TABLES: &[&str] = &[$($table),*];

        $(#[tokio::test]
        async fn $test() {
            walk::run(&cases($table), $tenant).await;
        })*
    };
}

// The default tenant is stored as an empty id, so process data is walked in it and in a named one.
walks! {
    commands_of_the_default_tenant: "commands" in DEFAULT_TENANT,
    commands_of_a_named_tenant: "commands" in "red",
    reads_of_the_default_tenant: "reads" in DEFAULT_TENANT,
    reads_of_a_named_tenant: "reads" in "red",
    identity_data: "identity" in DEFAULT_TENANT,
    management_port: "management" in DEFAULT_TENANT,
    administration: "administration" in DEFAULT_TENANT,
    public_and_other_routes: "other" in DEFAULT_TENANT,
}

/// The routes of the REST port as `METHOD /path`. A test in `rest_port.rs` checks that the document has exactly the
/// served routes.
fn rest_routes() -> Vec<String> {
    let document: Value = serde_json::from_str(openapi_document()).unwrap();
    let mut routes = Vec::new();
    for (path, operations) in document["paths"].as_object().unwrap() {
        for method in operations.as_object().unwrap().keys() {
            routes.push(format!("{} {path}", method.to_uppercase()));
        }
    }
    routes
}

/// The methods of the registered services, as `gRPC Service/Method`.
async fn grpc_methods() -> Vec<String> {
    // Axum lists its paths only in its debug output.
    let router = format!("{:?}", grpc_router(Arc::new(FakeBroker::echo(1)).gateway()).await);
    let services =
        router.split('"').filter_map(|it| it.strip_prefix('/')?.strip_suffix("/{*rest}"));
    let mut methods = Vec::new();
    for name in services {
        let service = grpc::CONTRACTS.get_service_by_name(name);
        let service = service.unwrap_or_else(|| panic!("add the contract of {name} to grpc.rs"));
        methods
            .extend(service.methods().map(|it| format!("gRPC {}/{}", service.name(), it.name())));
    }
    assert!(methods.contains(&"gRPC Gateway/Topology".to_owned()), "no services in {router}");
    methods
}

/// The route that serves a request: of those that match, the one with the fewest parameters.
fn route_of<'a>(request: &str, routes: &'a BTreeSet<String>) -> Option<&'a String> {
    let [method, target, _] = client::parts(request);
    let endpoint = format!("{method} {}", target.split('?').next().unwrap());
    let matches = |route: &&String| {
        let mut segments = route.split('/').zip(endpoint.split('/'));
        route.split('/').count() == endpoint.split('/').count()
            && segments.all(|(declared, given)| declared == given || declared.starts_with('{'))
    };
    routes.iter().filter(matches).min_by_key(|route| route.matches('{').count())
}

#[tokio::test]
async fn every_route_has_a_case() {
    let rest = rest_routes().into_iter();
    let management = management::routes().into_iter().map(|route| route.endpoint);
    let routes: BTreeSet<String> = rest.chain(management).chain(grpc_methods().await).collect();
    let requests: Vec<String> =
        TABLES.iter().flat_map(|it| cases(it)).map(|it| it.request).collect();
    let walked: BTreeSet<_> = requests.iter().filter_map(|it| route_of(it, &routes)).collect();
    let mut missing: Vec<String> =
        routes.iter().filter(|it| !walked.contains(it)).cloned().collect();

    // The permission of a gRPC search depends on its entity.
    let search = |name| format!(r#"gRPC Search/Search entity: "{name}" history: true"#);
    let searches = skep_view::entity::ALL.iter().map(|entity| search(entity.name));
    missing.extend(searches.filter(|search| !requests.iter().any(|it| it.starts_with(search))));
    assert!(missing.is_empty(), "add a case to server/tests/access/tables for {missing:#?}");
}
