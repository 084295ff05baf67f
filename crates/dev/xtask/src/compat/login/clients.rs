//! The example workers with TLS and OAuth, configured only through their environment.

use std::process::Command;
use std::time::{Duration, Instant};

use super::{Node, Setup, TOKEN_LIFETIME};
use crate::compat::workers::{self, CHECKS, Check, Fixture, GO, JAVA, NODE, PYTHON};
use crate::compat::{Places, Suite};
use crate::keycloak::{AUDIENCE, OPERATOR, SECRET, WORKER};
use crate::shell::Outcome;
use skep_system_tests::http::Http;

/// Token lifetimes that a worker has to outlast. pyzeebe gives up at the tenth error of some kinds, and
/// pauses for another lifetime before it reopens a stream, so this ends twelve of its streams.
const EXPIRIES: u32 = 24;

/// Pause between two orders.
const ORDER_INTERVAL: Duration = Duration::from_secs(2);

/// Timeout of a request for metrics.
const METRICS_TIMEOUT: Duration = Duration::from_secs(20);

/// A worker, and whether it streams jobs.
#[derive(Clone, Copy)]
pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) suite: Suite,
    streams: bool,
}

/// Go has no streaming case: with a stream, its client 8.5 stops polling and leaves jobs waiting.
pub(super) const CASES: [Case; 7] = [
    Case { name: "java", suite: JAVA, streams: false },
    Case { name: "java-stream", suite: JAVA, streams: true },
    Case { name: "python", suite: PYTHON, streams: false },
    Case { name: "python-stream", suite: PYTHON, streams: true },
    Case { name: "node", suite: NODE, streams: false },
    Case { name: "node-stream", suite: NODE, streams: true },
    Case { name: "go", suite: GO, streams: false },
];

impl Case {
    /// Runs the usual checks of a worker, with the token expiries before the one that stops it.
    pub(super) fn verify(
        &self,
        places: &Places,
        setup: &Setup<'_>,
        node: &Node,
    ) -> Result<String, String> {
        let connection = [
            ["--address", &format!("grpcs://localhost:{}", node.ports.grpc)],
            ["--ca-cert", &setup.file("api-ca.crt")],
            ["--token-url", &setup.keycloak.token_url()],
            ["--client-id", OPERATOR],
            ["--client-secret-file", &setup.file("secret")],
        ];
        let (worker, log) = (self.command(places, setup, node), node.folder.join("worker.log"));
        let mut fixture = Fixture::start(setup.session, connection.as_flattened(), worker, log)?;

        let outlasts = format!("completes orders for {EXPIRIES} token lifetimes");
        let reopens = |fixture: &mut Fixture<'_>| receives_pushed_job(fixture, node);
        let [first @ .., last] = CHECKS;
        let mut checks: Vec<Check<'_>> = first.to_vec();
        checks.push((&outlasts, &outlasts_tokens));
        if self.streams && self.suite.name == NODE.name {
            // The Node SDK never reopens a stream, so its orders came by polling.
            checks.push(("reports why its stream has ended", &reports_expiry));
        } else if self.streams {
            checks.push(("still receives jobs through a stream", &reopens));
        }
        checks.push(last);
        Ok(fixture.check(&checks))
    }

