//! Runs a scenario: a phase with faults, then everything heals and finishes, then the checkers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use skep_check::backup::BackupCounts;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::check::{self, Violation};
use crate::cluster::{ClusterConfig, NodeId, SimCluster};
use crate::coverage::Coverage;
use crate::disaster;
use crate::evidence::{End, Evidence, FinalState, Recorder};
use crate::export::Sink;
use crate::fault::{Backups, Fault, Injector, Operator, Outages, Planned, leader, schedule};
use crate::history::ReplyCounts;
use crate::hooks::REPAIR_FAILPOINT;
use crate::probe::Probe;
use crate::restored;
use crate::scenario::Scenario;
use crate::seeds::Seeds;
use crate::trace::Event;
use crate::truth;
use crate::workload::{Client, JOB_TYPES, Manner, job_limits, perform, work};
use crate::world::{Options, World, simulate};

/// How long a cluster may take until every partition is led for the first time.
pub(crate) const START_MAX: Duration = Duration::from_secs(20);

/// What came of a run.
#[derive(Clone, Debug, Default, serde::Serialize)]
pub struct Report {
    /// Broken promises; none is what everybody hopes for.
    pub violations: Vec<Violation>,
    /// Hash over all events: equal for equal runs.
    pub trace_hash: u64,
    /// Events of the simulation.
    pub events: u64,
    /// Simulated time, in milliseconds.
    pub simulated_ms: u64,
    /// From the end of all faults until all was done.
    pub healed_after_ms: Option<u64>,
    /// Calls of clients, by reply.
    pub calls: ReplyCounts,
    /// Records in all logs.
    pub records: u64,
    /// Faults by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// Backups by what became of them.
    pub backups: BackupCounts,
    /// From the start of the cluster that was restored from one until all was done there.
    pub restored_after_ms: Option<u64>,
    /// The pairs of operations and faults that it reached, and the knobs that it read.
    pub coverage: Coverage,
}

/// Runs a scenario and holds it against all promises.
#[must_use]
pub fn run(scenario: &Scenario) -> Report {
    let is_oversized = Rc::new(Cell::new(false));
    let done = simulate(scenario.seed, Options::default(), async |world| {
        let is_oversized = is_oversized.clone();
        world.hooks().listen(move |hit| {
            is_oversized.update(|before| before || hit.probe == Probe::OversizedEntry);
            ControlFlow::Continue(())
        });
        drive(&world, scenario).await
    });
    // Simulated segments are tiny, so that they roll often. The engine's limits assume production's smallest.
    let production_bytes = u64::from(skep_data_folder::limits::SMALL_SEGMENT_BYTES);
    if is_oversized.get() && scenario.shape.segment_bytes < production_bytes {
        let mut scenario = scenario.clone();
        scenario.shape.segment_bytes = production_bytes;
        return run(&scenario);
    }
    let mut faults = BTreeMap::new();
    for planned in &scenario.faults {
        *faults.entry(planned.fault.name()).or_default() += 1;
    }
    let mut report = Report {
        trace_hash: done.trace_hash,
        events: done.events,
        simulated_ms: u64::try_from(done.simulated.as_millis()).unwrap_or(u64::MAX),
        faults,
        ..Report::default()
    };
    match done.value {
        Ok(Outcome { mut first, restored, coverage, alarms }) => {
            *report.faults.entry("disaster").or_default() += u64::from(scenario.disaster.is_some());
            first.evidence.end.panics = done.panics;
            report.violations = first.violations();
            report.violations.extend(alarms);
            report.coverage = coverage;
            let evidence = first.evidence;
            for mut violation in restored.iter().flat_map(Observed::violations) {
                violation.what = format!("after a restore: {}", violation.what);
                report.violations.push(violation);
            }
            report.healed_after_ms = evidence.end.healed_after_ms;
            report.restored_after_ms = restored.and_then(|it| it.evidence.end.healed_after_ms);
            report.backups = BackupCounts::of(&evidence.backups);
            report.calls = ReplyCounts::of(&evidence.calls);
            report.records = evidence.recorded.all().count() as u64;
        }
        Err(panic) => report.violations.push(Violation { checker: "the run itself", what: panic }),
    }
    report.violations.extend(truth::caches::check(scenario.seed));
    report
}

/// Events of two runs side by side, with their number.
pub type Parted = Vec<(usize, Option<Event>, Option<Event>)>;

