//! The identity API over the real engine, and the rights that follow from it.

mod people;
mod replica;

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use skep_broker_api::Environment;
use skep_env::{Clock, SystemClock};
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::access::{Ids, Rights};
use skep_protocol::{EntityType, IdentityRecord, permission};

use super::*;
use crate::backend::Backend;
use crate::service::access::Principal;
use crate::service::identity::{IdentityOptions, Initialization};
use crate::service::{AccessPolicy, Address};
use crate::testing::user;

const MAX_AGE: Duration = Duration::from_secs(30);

/// The system clock, with a monotonic time that a test can advance.
#[derive(Debug, Default)]
struct SkippingClock(AtomicU64);

impl Clock for SkippingClock {
    fn now_ms(&self) -> i64 {
        SystemClock.now_ms()
    }

    fn monotonic_us(&self) -> u64 {
        SystemClock.monotonic_us() + self.0.load(Ordering::Relaxed)
    }
}

/// A gateway that makes every check.
struct Protected {
    gateway: Gateway,
    router: Router,
    clock: Arc<SkippingClock>,
}

async fn broker() -> RunningNode {
    let config = BrokerConfig { partitions: 2, allows_purge: true, ..BrokerConfig::default() };
    RunningNode::start(config, Environment::system()).await.unwrap()
}

fn configured(rows: impl IntoIterator<Item = IdentityRecord>) -> Initialization {
    let mut data = Initialization::default();
    rows.into_iter().for_each(|row| data.add(row, Some("secret".to_owned())).unwrap());
    data
}

fn administrator(name: &str) -> IdentityRecord {
    IdentityRecord::entity(EntityType::Role, "admin").with_member(EntityType::User, name)
}

impl Protected {
    /// With the administrator `root`.
    async fn start(backend: impl Backend) -> Self {
        Self::start_with(backend, true).await
    }

    async fn start_with(backend: impl Backend, has_tenants: bool) -> Self {
        let policy = AccessPolicy {
            authenticates: true,
            authorizes: true,
            has_tenants,
            ..AccessPolicy::default()
        };
        let address = Address { host: "127.0.0.1".to_owned(), port: 26_500 };
        let clock = Arc::new(SkippingClock::default());
        let gateway = Gateway::with_policy(Arc::new(backend), clock.clone(), address, policy);
        let options = IdentityOptions {
            max_age: MAX_AGE,
            has_identity_provider: false,
            excludes_stored_users: false,
            excludes_clients: true,
            excludes_token_groups: true,
        };
        tokio::spawn(gateway.follow_identity(options));
        assert!(gateway.initialize_identity(&configured([administrator("root")])).await.unwrap());
        gateway.finish_initialization();
        Self { router: router(gateway.clone()), gateway, clock }
    }

    /// Behind a provider whose tokens name only users.
    async fn with_oidc(node: RunningNode, data: &Initialization) -> Self {
        let address = Address { host: "127.0.0.1".to_owned(), port: 26_500 };
        let policy = AccessPolicy { authenticates: true, ..AccessPolicy::default() };
        let clock = Arc::new(SkippingClock::default());
        let gateway = Gateway::with_policy(Arc::new(node), clock.clone(), address, policy);
        tokio::spawn(gateway.follow_identity(IdentityOptions {
            max_age: MAX_AGE,
            has_identity_provider: true,
            excludes_stored_users: true,
            excludes_clients: true,
            excludes_token_groups: true,
        }));
        gateway.initialize_identity(data).await.unwrap();
        gateway.finish_initialization();
        Self { router: router(gateway.clone()), gateway, clock }
    }

    /// Sends `METHOD /path` below `/v2`.
    async fn by(&self, caller: &Arc<Principal>, endpoint: &str, body: Value) -> (u16, Value) {
        let (method, path) = endpoint.split_once(' ').unwrap();
        let request = Request::builder().method(method).uri(format!("/v2{path}"));
        let request = request.extension(caller.clone()).header("content-type", "application/json");
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let (status, body) = send(&self.router, request.body(body.into()).unwrap()).await;
        (status.as_u16(), body)
    }

    async fn status(&self, endpoint: &str, body: Value) -> u16 {
        self.by(&user("root"), endpoint, body).await.0
    }

    async fn ok(&self, endpoint: &str, body: Value) -> Value {
        let (status, body) = self.by(&user("root"), endpoint, body).await;
        assert!(status < 300, "{endpoint}: {body}");
        body
    }

