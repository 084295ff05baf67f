//! A real Keycloak on loopback, with one realm for the login test and the benchmark.

use std::fs::File;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::shell::{self, run_quietly};
use skep_system_tests::http::Http;
use skep_system_tests::server::Ports;

const VERSION: &str = "26.7.3";
const REALM_PATH: &str = "/realms/skep";
const TOKEN_PATH: &str = "/protocol/openid-connect/token";

/// Marks a complete installation.
const INSTALLED: &str = "installed";

/// Longest start, on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(600);

pub(crate) const AUDIENCE: &str = "skep-api";

/// The secret of every client, and the password of [`USER`].
pub(crate) const SECRET: &str = "only-for-this-test";

/// Clients with service accounts. The tokens of [`STRANGER`] lack the audience.
pub(crate) const OPERATOR: &str = "operator";
pub(crate) const WORKER: &str = "worker";
pub(crate) const STRANGER: &str = "stranger";

/// The client for the console's login; it requires PKCE.
pub(crate) const CONSOLE: &str = "console";

/// A user in the group [`GROUP`].
pub(crate) const USER: &str = "clerk";
pub(crate) const GROUP: &str = "accounting";

/// A running Keycloak; it is stopped on drop.
pub(crate) struct Keycloak {
    child: Child,
    port: u16,
}

impl Keycloak {
    /// Installs it from Maven Central into `folder`, and starts it with an empty database.
    pub(crate) fn start(folder: &Path, token_lifetime: Duration) -> Result<Self, String> {
        let home = folder.join(format!("keycloak-{VERSION}"));
        let failed = |error| format!("cannot set up {}: {error}", home.display());
        if !home.join(INSTALLED).exists() {
            install(folder, &home)?;
        }
        let _ = std::fs::remove_dir_all(home.join("data"));
        std::fs::create_dir_all(home.join("data/import")).map_err(failed)?;
        let realm = realm(token_lifetime).to_string();
        std::fs::write(home.join("data/import/skep-realm.json"), realm).map_err(failed)?;

        let port = Ports::reserve()?.rest;
        let log = folder.join("keycloak.log");
        let output = File::create(&log).map_err(failed)?;
        let child = script(&home)
            .args(["start", "--optimized", "--http-enabled", "true", "--hostname-strict", "false"])
            .args(["--http-host", "127.0.0.1", "--http-port", &port.to_string()])
            .args(["--cache", "local", "--import-realm"])
            .stdin(Stdio::null())
            .stderr(output.try_clone().map_err(failed)?)
            .stdout(output)
            .spawn()
            .map_err(failed)?;
        let mut keycloak = Self { child, port };
        let (http, started) = (Http::to(port, Duration::from_secs(5)), Instant::now());
        while !http.is_ok(&format!("{REALM_PATH}/.well-known/openid-configuration")) {
            if !matches!(keycloak.child.try_wait(), Ok(None)) || started.elapsed() > START_TIMEOUT {
                return Err(format!("Keycloak did not start: see {}", log.display()));
            }
            std::thread::sleep(Duration::from_millis(500));
        }
        Ok(keycloak)
    }

    pub(crate) fn issuer(&self) -> String {
        format!("http://127.0.0.1:{}{REALM_PATH}", self.port)
    }

    pub(crate) fn token_url(&self) -> String {
        format!("{}{TOKEN_PATH}", self.issuer())
    }

    /// An access token of a service account.
    pub(crate) fn token(&self, client: &str) -> Result<String, String> {
        let form = [
            ("grant_type", "client_credentials"),
            ("client_id", client),
            ("client_secret", SECRET),
        ];
        let response = Http::to(self.port, START_TIMEOUT)
            .post_form(&format!("{REALM_PATH}{TOKEN_PATH}"), &form)?;
        let token = response["access_token"].as_str().map(str::to_owned);
        token.ok_or_else(|| format!("Keycloak gave no token: {response}"))
    }
}

impl Drop for Keycloak {
    fn drop(&mut self) {
        // The script forwards SIGTERM to its JVM. SIGKILL would leave that running.
        if matches!(self.child.try_wait(), Ok(None)) {
            let _ = run_quietly(Command::new("kill").args(["-TERM", &self.child.id().to_string()]));
        }
        let _ = self.child.wait();
    }
}

fn script(home: &Path) -> Command {
    let mut command = Command::new(home.join("bin/kc.sh"));
    // Keycloak looks for SSSD on the system's D-Bus; this address has no socket.
    command.env("DBUS_SYSTEM_BUS_ADDRESS", format!("unix:path={}", home.join("no-bus").display()));
    // A short run does not repay the optimising compiler.
    command.env("JAVA_OPTS_APPEND", "-XX:TieredStopAtLevel=1");
    command
}

fn install(folder: &Path, home: &Path) -> Result<(), String> {
    std::fs::create_dir_all(folder).map_err(shell::cannot("create", folder))?;
    run_quietly(
        Command::new("mvn")
            .args(["-q", "-B", "dependency:copy", "-DoutputDirectory=."])
            .arg(format!("-Dartifact=org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz"))
            .current_dir(folder),
    )?;
    let archive = format!("keycloak-quarkus-dist-{VERSION}.tar.gz");
    run_quietly(Command::new("tar").args(["xzf", &archive]).current_dir(folder))?;
    run_quietly(script(home).args(["build", "--db", "dev-file"])).map_err(|error| {
        format!("{error}\nKeycloak {VERSION} needs Java 25 or later: set JAVA_HOME to such a JDK")
    })?;
    std::fs::write(home.join(INSTALLED), "").map_err(shell::cannot("write to", home))
}

fn realm(token_lifetime: Duration) -> Value {
    let mapper = |kind: &str, config: Value| json!({"name": kind, "protocol": "openid-connect", "protocolMapper": kind, "config": config});
    let audience = mapper(
        "oidc-audience-mapper",
        json!({"included.custom.audience": AUDIENCE, "access.token.claim": "true"}),
    );
    let groups = mapper(
        "oidc-group-membership-mapper",
        json!({"claim.name": "groups", "full.path": "false", "access.token.claim": "true", "id.token.claim": "true"}),
    );
    let service = |id: &str, mappers: &[&Value]| json!({"clientId": id, "secret": SECRET, "serviceAccountsEnabled": true, "protocolMappers": mappers});
    json!({
        "realm": "skep",
        "enabled": true,
        "accessTokenLifespan": token_lifetime.as_secs(),
        "groups": [{"name": GROUP}],
        "users": [{
            "username": USER, "enabled": true, "groups": [GROUP],
            "email": "clerk@example.org", "firstName": "Test", "lastName": "Clerk",
            "credentials": [{"type": "password", "value": SECRET}],
        }],
        "clients": [
            service(OPERATOR, &[&audience]),
            service(WORKER, &[&audience]),
            service(STRANGER, &[]),
            {
                "clientId": CONSOLE, "secret": SECRET, "redirectUris": ["*"],
                "attributes": {"pkce.code.challenge.method": "S256", "post.logout.redirect.uris": "+"},
                "protocolMappers": [audience, groups],
            },
        ],
    })
}