/// Runs a scenario twice and gives the events around the place where the runs part; `None` when
/// they do not.
#[must_use]
pub fn parting(scenario: &Scenario) -> Option<Parted> {
    let recorded = || {
        let options = Options { record: true };
        simulate(scenario.seed, options, async |world| {
            drop(drive(&world, scenario).await);
        })
        .recorded
    };
    let (one, other) = (recorded(), recorded());
    let at = (0..one.len().max(other.len())).find(|at| one.get(*at) != other.get(*at))?;
    let around = at.saturating_sub(EVENTS_SHOWN)..at + EVENTS_SHOWN;
    Some(around.map(|at| (at, one.get(at).copied(), other.get(at).copied())).collect())
}

/// Events shown before and after the place where two runs part.
const EVENTS_SHOWN: usize = 12;

/// Tasks that end with the run.
#[derive(Default)]
pub(crate) struct Tasks(Vec<JoinHandle<()>>);

impl Tasks {
    pub(crate) fn spawn(&mut self, task: impl Future<Output = ()> + 'static) {
        self.0.push(tokio::task::spawn_local(task));
    }

    /// Waits for all of them.
    pub(crate) async fn join(mut self) {
        for task in &mut self.0 {
            let _ = task.await;
        }
    }
}

impl Drop for Tasks {
    fn drop(&mut self) {
        self.0.iter().for_each(JoinHandle::abort);
    }
}

/// The cluster that a scenario begins with.
pub(crate) fn config_of(scenario: &Scenario) -> ClusterConfig {
    let (shape, tuning, default) = (scenario.shape, &scenario.tuning, ClusterConfig::default());
    let interval = tuning.checkpoint_interval_ms.map(Duration::from_millis);
    let takes = |planned: &Planned| planned.fault == Fault::Backup;
    ClusterConfig {
        brokers: shape.brokers,
        gateways: shape.gateways,
        partitions: shape.partitions,
        replication_factor: shape.replication_factor,
        segment_bytes: shape.segment_bytes,
        checkpoint_log_bytes: shape.checkpoint_log_bytes,
        backups: scenario.faults.iter().any(takes),
        view: shape.view,
        retention: tuning.retention_ms.map_or(default.retention, Duration::from_millis),
        // A broker that is left alone decides for the cluster.
        mistaken_retention: tuning
            .mistaken_retention_ms
            .filter(|_| keeps_members(scenario))
            .map(Duration::from_millis),
        checkpoint_interval: interval.unwrap_or(default.checkpoint_interval),
        memory_bytes: tuning.memory_bytes.unwrap_or(default.memory_bytes),
        timeouts: tuning.timeouts(),
        erase_within: tuning.erase_within_ms.map_or(default.erase_within, Duration::from_millis),
        state_check_interval: tuning
            .state_check_interval_ms
            .map_or(default.state_check_interval, Duration::from_millis),
        ..default
    }
}

fn keeps_members(scenario: &Scenario) -> bool {
    scenario.disaster.is_none() && !scenario.faults.iter().any(|it| it.fault.scales())
}

/// The observations of one cluster.
pub(crate) struct Observed {
    pub(crate) evidence: Evidence,
    /// Violations in its views and exports.
    pub(crate) readers: Vec<Violation>,
}

impl Observed {
    fn violations(&self) -> Vec<Violation> {
        [check::all(&self.evidence), self.readers.clone()].concat()
    }
}

/// The observations of a run.
struct Outcome {
    first: Observed,
    /// The cluster that was restored from a backup of the first.
    restored: Option<Observed>,
    coverage: Coverage,
    alarms: Vec<Violation>,
}

impl Outcome {
    /// Of a cluster that has lost data for good, and cannot keep the invariants across partitions.
    fn unrecovered(run: &Run<'_>, alarms: &RefCell<Vec<Violation>>) -> Self {
        let end = End { healed_after_ms: Some(0), ..End::default() };
        let evidence = Evidence { end, ..Evidence::of(run.scenario.shape.partitions) };
        let hooks = run.cluster.world().hooks();
        let pairs: Vec<_> = hooks.overlaps().reached().collect();
        Self {
            first: Observed { evidence, readers: Vec::new() },
            restored: None,
            coverage: Coverage::of_run(pairs.into_iter(), hooks.knobs_read()),
            alarms: alarms.take(),
        }
    }
}

/// Collects divergence alarms. Each is either false, or a fault that the repair would hide from the other checkers.
fn watch_divergence(world: &World) -> Rc<RefCell<Vec<Violation>>> {
    let alarms = Rc::<RefCell<Vec<_>>>::default();
    let found = alarms.clone();
    world.hooks().listen(move |hit| {
        if hit.probe == Probe::Diverged {
            let what = format!(
                "{:?} differs in partition {} at entry {}",
                hit.node, hit.partition, hit.value
            );
            found.borrow_mut().push(Violation { checker: "state digests agree", what });
        }
        ControlFlow::Continue(())
    });
    alarms
}

