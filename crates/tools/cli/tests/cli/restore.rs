//! Recovery mode and the online restore, on real servers that are killed in between.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use skep_client::Credentials;

use crate::server::{Server, task};

const PASSWORD: &str = "a long password";
const RESTORE: &str = "/v2/restore";

/// Polls for a minute. Other processes do not signal their state.
fn until<T: Debug>(get: impl Fn() -> T, is_reached: impl Fn(&T) -> bool) {
    for _ in 0..3_000 {
        if is_reached(&get()) {
            return;
        }
        pause();
    }
    let last = get();
    assert!(is_reached(&last), "{last:?}");
}

#[allow(clippy::disallowed_methods, reason = "another process has no event to wait for")]
fn pause() {
    std::thread::sleep(Duration::from_millis(20));
}

/// A REST port, and the user who calls it.
struct Api(SocketAddr, Option<&'static str>);

impl Api {
    /// The status is 0 without a response.
    fn send(&self, method: &str, path: &str, body: &Value) -> (u16, Value) {
        let credentials = self.1.map(|user| Credentials::basic(user, PASSWORD).unwrap());
        let server = skep_terminal::server::Server::from(self.0);
        let server = server.with_credentials(credentials.unwrap_or_default());
        let body = (!body.is_null()).then(|| body.to_string());
        let response = server.request((method, path), body.as_deref(), Duration::from_secs(60));
        let (status, text) = response.unwrap().unwrap_or_default();
        (status, serde_json::from_str(&text).unwrap_or_default())
    }

    fn get(&self, path: &str) -> (u16, Value) {
        self.send("GET", path, &Value::Null)
    }

    fn post(&self, expected: u16, path: &str, body: &Value) -> Value {
        let (status, response) = self.send("POST", path, body);
        assert_eq!(status, expected, "{path}: {response}");
        response
    }

    /// One field of every result of a search.
    fn search(&self, entity: &str, field: &str) -> BTreeSet<String> {
        let (_, page) = self.send("POST", &format!("/v2/{entity}/search"), &json!({}));
        let items = page["items"].as_array().into_iter().flatten();
        items.filter_map(|it| Some(it[field].as_str()?.to_owned())).collect()
    }

    fn until_instances(&self, keys: &[&str]) {
        let expected: BTreeSet<_> = keys.iter().map(|it| (*it).to_owned()).collect();
        until(|| self.search("process-instances", "processInstanceKey"), |it| *it == expected);
    }

    fn back_up(&self, id: u64) {
        self.post(202, "/v2/backups/runtime", &json!({"backupId": id}));
        let backup = || self.get(&format!("/v2/backups/runtime/{id}")).1;
        until(backup, |it| it["state"] == "COMPLETED");
    }

    fn enter_recovery_mode(&self) {
        until(|| self.send("PATCH", "/v2/mode?mode=RECOVERING", &Value::Null), |it| it.0 == 200);
        self.until_recovering();
    }

    fn until_recovering(&self) {
        let is_recovering = |it: &Value| it["brokers"][0]["partitions"][0]["state"] == "recovering";
        until(|| self.get("/v2/topology").1, is_recovering);
    }

    /// Waits until the restore with this plan has completed.
    fn until_restored(&self, plan: &Value) {
        let last_change = || self.get("/v2/topology").1["lastCompletedChangeId"].clone();
        until(
            || (last_change(), self.get(RESTORE)),
            |it| it.0 == plan["changeId"] && it.1.0 == 404,
        );
    }
}

/// Starts a broker whose data outlives it.
fn start(folder: &Path, name: &str, options: &[&str]) -> Server {
    let [data, backups] = [name, "backups"].map(|it| folder.join(it).display().to_string());
    let options = [&["--data-dir", &data, "--backup-dir", &backups, "--partitions", "2"], options];
    let has_auth = options[1].contains(&"--auth");
    let password = has_auth.then_some(("SKEP_ADMIN_PASSWORD", PASSWORD));
    Server::start_as("serve", &options.concat(), password.as_slice())
}

#[test]
fn a_protected_server_has_the_users_of_the_backup_afterwards() {
    let folder = tempfile::tempdir().unwrap();
    let user = |name: &str| json!({"username": name, "password": PASSWORD, "name": name, "email": "a@example.com"});
    let server = start(folder.path(), "data", &["--auth", "basic"]);
    let admin = Api(server.rest, Some("admin"));
    admin.post(201, "/v2/users", &user("ada"));
    admin.back_up(1);
    admin.post(201, "/v2/users", &user("bob"));
    admin.enter_recovery_mode();
    drop(server);

    let server = start(folder.path(), "data", &["--auth", "basic"]);
    let [admin, ada, bob] = ["admin", "ada", "bob"].map(|name| Api(server.rest, Some(name)));
    admin.until_recovering();
    let problem = admin.post(503, "/v2/users", &user("eve"));
    assert!(problem["detail"].as_str().unwrap().contains("recovery mode"), "{problem}");
    let selection = json!({"backupIds": [1]});
    Api(server.rest, None).post(401, RESTORE, &selection);
    bob.post(403, RESTORE, &selection);

    let plan = admin.post(202, RESTORE, &selection);
    let anonymous = || Api(server.rest, None).get(RESTORE).0;
    let statuses = || (anonymous(), admin.get(RESTORE).0);
    until(statuses, |&(anonymous, admin)| {
        assert!([0, 401, 503].contains(&anonymous), "access control is off: {anonymous}");
        admin == 404
    });
    admin.until_restored(&plan);
    assert_eq!([&ada, &bob].map(|it| it.get("/v2/authentication/me").0), [200, 401]);
    admin.post(201, "/v2/users", &user("eve"));
    until(|| admin.search("audit-logs", "action"), |it| it.contains("restore"));
    admin.back_up(2);
    server.stop();
}

#[test]
fn a_restore_that_is_killed_again_and_again_completes_and_keeps_the_old_data() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, exported) = (folder.path().join("skep.yaml"), folder.path().join("records"));
    let exporter =
        format!("exporters:\n  all:\n    type: file\n    path: {}\n", exported.display());
    std::fs::write(&settings, exporter).unwrap();
    let restart = || start(folder.path(), "data", &["--config", settings.to_str().unwrap()]);
    let mut server = restart();
    let api = Api(server.rest, None);
    server.deploy("order", &task("start", "pay"));
    let saved = server.create(&["order"]);
    api.back_up(1);
    let later = server.create(&["order"]);
    api.enter_recovery_mode();
    let problem = api.post(503, "/v2/process-instances", &json!({"processDefinitionId": "order"}));
    assert!(problem["detail"].as_str().unwrap().contains("recovery mode"), "{problem}");

    let plan = api.post(202, RESTORE, &json!({}));
    // The pauses only vary the step at which it is killed.
    for pauses in [0, 1, 3, 6, 12] {
        (0..pauses).for_each(|_| pause());
        drop(server);
        server = restart();
    }
    let api = Api(server.rest, None);
    api.until_restored(&plan);
    let new = server.create(&["order"]);
    assert_ne!(new, later);
    api.until_instances(&[&saved, &new]);
    until(|| std::fs::read_to_string(&exported).unwrap_or_default(), |it| it.contains(&new));
    server.stop();

    let earlier = start(folder.path(), "data/restore/previous-1", &[]);
    Api(earlier.rest, None).until_instances(&[&saved, &later]);
    assert!(!folder.path().join("data/restore/previous-2").exists());
}