    async fn create(&self, list: &str, id: &str) {
        let body = match list {
            "user" => json!({"username": id, "password": "secret"}),
            _ => json!({format!("{list}Id"): id, "name": id}),
        };
        self.ok(&format!("POST /{list}s"), body).await;
    }

    async fn put(&self, path: &str) {
        self.ok(&format!("PUT {path}"), Value::Null).await;
    }

    async fn grant(&self, words: &str) -> String {
        let created = self.ok("POST /authorizations", authorization(words)).await;
        created["authorizationKey"].as_str().unwrap().to_owned()
    }

    fn rights(&self, principal: &Arc<Principal>) -> Arc<Rights> {
        self.gateway.identity().unwrap().rights(principal).unwrap()
    }
}

/// `OWNER_TYPE OWNER RESOURCE_TYPE PERMISSION RESOURCE`.
fn authorization(words: &str) -> Value {
    let words: Vec<_> = words.split(' ').collect();
    json!({
        "ownerType": words[0], "ownerId": words[1], "resourceType": words[2], "permissionTypes": [words[3]],
        "resourceId": words[4],
    })
}

fn column(page: &Value, field: &str) -> String {
    let values = page["items"].as_array().unwrap().iter().map(|it| it[field].as_str().unwrap());
    values.collect::<Vec<_>>().join(" ")
}

fn token(id: &str, claims: Value) -> Arc<Principal> {
    Arc::new(Principal { id: id.to_owned(), claims: Some(claims), ..Principal::default() })
}

#[tokio::test]
async fn rights_are_the_union_over_all_memberships_and_go_with_them() {
    let api = Protected::start(broker().await).await;
    for (list, id) in [("user", "ada"), ("group", "sales"), ("role", "clerk"), ("tenant", "red")] {
        api.create(list, id).await;
    }
    for path in ["/groups/sales/users/ada", "/roles/clerk/groups/sales", "/tenants/red/roles/clerk"]
    {
        api.put(path).await;
        assert_eq!(api.status(&format!("PUT {path}"), Value::Null).await, 409);
    }
    api.grant("USER ada PROCESS_DEFINITION READ_PROCESS_INSTANCE order").await;
    let key = api.grant("ROLE clerk PROCESS_DEFINITION READ_PROCESS_INSTANCE invoice").await;
    let (ada, read) = (user("ada"), permission!(ProcessDefinition: ReadProcessInstance));
    let expected = Rights {
        tenants: Ids::from_iter(["red"]),
        permissions: [(read, Ids::from_iter(["invoice", "order"]))].into(),
        username: Some("ada".into()),
        groups: Ids::from_iter(["sales"]),
    };
    assert_eq!(*api.rights(&ada), expected);
    assert!(Arc::ptr_eq(&api.rights(&ada), &api.rights(&user("ada"))), "they are cached");
    let client = Arc::new(Principal { is_client: true, ..(*ada).clone() });
    assert_eq!(*api.rights(&client), Rights::default());

    let me = api.by(&ada, "GET /authentication/me", Value::Null).await.1;
    assert_eq!((&me["roles"], &me["tenants"][0]["name"]), (&json!(["clerk"]), &json!("red")));
    let own = api.by(&ada, "POST /authentication/me/authorizations/search", json!({})).await.1;
    assert_eq!(column(&own, "resourceId"), "order invoice");
    let mut check = json!({
        "username": "ada", "permission": "read_process_instance", "resourceId": "invoice", "tenantId": "red",
    });
    let yes = api.by(&ada, "POST /authorizations/check", check.clone()).await.1;
    assert_eq!((&yes["allowed"], &yes["authorizationKeys"]), (&json!(true), &json!([key])));
    assert!(
        yes["reasons"][0].as_str().unwrap().ends_with("user 'ada' > group 'sales' > role 'clerk'")
    );
    assert_eq!(api.by(&user("bob"), "POST /authorizations/check", check.clone()).await.0, 403);
    check["tenantId"] = json!("<default>");
    assert_eq!(api.ok("POST /authorizations/check", check).await["allowed"], false);

    let all = authorization("GROUP sales PROCESS_DEFINITION READ_PROCESS_INSTANCE *");
    api.ok(&format!("PUT /authorizations/{key}"), all).await;
    assert_eq!(*api.rights(&ada).ids(read), Ids::All);
    api.ok("DELETE /groups/sales", Value::Null).await;
    assert_eq!(api.status(&format!("GET /authorizations/{key}"), Value::Null).await, 404);
    api.create("group", "sales").await;
    assert_eq!(column(&api.ok("POST /groups/sales/roles/search", json!({})).await, "roleId"), "");
    let rights = api.rights(&ada);
    assert_eq!((rights.ids(read), &rights.tenants), (&Ids::from_iter(["order"]), &Ids::None));
}

