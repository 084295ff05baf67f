//! The servers of `--long-running`, and what can be observed of them.

use std::path::Path;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::bench::brokers::Brokers;
use crate::shell::Outcome;
use skep_system_tests::http::Http;

/// `--memory` of each broker.
pub(super) const MEMORY: &str = "256MB";

/// The longest request or wait.
const TIMEOUT: Duration = Duration::from_secs(30 * 60);

pub(super) const POLL: Duration = Duration::from_millis(250);

/// Pause between a response to the neighbour and its next request.
const NEIGHBOUR_PAUSE: Duration = Duration::from_millis(5);

pub(super) struct Site {
    pub(super) brokers: Brokers,
    pub(super) management: Vec<Http>,
}

/// What was seen during a phase.
#[derive(Default)]
pub(super) struct Observed {
    pub(super) duration: Duration,
    /// The latencies of the neighbour, ascending.
    times: Vec<Duration>,
    pub(super) failures: u32,
    pub(super) anonymous_mb: u64,
}

impl Observed {
    pub(super) fn percentile(&self, percent: usize) -> Duration {
        self.times[(self.times.len() * percent).div_ceil(100) - 1]
    }

    /// Two phases as one.
    pub(super) fn and(mut self, other: Self) -> Self {
        self.duration += other.duration;
        self.times.extend(other.times);
        self.times.sort();
        self.failures += other.failures;
        self.anonymous_mb = self.anonymous_mb.max(other.anonymous_mb);
        self
    }
}

/// Repeats a check, also after errors: a busy view refuses searches.
pub(super) fn until(what: &str, holds: impl Fn() -> Result<bool, String>) -> Outcome {
    let started = Instant::now();
    loop {
        match holds() {
            Ok(true) => return Ok(()),
            last if started.elapsed() > TIMEOUT => {
                return Err(format!("timed out waiting for {what}: {last:?}"));
            }
            _ => sleep(POLL),
        }
    }
}

impl Site {
    /// One partition per broker.
    pub(super) fn start(
        binary: &Path,
        folder: &Path,
        first_port: u16,
        count: u16,
    ) -> Result<Self, String> {
        let backups = folder.join("backups").display().to_string();
        // The digest is a phase of its own. A routine one would add seconds of CPU time to whichever sample it meets.
        let arguments =
            ["--memory", MEMORY, "--state-check-interval", "1d", "--backup-dir", &backups];
        let brokers =
            Brokers::start_with(binary, folder, first_port, (count, count.into()), &arguments)?;
        let management = brokers.ports().map(|it| Http::to(it.management, TIMEOUT)).collect();
        Ok(Self { brokers, management })
    }

    /// A REST client with a connection of its own.
    pub(super) fn client(&self) -> Http {
        self.brokers.client(TIMEOUT)
    }

    /// The sum of a metric over all its series and brokers.
    pub(super) fn metric(&self, name: &str) -> Result<u64, String> {
        let value = |line: &str| line.strip_prefix(name)?.rsplit_once(' ')?.1.parse::<u64>().ok();
        self.management
            .iter()
            .map(|it| Ok(it.text("/metrics")?.lines().filter_map(value).sum::<u64>()))
            .sum()
    }

    /// The records of all partitions so far.
    pub(super) fn records(&self) -> Result<u64, String> {
        let partitions = self.management[0].get("/actuator/partitions")?;
        Ok(partitions
            .as_object()
            .into_iter()
            .flatten()
            .filter_map(|(_, it)| it["processedPosition"].as_u64())
            .sum())
    }

    pub(super) fn post_to_all(&self, path: &str, body: &Value) -> Outcome {
        self.management
            .iter()
            .try_for_each(|it| it.succeed("POST", path, &body.to_string()).map(drop))
    }

    /// Runs a phase, while a neighbour creates one small instance after the other.
    pub(super) fn observe(
        &self,
        phase: impl FnOnce() -> Outcome + Send,
    ) -> Result<Observed, String> {
        let (client, started) = (self.client(), Instant::now());
        let (mut times, mut failures, mut anonymous_mb) = (Vec::new(), 0, 0);
        scope(|scope| {
            let phase = scope.spawn(phase);
            while times.is_empty() || !phase.is_finished() {
                let sent = Instant::now();
                let body = json!({"processDefinitionId": "neighbour"});
                failures += u32::from(client.post("/v2/process-instances", &body).is_err());
                times.push(sent.elapsed());
                anonymous_mb = anonymous_mb.max(self.brokers.anonymous_mb().unwrap_or(0));
                sleep(NEIGHBOUR_PAUSE);
            }
            phase.join().unwrap_or_else(|_| Err("a phase panicked".to_owned()))
        })?;
        times.sort();
        Ok(Observed { duration: started.elapsed(), times, failures, anonymous_mb })
    }
}
