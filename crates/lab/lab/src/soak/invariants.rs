//! Checks the committed log of a soak against the simulator's invariants.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use skep_check::check::{Calm, Violation};
use skep_env::{Clock, SystemClock};
use skep_terminal::failure::Failure;

use super::Soak;
use crate::cluster::launch;
use crate::cluster::layout::NodeKind;
use crate::cluster::state::ClusterState;
use crate::evidence::{Gathered, States, Unfinished};
use crate::target::states_of;
use crate::zbchaos::RUN_VARIABLE;
use crate::{runner, witness};

/// How long instances may take to end after the last round. A job whose activation response was lost is offered again
/// after ten seconds.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The evidence of a cluster that was started with `--evidence`.
pub(super) struct Invariants {
    pub(super) gathered: Gathered,
    reported: Vec<Violation>,
}

impl Invariants {
    pub(super) fn of(cluster: &ClusterState) -> Option<Self> {
        let gathered = Gathered::of(cluster.evidence.as_ref()?, cluster.partitions_now());
        Some(Self { gathered, reported: Vec::new() })
    }

    /// Returns the new violations after a round. `healed_ms` is when its last fault ended. Only after a round that passed
    /// is the cluster at rest, as some invariants require; then replica states are also compared with a replay of the log.
    pub(super) fn check(
        &mut self,
        soak: &Soak,
        has_passed: bool,
        healed_ms: Option<i64>,
    ) -> Result<Vec<Violation>, Failure> {
        // The states are read first: the records in them reach the evidence files soon after.
        let states = if has_passed { states(soak)? } else { States::new() };
        let now_ms = SystemClock.now_ms();
        let mut violations = self.gathered.look(&states)?;
        let calm = match healed_ms {
            None => Calm::Troubled,
            Some(_) if has_passed => Calm::AtRest,
            Some(_) => Calm::Healed,
        };
        violations.extend(self.gathered.check(
            calm,
            healed_ms.unwrap_or(now_ms),
            now_ms,
            Vec::new(),
        ));
        Ok(self.unreported(violations))
    }

    /// After the last round: completes the jobs of the soak's instances, and checks that all of those end.
    pub(super) fn drain(&mut self, soak: &Soak) -> Result<Vec<Violation>, Failure> {
        let healed_ms = SystemClock.now_ms();
        let (mut violations, mut began) = (Vec::new(), None);
        let left = loop {
            violations.extend(self.gathered.look(&States::new())?);
            let left = self.gathered.unfinished().filter(|it| is_ours(soak.seed, &it.process));
            let left = Vec::from_iter(left);
            let is_late = began.get_or_insert_with(Instant::now).elapsed() > DRAIN_TIMEOUT;
            if left.is_empty() || is_late || soak.stop.is_set() {
                break left;
            }
            complete_jobs(soak, &left)?;
            std::thread::sleep(POLL_INTERVAL);
        };
        let left = left.iter().map(|it| {
            format!(
                "instance {} of {} on partition {}, which the soak started, has not ended ({} jobs)",
                it.key, it.process, it.partition, it.jobs
            )
        });
        let now_ms = SystemClock.now_ms();
        violations.extend(self.gathered.check(Calm::AtRest, healed_ms, now_ms, left.collect()));
        Ok(self.unreported(violations))
    }

    fn unreported(&mut self, mut violations: Vec<Violation>) -> Vec<Violation> {
        violations.retain(|violation| !self.reported.contains(violation));
        self.reported.extend(violations.iter().cloned());
        violations
    }
}

/// Position and digest of every replica that responds.
fn states(soak: &Soak) -> Result<States, Failure> {
    let (cluster, mut states) = (ClusterState::load(soak.target.folder()?)?, States::new());
    for node in cluster.iter().flat_map(|cluster| cluster.of_kind(NodeKind::Broker)) {
        let replicas = states_of(&node.addresses.management.into()).unwrap_or_default();
        for (partition, replica) in replicas.into_iter().flatten() {
            states.entry(partition).or_default().push((replica.position, replica.digest));
        }
    }
    Ok(states)
}

/// The prefix of the run names of a seed.
pub(super) fn run_prefix(seed: u64) -> String {
    format!("soak{seed}n")
}

/// The run in the id of a process, if this soak deployed it.
fn run_of(seed: u64, process: &str) -> Option<&str> {
    let (_, run) = process.split_once('-')?;
    run.starts_with(&run_prefix(seed)).then_some(run)
}

fn is_ours(seed: u64, process: &str) -> bool {
    process == witness::NAME || run_of(seed, process).is_some()
}

/// Exit codes are ignored: the log shows whether the instances ended.
fn complete_jobs(soak: &Soak, left: &[Unfinished]) -> Result<(), Failure> {
    let verify = |run: &str, words: &[&str]| {
        let mut command = launch::own_command()?;
        command.args(["zbchaos", "verify"]).args(words).args(["--timeoutInSec", "10"]);
        command.envs(soak.target.environment()).env(RUN_VARIABLE, run);
        runner::run(&mut command, &soak.report.join("finish.log"), Some(DRAIN_TIMEOUT), &soak.stop)
    };
    for run in BTreeSet::from_iter(left.iter().filter_map(|it| run_of(soak.seed, &it.process))) {
        verify(run, &["acknowledged"])?;
    }
    let jobs: usize = left.iter().filter(|it| it.process == witness::NAME).map(|it| it.jobs).sum();
    if jobs > 0 {
        verify(
            "",
            &["job-completion", "--jobType", witness::NAME, "--jobCount", &jobs.to_string()],
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_soak_knows_the_processes_of_its_runs() {
        assert_eq!(run_of(7, "benchmark-soak7n12"), Some("soak7n12"));
        for (process, ours) in [
            ("skep-witness", true),
            ("benchmark-soak7n0", true),
            ("benchmark-soak71n0", false),
            ("order", false),
        ] {
            assert_eq!(is_ours(7, process), ours, "{process}");
        }
    }
}