#[tokio::test]
async fn default_roles_have_their_documented_rights() {
    let api = Protected::start(broker().await).await;
    let root = api.rights(&user("root"));
    assert_eq!(root.permissions, Rights::unrestricted().permissions);
    assert_eq!(root.tenants, Ids::from_iter(["<default>"]));
    api.create("user", "ada").await;
    api.put("/roles/task-worker/users/ada").await;
    let worker = api.rights(&user("ada"));
    let properties = Ids::from_iter(["assignee", "candidateGroups", "candidateUsers"]);
    assert_eq!(
        (worker.permissions.len(), worker.ids(permission!(UserTask: Claim))),
        (3, &properties)
    );
    let filter = json!({"filter": {"ownerId": "rpa", "resourceIds": ["*", "x"], "resourcePropertyNames": []}});
    let found = api.ok("POST /authorizations/search", filter).await;
    assert_eq!(column(&found, "resourceType"), "PROCESS_DEFINITION RESOURCE");
}

#[tokio::test]
async fn a_default_role_can_leave_the_default_tenant() {
    let node = broker().await;
    let api = Protected::start(node.clone()).await;
    api.create("user", "ada").await;
    api.put("/roles/task-worker/users/ada").await;
    for (method, status, is_member) in
        [("PUT", 409, true), ("DELETE", 204, false), ("DELETE", 404, false), ("PUT", 204, true)]
    {
        let endpoint = format!("{method} /tenants/%3Cdefault%3E/roles/task-worker");
        assert_eq!(api.status(&endpoint, Value::Null).await, status);
        let restarted = Protected::start(node.clone()).await;
        for it in [&api, &restarted] {
            assert_eq!(it.rights(&user("ada")).has_tenant(""), is_member, "{endpoint}");
        }
    }
}

#[tokio::test]
async fn tokens_get_rights_through_mapping_rules_and_their_groups() {
    let api = Protected::start(broker().await).await;
    for (id, claim, value, role) in
        [("path", "$.realm.roles", "ops", "rpa"), ("plain", "is.staff", "true", "connectors")]
    {
        let rule =
            json!({"mappingRuleId": id, "name": id, "claimName": claim, "claimValue": value});
        api.ok("POST /mapping-rules", rule).await;
        api.put(&format!("/roles/{role}/mapping-rules/{id}")).await;
    }
    // A caller with a token may name a group that is not stored.
    let external = "PUT /roles/readonly-admin/groups/%2Fsales";
    assert_eq!(api.status(external, Value::Null).await, 404);
    assert_eq!(api.by(&token("root", json!({})), external, Value::Null).await.0, 204);
    let roles = async |caller| {
        api.by(&caller, "GET /authentication/me", Value::Null).await.1["roles"].take()
    };
    assert_eq!(
        roles(token("a", json!({"realm": {"roles": ["dev", "ops"]}}))).await,
        json!(["rpa"])
    );
    assert_eq!(roles(token("a", json!({"is.staff": true}))).await, json!(["connectors"]));
    assert_eq!(roles(token("a", json!({"is": {"staff": true}, "realm": "ops"}))).await, json!([]));
    let groups = Some(vec!["/sales".to_owned()]);
    let seller = Arc::new(Principal { groups, ..(*token("a", json!({}))).clone() });
    assert_eq!(roles(seller).await, json!(["readonly-admin"]));

    let staff = token("a", json!({"is.staff": true}));
    assert!(api.rights(&staff).allows(permission!(Message: Create), "paid"));
    for needed in [
        permission!(ProcessDefinition: CreateProcessInstance),
        permission!(ProcessDefinition: ReadProcessInstance),
    ] {
        assert!(api.rights(&staff).allows(needed, "order"));
    }
    api.ok("DELETE /mapping-rules/plain", Value::Null).await;
    assert!(api.rights(&staff).permissions.is_empty());

    let password = crate::service::identity::Password::generate().unwrap();
    api.gateway.create_administrator(&password, true).await.unwrap();
    assert_eq!(roles(user("admin")).await, json!(["admin"]));
    assert_eq!(roles(token("admin", json!({}))).await, json!([]));
}

