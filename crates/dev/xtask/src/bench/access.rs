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
use crate::keycloak::{self, Keycloak};
use crate::shell::run_quietly;
use skep_system_tests::http::Http;
use skep_system_tests::server::Ports;

/// Measurements of each ratio, on new servers.
const ROUNDS: usize = 5;

/// Instances in flight, as in the default workload.
const IN_FLIGHT: u32 = 128;

/// Keycloak's default.
const TOKEN_LIFETIME: Duration = Duration::from_secs(300);

/// Far above the server's own timeouts.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Revocations of which the slowest is reported.
const REVOCATIONS: usize = 10;

/// A server, and the load for it.
type Loaded = (Instance, Run);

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

    let open = || bench.unprotected(binary, "unprotected");
    let mut rows = vec![(
        "CPU per instance, protected / unprotected".to_owned(),
        bench.cpu_ratio(|| Ok([bench.protected()?, open()?]))?,
    )];
    if let Some(baseline) = baseline {
        let ratio = bench.cpu_ratio(|| Ok([open()?, bench.unprotected(baseline, "baseline")?]))?;
        rows.push(("CPU per instance, unprotected / baseline".to_owned(), ratio));
    }
    rows.extend(bench.reads()?);
    let rows: String = rows.iter().map(|(name, value)| format!("| {name} | {value} |\n")).collect();
    Ok(format!("| metric | result |\n|---|---|\n{rows}"))
}

impl Bench<'_> {
    fn file(&self, name: &str) -> String {
        self.folder.join(name).to_string_lossy().into_owned()
    }

    fn empty_data(&self, name: &str) -> PathBuf {
        let data = self.folder.join(name);
        let _ = std::fs::remove_dir_all(&data);
        data
    }

    /// Fills a new data folder while authentication is off, and restarts with it.
    fn start_protected(&self, has_history: bool) -> Result<(Instance, Ports), String> {
        let data = self.empty_data("protected");
        let (mut open, ports) = start(self.binary, &data, &[])?;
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
        start(self.binary, &data, flags.as_flattened())
    }

    /// The median and the range of the ratios of two servers' CPU time per instance.
    ///
    /// Both are under load at the same time: a shared machine drifts by more than they differ.
    fn cpu_ratio(&self, start: impl Fn() -> Result<[Loaded; 2], String>) -> Result<String, String> {
        let mut ratios = Vec::new();
        for round in 1..=ROUNDS {
            let [first, second] = start()?;
            let (first, second) =
                self.load.cpu_side_by_side((&first.0, &first.1), (&second.0, &second.1))?;
            eprintln!("round {round} of {ROUNDS}: {first:.0} us / {second:.0} us");
            ratios.push(first / second);
        }
        ratios.sort_by(f64::total_cmp);
        Ok(format!("{:.2} ({:.2} to {:.2})", ratios[ROUNDS / 2], ratios[0], ratios[ROUNDS - 1]))
    }

    fn workload(&self) -> Run {
        Run::closed_loop(IN_FLIGHT, self.seconds)
    }

    fn unprotected(&self, binary: &Path, name: &str) -> Result<Loaded, String> {
        Ok((start(binary, &self.empty_data(name), &[])?.0, self.workload()))
    }

    fn protected(&self) -> Result<Loaded, String> {
        let login = vec![
            ("SKEP_CA_CERT", self.file("api-ca.crt")),
            ("SKEP_TOKEN_URL", self.keycloak.token_url()),
            ("SKEP_CLIENT_ID", keycloak::WORKER.to_owned()),
            ("SKEP_CLIENT_SECRET", keycloak::SECRET.to_owned()),
        ];
        Ok((self.start_protected(false)?.0, Run { login, ..self.workload() }))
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

fn start(binary: &Path, data: &Path, flags: &[&str]) -> Result<(Instance, Ports), String> {
    let (log, ports) = (data.with_extension("log"), Ports::reserve()?);
    Ok((Instance::launch(Command::new(binary), data, &log, ports, flags)?, ports))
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