/// Runs it.
async fn drive(world: &World, scenario: &Scenario) -> Outcome {
    let shape = scenario.shape;
    world.hooks().set_knobs(scenario.tuning.knobs.clone());
    let alarms = watch_divergence(world);
    let cluster = SimCluster::new(world, config_of(scenario));
    for node in cluster.nodes() {
        world.hooks().fail(node, REPAIR_FAILPOINT, 0..scenario.tuning.failed_repairs);
    }
    let seeds = world.seeds().part("run");
    let run = Run::new(cluster, scenario, seeds, Recorder::default(), Sink::default());
    let mut tasks = Tasks::default();
    tasks.spawn(Operator::new(&run.cluster, &run.outages).run());
    if run.cluster.config().backups {
        tasks.spawn(run.backups.clone().watch(run.cluster.clone()));
    }
    let is_replicated = shape.replication_factor > 1 && keeps_members(scenario);
    tasks.spawn(truth::retention::watch(run.cluster.clone(), is_replicated, alarms.clone()));
    if !scenario.faults.iter().any(|it| it.fault.is_mistake()) {
        tasks.spawn(truth::guards::watch(run.cluster.clone(), alarms.clone()));
    }
    let started = run.cluster.wait_until(START_MAX, |it| is_led(it, shape.partitions)).await;
    let mut end = End::default();
    if started {
        let mut reading = Tasks::default();
        // The gateway of a standalone broker passes the position that it has acknowledged.
        if shape.view && (shape.brokers > 1 || shape.gateways > 0) {
            reading.spawn(truth::reads::watch(
                run.client.clone(),
                seeds.part("reads").value(),
                alarms.clone(),
            ));
        }
        if scenario.disaster.is_none() && scenario.faults.iter().all(|it| it.fault.is_routine()) {
            tasks.spawn(truth::guards::watch_routine(
                run.cluster.clone(),
                run.outages.clone(),
                alarms.clone(),
            ));
        }
        run.unsafe_phase(&mut tasks).await;
        drop(reading);
        end = run.healing_phase(&mut tasks).await;
        if let Some(disaster) = scenario.disaster.filter(|_| end.healed_after_ms.is_some()) {
            let aftermath = disaster::strike(&run, disaster, &mut tasks).await;
            alarms.borrow_mut().extend(aftermath.violations);
            let Some(recovered) = aftermath.end else { return Outcome::unrecovered(&run, &alarms) };
            end = recovered;
        }
    } else {
        end.left.push(format!("the cluster did not start within {START_MAX:?}"));
        end.left.extend(run.outages.refusals());
    }
    drop(tasks);
    alarms.borrow_mut().extend(run.outages.violations());
    let mut first = run.observe(end, started).await;
    let pairs: Vec<_> = world.hooks().overlaps().reached().collect();
    let restored = restored::restore(&run, &mut first.evidence).await;
    let coverage = Coverage::of_run(pairs.into_iter(), world.hooks().knobs_read());
    Outcome { first, restored, coverage, alarms: alarms.take() }
}

pub(crate) fn is_led(cluster: &SimCluster, partitions: u32) -> bool {
    (1..=partitions).all(|partition| leader(cluster, partition).is_some())
}

/// A cluster, and everybody who has to do with it.
pub(crate) struct Run<'a> {
    pub(crate) cluster: SimCluster,
    pub(crate) recorder: Recorder,
    pub(crate) client: Client,
    pub(crate) outages: Outages,
    pub(crate) backups: Backups,
    pub(crate) sink: Sink,
    pub(crate) seeds: Seeds,
    pub(crate) manner: Rc<Cell<Manner>>,
    pub(crate) scenario: &'a Scenario,
}

impl<'a> Run<'a> {
    /// Attaches the recorder and the sink to a cluster that has not started.
    pub(crate) fn new(
        cluster: SimCluster,
        scenario: &'a Scenario,
        seeds: Seeds,
        recorder: Recorder,
        sink: Sink,
    ) -> Self {
        let (recording, export) = (recorder.clone(), scenario.shape.export.then(|| sink.clone()));
        cluster.set_readers(Box::new(move |node: NodeId, life| {
            let mut readers = vec![recording.reader(node.0, life)];
            readers.extend(export.clone().map(|sink| Arc::new(sink) as _));
            readers
        }));
        Self {
            client: Client::new(&cluster, &recorder),
            outages: Outages::default(),
            backups: Backups::new(seeds.part("backups").value()),
            manner: Rc::new(Cell::new(Manner::Careless)),
            cluster,
            recorder,
            sink,
            seeds,
            scenario,
        }
    }

