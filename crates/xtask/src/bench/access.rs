//! The cost of access control: CPU time per instance, the latency of restricted searches, and the delay of a revocation.
//!
//! Tokens come from a real Keycloak. The protected server has 10 000 authorizations, 1 000 of them the caller's.

mod fixture;
mod searches;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use super::load::{Load, Run};
use super::system::Instance;
use crate::http::Http;
use crate::keycloak::{self, Keycloak};
use crate::server::{Ports, Server};
use crate::shell::run_quietly;

/// Servers alternate this often, because machines drift.
const ROUNDS: usize = 5;

/// Instances in flight, as in the default workload.
const IN_FLIGHT: u32 = 128;

/// Keycloak's default.
const TOKEN_LIFETIME: Duration = Duration::from_secs(300);

/// Far above the server's own timeouts.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Revocations of which the slowest is reported.
const REVOCATIONS: usize = 10;

struct Bench<'a> {
    binary: &'a Path,
    load: &'a Load,
    keycloak: Keycloak,
    folder: PathBuf,
    seconds: u32,
}

/// Measures, and returns a table in Markdown.
pub(super) fn run(
    binary: &Path,
    baseline: Option<&Path>,
    load: &Load,
    target: &Path,
    seconds: u32,
) -> Result<String, String> {
    let folder = load.folder.join("access");
    let _ = std::fs::remove_dir_all(&folder);
    run_quietly(
        Command::new(binary)
            .args(["cluster", "certificates", "--hosts", "127.0.0.1", "--out"])
            .arg(&folder),
    )?;
    let keycloak = Keycloak::start(&target.join("compat/keycloak"), TOKEN_LIFETIME)?;
    let bench = Bench { binary, load, keycloak, folder, seconds };

    let (mut protected, mut unprotected) = (Vec::new(), Vec::new());
    for round in 1..=ROUNDS {
        let open = bench.cpu_unprotected(binary)?;
        let closed = bench.cpu_protected()?;
        let earlier = baseline.map(|it| bench.cpu_unprotected(it)).transpose()?;
        eprintln!(
            "round {round}: {open:.1} us unprotected, {closed:.1} us protected, baseline {earlier:.1?}"
        );
        protected.push(closed / open);
        unprotected.extend(earlier.map(|earlier| open / earlier));
    }
    let mut rows =
        vec![("CPU per instance, protected / unprotected".to_owned(), spread(protected))];
    if baseline.is_some() {
        rows.push(("CPU per instance, unprotected / baseline".to_owned(), spread(unprotected)));
    }
    rows.extend(bench.reads()?);
    let rows: String = rows.iter().map(|(name, value)| format!("| {name} | {value} |\n")).collect();
    Ok(format!("| metric | result |\n|---|---|\n{rows}"))
}

/// The median of ratios, and their range.
fn spread(mut ratios: Vec<f64>) -> String {
    ratios.sort_by(f64::total_cmp);
    format!("{:.2} ({:.2} to {:.2})", ratios[ratios.len() / 2], ratios[0], ratios[ratios.len() - 1])
}

impl Bench<'_> {
    fn file(&self, name: &str) -> String {
        self.folder.join(name).to_string_lossy().into_owned()
    }

    fn empty_data(&self) {
        let _ = std::fs::remove_dir_all(self.folder.join("data"));
    }

    fn start(&self, binary: &Path, flags: &[&str]) -> Result<(Instance, Ports), String> {
        let (data, log, ports) =
            (self.folder.join("data"), self.folder.join("server.log"), Ports::free()?);
        let server = Server::start(binary, &data, &log, ports, flags)?;
        Ok((Instance::of(server, &data, &log, ports), ports))
    }

    /// Fills a new data folder while authentication is off, and restarts with it.
    fn start_protected(&self, has_history: bool) -> Result<(Instance, Ports), String> {
        self.empty_data();
        let (mut open, ports) = self.start(self.binary, &[])?;
        fixture::authorize(ports)?;
        if has_history {
            fixture::fill(self.binary, ports, &self.folder.join("models"))?;
        }
        open.stop()?;
        let flags = [
            ["--tls-cert", &self.file("server.crt")],
            ["--tls-key", &self.file("server.key")],
            // This task's own HTTP client has no TLS, whose constant cost would only lower the ratios of searches.
            ["--rest-tls=false", "--management-tls=false"],
            ["--open-metrics", "--auth=oidc"],
            ["--oidc-issuer-uri", &self.keycloak.issuer()],
            ["--oidc-audiences", keycloak::AUDIENCE],
            ["--oidc-client-id-claim", "client_id"],
        ];
        self.start(self.binary, flags.as_flattened())
    }

    fn cpu(&self, server: &Instance, login: Vec<(&'static str, String)>) -> Result<f64, String> {
        let run = Run { in_flight: IN_FLIGHT, seconds: self.seconds, login, ..Run::default() };
        self.load.run(server, &run)?.number("server.cpuUsPerInstance")
    }

    fn cpu_unprotected(&self, binary: &Path) -> Result<f64, String> {
        self.empty_data();
        self.cpu(&self.start(binary, &[])?.0, Vec::new())
    }

    fn cpu_protected(&self) -> Result<f64, String> {
        let login = vec![
            ("SKEP_CA_CERT", self.file("api-ca.crt")),
            ("SKEP_TOKEN_URL", self.keycloak.token_url()),
            ("SKEP_CLIENT_ID", keycloak::WORKER.to_owned()),
            ("SKEP_CLIENT_SECRET", keycloak::SECRET.to_owned()),
        ];
        self.cpu(&self.start_protected(false)?.0, login)
    }

    fn reads(&self) -> Result<Vec<(String, String)>, String> {
        eprintln!("creating {} instances to search in ...", fixture::INSTANCES);
        let (_server, ports) = self.start_protected(true)?;
        let login = |client| {
            Ok::<_, String>(
                Http::to(ports.rest, REQUEST_TIMEOUT).with_token(self.keycloak.token(client)?),
            )
        };
        let (admin, user) = (login(keycloak::OPERATOR)?, login(keycloak::WORKER)?);
        let mut rows = searches::compare(&admin, &user)?;
        let mut slowest = Duration::ZERO;
        for _ in 0..REVOCATIONS {
            slowest = slowest.max(revoke(&admin, &user)?);
        }
        let name = format!("from a revocation to the first denial, slowest of {REVOCATIONS}");
        rows.push((name, format!("{} ms", slowest.as_millis())));
        Ok(rows)
    }
}

/// Grants a permission, and returns the time from the request that revokes it until it has no effect.
fn revoke(admin: &Http, user: &Http) -> Result<Duration, String> {
    let wait_until = |is_allowed: bool| {
        let start = Instant::now();
        while user.is_ok("/v2/roles/admin") != is_allowed {
            if start.elapsed() > REQUEST_TIMEOUT {
                return Err(format!(
                    "a changed authorization has no effect after {REQUEST_TIMEOUT:?}"
                ));
            }
        }
        Ok(())
    };
    let created = admin.post(
        "/v2/authorizations",
        &fixture::authorization(keycloak::WORKER, "ROLE", "*", &["READ"]),
    )?;
    wait_until(true)?;
    let start = Instant::now();
    admin.delete(&format!(
        "/v2/authorizations/{}",
        created["authorizationKey"].as_str().unwrap_or_default()
    ))?;
    wait_until(false)?;
    Ok(start.elapsed())
}