#[tokio::test]
async fn every_operation_needs_its_permission() {
    let api = Protected::start(broker().await).await;
    for (list, id) in [("user", "ada"), ("group", "a"), ("group", "b")] {
        api.create(list, id).await;
    }
    api.put("/groups/b/clients/worker").await;
    api.grant("USER ada GROUP READ a").await;
    api.grant("USER ada GROUP UPDATE a").await;
    let (ada, name) = (user("ada"), json!({"name": "n"}));
    for (endpoint, body, expected) in [
        ("GET /groups/a", Value::Null, 200),
        ("PUT /groups/a", name.clone(), 200),
        ("PUT /groups/a/clients/worker", Value::Null, 204),
        ("DELETE /groups/a", Value::Null, 403),
        ("GET /groups/b", Value::Null, 403),
        ("GET /groups/missing", Value::Null, 403),
        ("PUT /groups/b", name, 403),
        ("DELETE /groups/b/clients/worker", Value::Null, 403),
        ("POST /groups", json!({"groupId": "c", "name": "c"}), 403),
        ("PUT /roles/admin/users/ada", Value::Null, 403),
        ("PUT /tenants/%3Cdefault%3E/users/ada", Value::Null, 403),
        ("PUT /users/ada", json!({"password": "other"}), 403),
        ("DELETE /mapping-rules/any", Value::Null, 403),
        ("POST /authorizations", authorization("USER ada GROUP READ b"), 403),
        ("GET /authorizations/1", Value::Null, 403),
    ] {
        assert_eq!(api.by(&ada, endpoint, body).await.0, expected, "{endpoint}");
    }
    for (list, expected) in [
        ("groups", 1),
        ("groups/a/clients", 1),
        ("groups/b/clients", 0),
        ("groups/missing/clients", 0),
        ("users", 0),
        ("roles", 0),
        ("tenants", 0),
        ("authorizations", 0),
    ] {
        let page = api.by(&ada, &format!("POST /{list}/search"), json!({})).await.1;
        assert_eq!(page["page"]["totalItems"], expected, "{list}");
    }
}

#[tokio::test]
async fn a_claim_path_with_a_hyphen_is_rejected_with_the_form_that_works() {
    let api = Protected::start(broker().await).await;
    let rule = |path: &str| json!({"mappingRuleId": "r", "name": "r", "claimName": path, "claimValue": "v"});
    let (dotted, bracketed) =
        ("$.resource_access.order-app.roles", "$.resource_access['order-app'].roles");
    let (_, problem) = api.by(&user("root"), "POST /mapping-rules", rule(dotted)).await;
    assert!(problem.to_string().contains(bracketed), "{problem}");
    api.ok("POST /mapping-rules", rule(bracketed)).await;
}

#[tokio::test]
async fn bad_changes_are_rejected() {
    let api = Protected::start(broker().await).await;
    api.create("role", "clerk").await;
    let named = |field: &str, id: &str| json!({field: id, "name": "n"});
    let rule = json!({"mappingRuleId": "r", "name": "r", "claimName": "$[", "claimValue": "v"});
    for (endpoint, body, expected) in [
        ("POST /roles", named("roleId", "clerk"), 409),
        ("POST /roles", named("roleId", "admin"), 409),
        ("POST /roles", named("roleId", "a b"), 400),
        ("POST /roles", named("roleId", "search"), 400),
        ("POST /roles", json!({"roleId": "r", "name": " "}), 400),
        ("POST /tenants", named("tenantId", &"t".repeat(32)), 400),
        ("POST /users", json!({"username": "u", "password": ""}), 400),
        ("POST /mapping-rules", rule, 400),
        ("PUT /roles/admin", json!({"name": "n"}), 400),
        ("PUT /roles/missing", json!({"name": "n"}), 404),
        ("DELETE /tenants/%3Cdefault%3E", Value::Null, 400),
        ("DELETE /tenants/%3Cdefault%3E/roles/admin", Value::Null, 400),
        ("DELETE /authorizations/1", Value::Null, 400),
        ("PUT /roles/clerk/users/missing", Value::Null, 404),
        ("PUT /roles/missing/clients/worker", Value::Null, 404),
        ("DELETE /roles/clerk/clients/worker", Value::Null, 404),
        ("POST /roles/missing/users/search", json!({}), 404),
        ("POST /authorizations", authorization("ROLE rpa USER READ *"), 400),
        ("POST /authorizations", authorization("ROLE missing USER READ *"), 404),
        ("POST /authorizations", authorization("ROLE clerk USER ACCESS *"), 400),
        ("POST /authorizations", authorization("ROLE clerk USER_TASK READ assignee"), 400),
        ("POST /authorizations/check", json!({"username": "u", "permission": "READ"}), 400),
    ] {
        assert_eq!(api.status(endpoint, body.clone()).await, expected, "{endpoint} {body}");
    }
}