    /// Every client gets a token URL: some would otherwise use their vendor's.
    fn command(&self, places: &Places, setup: &Setup<'_>, node: &Node) -> Command {
        let (ca, token_url) = (setup.file("api-ca.crt"), setup.keycloak.token_url());
        let grpc = format!("localhost:{}", node.ports.grpc);
        let streams = self.streams.to_string();
        let mut command = (self.suite.run)(places);
        workers::clear_client_variables(&mut command);
        // Clients cache tokens in the home directory.
        command.env("HOME", &node.folder);
        match self.suite.name {
            "java-worker" => command
                .env("CAMUNDA_REST_ADDRESS", node.rest_url())
                .env("CAMUNDA_GRPC_ADDRESS", format!("https://{grpc}"))
                .env("CAMUNDA_PREFER_REST", (!self.streams).to_string())
                .env("CAMUNDA_CLIENT_WORKER_STREAM_ENABLED", streams)
                .env("CAMUNDA_CA_CERTIFICATE_PATH", ca)
                .env("CAMUNDA_CLIENT_ID", WORKER)
                .env("CAMUNDA_CLIENT_SECRET", SECRET)
                .env("CAMUNDA_AUTHORIZATION_SERVER_URL", token_url)
                .env("CAMUNDA_TOKEN_AUDIENCE", AUDIENCE)
                // The JVM ignores HOME.
                .env("CAMUNDA_CLIENT_CONFIG_PATH", node.folder.join("credentials")),
            "node-worker" => command
                .env("ZEEBE_GRPC_ADDRESS", format!("grpcs://{grpc}"))
                .env("ZEEBE_CLIENT_WORKER_STREAM_ENABLED", streams)
                .env("CAMUNDA_CUSTOM_ROOT_CERT_PATH", ca)
                .env("CAMUNDA_AUTH_STRATEGY", "OAUTH")
                .env("ZEEBE_CLIENT_ID", WORKER)
                .env("ZEEBE_CLIENT_SECRET", SECRET)
                .env("CAMUNDA_OAUTH_URL", token_url)
                .env("CAMUNDA_ZEEBE_OAUTH_AUDIENCE", AUDIENCE),
            "python-worker" => command
                .env("ZEEBE_ADDRESS", grpc)
                .env("ZEEBE_CLIENT_WORKER_STREAM_ENABLED", streams)
                .env("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", ca)
                .env("CAMUNDA_CLIENT_ID", WORKER)
                .env("CAMUNDA_CLIENT_SECRET", SECRET)
                .env("CAMUNDA_OAUTH_URL", token_url)
                .env("CAMUNDA_TOKEN_AUDIENCE", AUDIENCE)
                // This Keycloak has no TLS.
                .env("OAUTHLIB_INSECURE_TRANSPORT", "1"),
            _ => command
                .env("ZEEBE_ADDRESS", grpc)
                .env("ZEEBE_INSECURE_CONNECTION", "false")
                .env("ZEEBE_CA_CERTIFICATE_PATH", ca)
                .env("ZEEBE_CLIENT_ID", WORKER)
                .env("ZEEBE_CLIENT_SECRET", SECRET)
                .env("ZEEBE_AUTHORIZATION_SERVER_URL", token_url)
                // Keycloak rejects the empty scope that this client sends by default.
                .env("ZEEBE_TOKEN_SCOPE", "profile")
                .env("ZEEBE_TOKEN_AUDIENCE", AUDIENCE),
        };
        command
    }
}

/// The last order is placed after the last expiry.
fn outlasts_tokens(fixture: &mut Fixture<'_>) -> Outcome {
    let started = Instant::now();
    for number in 1.. {
        let is_last = started.elapsed() > TOKEN_LIFETIME * EXPIRIES;
        fixture.pay(&format!("B-{number}"))?;
        if is_last {
            break;
        }
        std::thread::sleep(ORDER_INTERVAL);
    }
    Ok(())
}

/// Streaming workers also poll, so only the server's count shows that a stream is open.
fn receives_pushed_job(fixture: &mut Fixture<'_>, node: &Node) -> Outcome {
    let before = pushed_jobs(node)?;
    workers::poll("a pushed job", || {
        fixture.pay("C-1")?;
        Ok((pushed_jobs(node)? > before).then_some(()))
    })
}

/// On a busy machine, the token can expire before the stream opens.
fn reports_expiry(fixture: &mut Fixture<'_>) -> Outcome {
    let errors = ["credentials of this job stream have expired", "The token has expired"];
    let is_reported = errors.iter().any(|error| fixture.output().contains(error));
    if is_reported { Ok(()) } else { Err("the worker printed no such error".to_owned()) }
}

fn pushed_jobs(node: &Node) -> Result<f64, String> {
    let metrics = Http::to(node.ports.management, METRICS_TIMEOUT).text("/metrics")?;
    let samples = metrics.lines().filter(|line| line.starts_with("skep_jobs_pushed_total"));
    Ok(samples.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum())
}