    /// Clients act, workers work, and everything goes wrong that is planned.
    async fn unsafe_phase(&self, tasks: &mut Tasks) {
        let injector = Injector {
            cluster: self.cluster.clone(),
            outages: self.outages.clone(),
            backups: self.backups.clone(),
            sink: self.sink.clone(),
            latency: self.scenario.tuning.latency,
        };
        injector.begin();
        self.employ(tasks);
        let end = Instant::now() + Duration::from_millis(self.scenario.duration_ms);
        let mut acting = Tasks::default();
        for (number, timed) in self.scenario.actions.iter().enumerate() {
            let (client, action, at_ms) = (self.client.clone(), timed.action.clone(), timed.at_ms);
            let models = self.scenario.models;
            let mut chance = self.seeds.part("action").number(number as u64).chance();
            acting.spawn(async move {
                tokio::time::sleep(Duration::from_millis(at_ms)).await;
                perform(&client, models, &mut chance, &action).await;
            });
        }
        let mut failing = Tasks::default();
        for (number, planned) in self.scenario.faults.iter().enumerate() {
            let seeds = self.seeds.part("burst").number(number as u64);
            let burst = self.scenario.burst.map(|burst| (burst, self.client.clone(), seeds));
            failing.spawn(schedule(injector.clone(), planned.clone(), burst));
        }
        if let Some(burst) = self.scenario.burst {
            let seeds = self.seeds.part("burst");
            failing.spawn(burst.follow_reconfigurations(self.client.clone(), seeds.part("group")));
            failing.spawn(burst.follow_snapshots(self.client.clone(), seeds.part("snapshot")));
        }
        tokio::time::sleep_until(end).await;
        // Actions end by themselves: their clients give up in time.
        acting.join().await;
    }

    /// Workers begin.
    pub(crate) fn employ(&self, tasks: &mut Tasks) {
        let limited =
            job_limits::is_deployed(&self.scenario.actions).then_some(&job_limits::LIMITED);
        for (number, job_type) in JOB_TYPES.iter().chain(limited).enumerate() {
            let seeds = self.seeds.part("worker").number(number as u64);
            tasks.spawn(work(self.client.clone(), seeds, job_type, self.manner.clone()));
        }
    }

    /// Collects the evidence at the end, with the states of the replicas if `has_states`.
    pub(crate) async fn observe(&self, end: End, has_states: bool) -> Observed {
        let end = End { now_ms: self.cluster.world().now_ms(), ..end };
        let states = if has_states { self.states().await } else { Vec::new() };
        let readers = self.check_readers(&end, &states).await;
        let evidence = Evidence {
            partitions: self.scenario.shape.partitions,
            partitions_at_end: self.cluster.partitions(),
            calls: self.client.take_calls(),
            recorded: std::mem::take(&mut *self.recorder.0.lock()),
            states,
            backups: Vec::new(),
            end,
        };
        Observed { evidence, readers }
    }

    /// Checks views and exports, in a cluster that has healed.
    async fn check_readers(&self, end: &End, replicas: &[FinalState]) -> Vec<Violation> {
        let (shape, is_healed) = (self.scenario.shape, end.healed_after_ms.is_some());
        let (cluster, recorder) = (&self.cluster, &self.recorder);
        let mut violations = Vec::new();
        if shape.view && is_healed {
            let seeds = self.seeds.part("searches");
            let expires = self.scenario.tuning.retention_ms.is_some();
            violations = truth::check_views(cluster, seeds, recorder, replicas, expires).await;
        }
        if is_healed {
            violations.extend(truth::identity::check(cluster, recorder).await);
            violations.extend(truth::guards::check(cluster).await);
        }
        if shape.export && is_healed {
            violations.extend(truth::exports::check(cluster, &self.sink, recorder).await);
        }
        if self.scenario.tuning.erase_within_ms.is_some() && is_healed {
            violations.extend(truth::erasure::check(cluster).await);
        }
        violations
    }

    /// The states of all replicas.
    pub(crate) async fn states(&self) -> Vec<FinalState> {
        let mut states = Vec::new();
        for node in self.cluster.brokers() {
            let Some(broker) = self.cluster.broker(node) else { continue };
            for partition in 1..=self.cluster.partitions() {
                let inspection =
                    tokio::time::timeout(Duration::from_secs(2), broker.inspect(partition)).await;
                if let Ok(Some(inspection)) = inspection {
                    states.push(FinalState {
                        node: node.0,
                        partition,
                        position: inspection.position,
                        rows: inspection.rows,
                    });
                }
            }
        }
        states
    }
}