#[tokio::test]
async fn no_change_locks_out_the_last_administrator() {
    let node = broker().await;
    let basic = Protected::start(node.clone()).await;
    basic.create("user", "root").await;
    let rule = |value: &str| json!({"name": "n", "claimName": "team", "claimValue": value});
    let mut new = rule("ops");
    new["mappingRuleId"] = json!("ops");
    basic.ok("POST /mapping-rules", new).await;
    basic.put("/roles/admin/mapping-rules/ops").await;
    assert_eq!(basic.status("DELETE /roles/admin/users/root", Value::Null).await, 409);
    let password = crate::service::identity::Password::generate().unwrap();
    basic.gateway.create_administrator(&password, true).await.unwrap();

    let oidc = Protected::with_oidc(node, &Initialization::default()).await;
    for (endpoint, body, expected) in [
        ("POST /users", json!({"username": "root", "password": "secret"}), 403),
        ("DELETE /roles/admin/users/root", Value::Null, 204),
        ("PUT /mapping-rules/ops", rule("ops"), 200),
        ("PUT /mapping-rules/ops", rule("sales"), 409),
        ("DELETE /mapping-rules/ops", Value::Null, 409),
    ] {
        assert_eq!(oidc.status(endpoint, body).await, expected, "{endpoint}");
    }
}

#[tokio::test]
async fn a_configured_user_does_not_lock_out_its_namesake() {
    let data =
        configured([IdentityRecord::entity(EntityType::User, "root"), administrator("root")]);
    let oidc = Protected::with_oidc(broker().await, &data).await;
    let token =
        Arc::new(Principal { excludes_stored_user: true, ..Principal::clone(&user("root")) });
    let (status, me) = oidc.by(&token, "GET /authentication/me", Value::Null).await;
    assert_eq!((status, &me["roles"]), (200, &json!(["admin"])), "{me}");
}

#[tokio::test]
async fn a_member_that_cannot_log_in_is_no_administrator() {
    let node = broker().await;
    let basic = Protected::start(node.clone()).await;
    basic.create("user", "ada").await;
    basic.put("/roles/admin/users/ada").await;
    basic.put("/roles/admin/clients/operator").await;
    // With passwords, `root` is not stored and there are no clients.
    assert_eq!(basic.status("DELETE /users/ada", Value::Null).await, 409);

    // With tokens, `ada` is stored, and none names a client or a group.
    let oidc = Protected::with_oidc(node, &Initialization::default()).await;
    oidc.put("/roles/admin/groups/external").await;
    assert_eq!(oidc.status("DELETE /roles/admin/users/root", Value::Null).await, 409);
    oidc.put("/roles/admin/users/bob").await;
    assert_eq!(oidc.status("DELETE /roles/admin/users/root", Value::Null).await, 204);
}

#[tokio::test]
async fn setup_works_once_and_the_last_administrator_stays() {
    let router = router(crate::testing::real(1).await.0);
    let status = async |endpoint: &str, body: Option<Value>| {
        let (method, path) = endpoint.split_once(' ').unwrap();
        call(&router, method, &format!("/v2{path}"), body).await.0.as_u16()
    };
    let new_user = |name: &str| Some(json!({"username": name, "password": "secret"}));
    assert_eq!(status("POST /setup/user", new_user("ada")).await, 201);
    assert_eq!(status("POST /setup/user", new_user("bob")).await, 403);
    assert_eq!(status("POST /groups", Some(json!({"groupId": "ops", "name": "Ops"}))).await, 201);
    for (endpoint, expected) in [
        ("DELETE /users/ada", 409),
        ("PUT /roles/admin/groups/ops", 204),
        ("DELETE /roles/admin/users/ada", 409),
        ("PUT /groups/ops/users/ada", 204),
        ("DELETE /roles/admin/users/ada", 204),
        ("DELETE /groups/ops/users/ada", 409),
        ("DELETE /groups/ops", 409),
        ("DELETE /users/ada", 409),
        ("PUT /roles/admin/clients/operator", 204),
        ("DELETE /users/ada", 204),
    ] {
        assert_eq!(status(endpoint, None).await, expected, "{endpoint}");
    }
}

