//! `cargo xtask login-test`: the official clients and the console log in against a real Keycloak.
//!
//! All cases run in parallel. Each has its own server with TLS, OIDC and no clock skew.

mod browser;
mod clients;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::json;

use super::{Session, Verdict, conclude, toolchains};
use crate::keycloak::{self, Keycloak};
use crate::profile::Profile;
use crate::shell::{self, Outcome, run_quietly};
use crate::workspace;
use skep_system_tests::server::{Ports, Server};

/// Lifetime of access tokens.
const TOKEN_LIFETIME: Duration = Duration::from_secs(5);

/// The name of the case that has no worker.
const CONSOLE: &str = "console";

/// Arguments of `cargo xtask login-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only cases with this in their name, such as `java`, `stream` or `console`
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Test this `skep` instead of a new build
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
}

/// Runs the cases and prints a table.
pub(crate) fn run(options: &Options) -> Outcome {
    let is_chosen = |name: &str| options.only.as_ref().is_none_or(|only| name.contains(only));
    let cases: Vec<_> = clients::CASES.iter().filter(|case| is_chosen(case.name)).collect();
    if cases.is_empty() && !is_chosen(CONSOLE) {
        let known = clients::CASES.map(|case| case.name).join(", ");
        return Err(format!("--only matches no case; there are {known}, {CONSOLE}"));
    }
    let mut tools = vec!["java", "mvn", "curl"];
    tools.extend(cases.iter().flat_map(|case| case.suite.tools.iter().copied()));
    toolchains::require("the login test", &tools)?;

    let root = workspace::root();
    let target = workspace::target()?;
    let binary = Profile::Debug.build_unless(options.binary.as_deref())?;
    let session =
        Session { root: &root, target: &target, binary: &binary, against: None, searches: None };
    let builds = cases.iter().map(|case| case.suite.build(&root, &target));
    let builds = builds.collect::<Result<Vec<_>, _>>()?;
    let setup = Setup::create(&session)?;
    println!("Keycloak is at {}; logs are in {}", setup.keycloak.issuer(), setup.folder.display());

    let verdicts: Result<Vec<_>, _> = std::thread::scope(|scope| {
        let setup = &setup;
        let mut threads = Vec::new();
        for (case, places) in cases.iter().zip(&builds) {
            threads.push(
                scope.spawn(move || setup.run(case.name, |node| case.verify(places, setup, node))),
            );
        }
        if is_chosen(CONSOLE) {
            threads
                .push(scope.spawn(|| setup.run(CONSOLE, |node| Ok(browser::verify(setup, node)))));
        }
        threads.into_iter().map(|thread| thread.join()).collect()
    });
    super::report(&verdicts.map_err(|_| "a case panicked")?)
}

/// What all cases share.
struct Setup<'a> {
    session: &'a Session<'a>,
    keycloak: Keycloak,
    folder: PathBuf,
}

/// The server of one case.
struct Node {
    ports: Ports,
    /// The case's own folder, with the server's data and log.
    folder: PathBuf,
}

impl Node {
    fn rest_url(&self) -> String {
        format!("https://localhost:{}", self.ports.rest)
    }

    fn log(&self) -> PathBuf {
        self.folder.join("server.log")
    }
}

impl<'a> Setup<'a> {
    /// Writes the servers' certificate and settings, and starts Keycloak.
    fn create(session: &'a Session<'a>) -> Result<Self, String> {
        let folder = session.target.join("compat/login");
        let _ = std::fs::remove_dir_all(&folder);
        run_quietly(
            Command::new(session.binary)
                .args(["cluster", "certificates", "--hosts", "localhost,127.0.0.1", "--out"])
                .arg(&folder),
        )?;
        let settings = json!({"camunda.security.initialization": {"default-roles": {
            "admin": {"clients": [keycloak::OPERATOR]},
            "connectors": {"clients": [keycloak::WORKER]},
            "readonly-admin": {"groups": [keycloak::GROUP]},
        }}});
        write(&folder.join("skep.yaml"), &settings.to_string())?;
        write(&folder.join("secret"), keycloak::SECRET)?;
        let keycloak = Keycloak::start(&session.target.join("compat/keycloak"), TOKEN_LIFETIME)?;
        Ok(Self { session, keycloak, folder })
    }

    fn file(&self, name: &str) -> String {
        self.folder.join(name).to_string_lossy().into_owned()
    }

    /// Runs a case on a new server, and prints its report.
    fn run(
        &self,
        name: &'static str,
        case: impl FnOnce(&Node) -> Result<String, String>,
    ) -> (&'static str, Verdict) {
        let started = Instant::now();
        let report = self.serve(name).and_then(|(_server, node)| case(&node));
        (name, conclude(name, report.map(|text| (text, started.elapsed()))))
    }

    fn serve(&self, name: &str) -> Result<(Server, Node), String> {
        let node = Node { ports: Ports::reserve()?, folder: self.folder.join(name) };
        std::fs::create_dir_all(&node.folder).map_err(shell::cannot("create", &node.folder))?;
        let flags = [
            ["--config", &self.file("skep.yaml")],
            ["--tls-cert", &self.file("server.crt")],
            ["--tls-key", &self.file("server.key")],
            // This task's own HTTP client has no TLS.
            ["--management-tls=false", "--open-metrics"],
            ["--auth", "oidc"],
            ["--oidc-issuer-uri", &self.keycloak.issuer()],
            ["--oidc-audiences", keycloak::AUDIENCE],
            ["--oidc-clock-skew", "0s"],
            ["--oidc-username-claim", "preferred_username"],
            ["--oidc-client-id-claim", "client_id"],
            ["--oidc-groups-claim", "groups"],
            ["--oidc-client-id", keycloak::CONSOLE],
            ["--oidc-client-secret-file", &self.file("secret")],
        ];
        let data = node.folder.join("data");
        let server = Server::start(
            self.session.binary,
            &data,
            &node.log(),
            node.ports,
            flags.as_flattened(),
        )?;
        Ok((server, node))
    }
}

fn write(file: &Path, text: &str) -> Outcome {
    std::fs::write(file, text).map_err(shell::cannot("write", file))
}