#[test]
fn a_cluster_is_restored_through_a_gateway_while_a_broker_is_killed() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = [(); 3].map(|()| skep_ports::address().unwrap().to_string());
    let peers = format!("0={},1={},2={}", addresses[0], addresses[1], addresses[2]);
    let broker = |id: &str| {
        start(folder.path(), id, &["--node-id", id, "--peers", &peers, "--replication-factor", "3"])
    };
    let [first, second, third] = ["0", "1", "2"].map(broker);
    let gateway = Server::start_as("gateway", &["--brokers", &addresses.join(",")], &[]);
    let api = Api(gateway.rest, None);
    let until_status =
        |status: &str| until(|| api.get("/cluster/v2/status").1, |it| it["status"] == status);
    until_status("HEALTHY");
    gateway.deploy("order", &task("start", "pay"));
    let saved = gateway.create(&["order"]);
    api.back_up(1);
    gateway.create(&["order"]);
    api.enter_recovery_mode();
    until_status("DOWN");

    let plan = api.post(202, "/cluster/v2/restore", &json!({"backupIds": [1]}));
    drop(third);
    let third = broker("2");
    api.until_restored(&plan);
    until_status("HEALTHY");
    let new = gateway.create(&["order"]);
    for node in [&gateway, &first, &second, &third] {
        Api(node.rest, None).until_instances(&[&saved, &new]);
    }
}