#[tokio::test]
async fn without_multi_tenancy_other_tenants_stay_out_of_reach() {
    let api = Protected::start_with(broker().await, false).await;
    api.create("tenant", "red").await;
    api.ok("PUT /tenants/red/roles/admin", Value::Null).await;
    let rights = api.gateway.identity().unwrap().rights(&user("root")).unwrap();
    assert!(rights.has_tenant("") && !rights.has_tenant("red"));
}

#[tokio::test]
async fn a_tenant_with_a_start_timer_is_not_deleted() {
    let api = Protected::start(broker().await).await;
    api.create("tenant", "red").await;
    api.put("/tenants/red/roles/admin").await;
    let timer = "<timerEventDefinition><timeCycle>R/PT1H</timeCycle></timerEventDefinition>";
    for (event, expected) in [(timer, 409), ("", 204)] {
        let xml = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"><process id="tick" isExecutable="true">
                <startEvent id="start">{event}</startEvent></process></definitions>"#
        );
        let part = "--b\r\nContent-Disposition: form-data; name";
        let body = format!(
            "{part}=resources; filename=\"tick.bpmn\"\r\n\r\n{xml}\r\n{part}=tenantId\r\n\r\nred\r\n--b--\r\n"
        );
        let request =
            Request::builder().method("POST").uri("/v2/deployments").extension(user("root"));
        let request = request.header("content-type", "multipart/form-data; boundary=b");
        let (status, deployed) = send(&api.router, request.body(body.into()).unwrap()).await;
        assert_eq!(status.as_u16(), 200, "{deployed}");
        api.create("tenant", "blue").await;
        api.ok("DELETE /tenants/blue", Value::Null).await;
        assert_eq!(api.status("DELETE /tenants/red", Value::Null).await, expected);
    }
}

#[tokio::test]
async fn a_user_keeps_what_an_update_leaves_out() {
    let api = Protected::start(broker().await).await;
    let ada =
        json!({"username": "ada", "password": "secret", "name": "Ada", "email": "ada@example.com"});
    api.ok("POST /users", ada).await;
    let hash = || api.gateway.identity().unwrap().password_hash("ada").unwrap();
    let first = hash().unwrap();
    let updated = api.ok("PUT /users/ada", json!({"email": "", "password": ""})).await;
    assert_eq!(updated, json!({"username": "ada", "name": "Ada", "email": null}));
    assert_eq!(hash(), Some(first.clone()));
    api.ok("PUT /users/ada", json!({"password": "other"})).await;
    assert!(hash().is_some_and(|it| it != first && it.starts_with("$argon2id$")));
    api.ok("DELETE /users/ada", Value::Null).await;
    assert_eq!(hash(), None);
}

#[tokio::test]
async fn configured_members_have_to_exist() {
    let api = Protected::start(broker().await).await;
    api.create("user", "stored").await;
    let group =
        IdentityRecord::entity(EntityType::Role, "rpa").with_member(EntityType::Group, "nothing");
    let members = ["stored", "nobody", "new"].map(administrator);
    let data = configured(
        members.into_iter().chain([group, IdentityRecord::entity(EntityType::User, "new")]),
    );
    let known = api.gateway.without_unknown_members(&data).await.unwrap();
    let members: Vec<&str> = known.rows().map(|it| it.member_id.as_str()).collect();
    assert_eq!(members, ["stored", "new", ""]);
}

#[tokio::test]
async fn configured_rows_are_applied_once_and_survive_a_purge() {
    let node = broker().await;
    let api = Protected::start(node.clone()).await;
    let role = |id: &str| IdentityRecord::entity(EntityType::Role, id);
    let named = |id: &str| IdentityRecord { name: "Configured".to_owned(), ..role(id) };
    let early = role("late").with_member(EntityType::Client, "worker");
    let data = configured([early, named("deleted"), named("kept")]);
    api.create("role", "kept").await;
    api.gateway.initialize_identity(&data).await.unwrap();
    api.ok("DELETE /roles/deleted", Value::Null).await;
    api.create("role", "late").await;
    node.manage(skep_broker_api::ManageRequest::Purge { dry_run: false }).await.unwrap();
    api.gateway.initialize_identity(&data).await.unwrap();

    let api = Protected::start(node).await;
    assert_eq!(api.status("GET /roles/deleted", Value::Null).await, 404);
    assert_eq!(api.ok("GET /roles/kept", Value::Null).await["name"], "kept");
    let members = api.ok("POST /roles/late/clients/search", json!({})).await;
    assert_eq!(column(&members, "clientId"), "worker");
}
