//! The sequence of experiments on one cluster: runs a witness with each, records its result, and cleans up before the
//! next.

use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use futures::TryFutureExt;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use super::context::{Context, Variables};
use crate::files;
use crate::runner::{self, Environment, READINESS};
use crate::target::{Gateways, Target};
use crate::witness::{Watch, Witness};

/// The file with a line for each experiment.
pub(super) const EXPERIMENTS: &str = "experiments.jsonl";

/// Timeout of one rollback.
const ROLLBACK_TIMEOUT: Duration = Duration::from_secs(300);

/// An experiment, as the process variables describe it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Experiment {
    /// Distinguishes experiments with the same title.
    path: String,
    title: String,
    /// The arguments of each of its rollbacks.
    rollbacks: Vec<Vec<String>>,
}

impl Experiment {
    /// A hand-written experiment may have only a title.
    pub(super) fn of(variables: &Variables) -> Self {
        let title = variables.text("title").unwrap_or("an experiment without a title");
        let document = variables.value("experiment");
        let rollbacks = document["rollbacks"].as_array().into_iter().flatten();
        let arguments =
            |step: &Value| serde_json::from_value(step["provider"]["arguments"].clone());
        Self {
            path: document["path"].as_str().unwrap_or(title).to_owned(),
            title: title.to_owned(),
            rollbacks: rollbacks.filter_map(|step| arguments(step).ok()).collect(),
        }
    }
}

/// The current experiment of one cluster.
pub(super) struct Sequence {
    witness: Witness,
    /// The testbench's folder for this cluster.
    cluster: PathBuf,
    /// Folder of the run.
    run: PathBuf,
    plan: String,
    running: Option<Running>,
}

struct Running {
    experiment: Experiment,
    began: Instant,
    watch: Watch,
    steps: u32,
    /// The last step failure; cleared when the step then succeeds.
    failure: Option<String>,
}

/// Prepares a step, and returns the environment of its process. The first step of an experiment ends the previous one and
/// rolls it back. `id` and `run` name the folders of the cluster and of the run.
pub(super) async fn enter(
    context: &Context,
    (id, run): (&str, &str),
    target: &Target,
    variables: &Variables,
) -> Result<Environment, Failure> {
    let experiment = Experiment::of(variables);
    let known = context.sequences.lock().remove(id);
    let mut sequence = if let Some(sequence) = known {
        sequence
    } else {
        let plan = variables.text("clusterPlan").unwrap_or_default().to_owned();
        let (cluster, run, gateways) =
            (context.cluster(id), context.run(run), target.gateways().await?);
        blocking(move || Sequence::new(cluster, run, plan, &gateways)).await??
    };
    let mut entered = Ok(());
    if sequence.running.as_ref().is_none_or(|running| running.experiment != experiment) {
        let ended;
        (ended, sequence) = blocking(move || (sequence.end(), sequence)).await?;
        let before: Option<Experiment> = files::read_json(&sequence.last_experiment_file());
        if let Some(before) = before.filter(|it| *it != experiment) {
            sequence.roll_back(target, &before).await;
        }
        entered = match target.gateways().await {
            Err(failure) => Err(failure),
            Ok(gateways) => {
                let begun;
                (begun, sequence) =
                    blocking(move || (sequence.begin(experiment, &gateways), sequence)).await?;
                ended.and(begun)
            }
        };
    }
    let mut environment = target.environment();
    environment.extend(
        sequence.running.iter().flat_map(|running| sequence.environment(&running.experiment)),
    );
    context.sequences.lock().insert(id.to_owned(), sequence);
    entered.map(|()| environment)
}

/// Ends a cluster's sequence, cleaning up after an experiment that is still running.
pub(super) async fn leave(
    context: &Context,
    cluster: &str,
    target: &Target,
    variables: &Variables,
) -> Result<(), Failure> {
    let sequence = context.sequences.lock().remove(cluster);
    let Some(mut sequence) = sequence else { return Ok(()) };
    // A plan ends with its first failed experiment. A step that has timed out may not have a result yet.
    let failure = variables.value("testReport")["failureMessages"][0].as_str();
    if let (Some(running), Some(failure)) = (&mut sequence.running, failure) {
        running.failure.get_or_insert_with(|| failure.to_owned());
    }
    let (ended, sequence) = blocking(move || (sequence.end(), sequence)).await?;
    if !matches!(target, Target::Local(_))
        && let Some(last) = files::read_json(&sequence.last_experiment_file())
    {
        sequence.roll_back(target, &last).await;
    }
    ended
}

/// Runs a closure that may block on the witness or on files.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Failure> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Failure::Local(format!("the witness task failed: {error}")))
}

impl Sequence {
    /// Expects a healthy cluster.
    fn new(
        cluster: PathBuf,
        run: PathBuf,
        plan: String,
        gateways: &Gateways,
    ) -> Result<Self, Failure> {
        files::create_dir(&run)?;
        let witness = Witness::new(&run.join("witness").join(&plan))?;
        witness.deploy(gateways)?;
        Ok(Self { witness, cluster, run, plan, running: None })
    }

    fn environment(&self, experiment: &Experiment) -> Environment {
        let name = format!("{}{}", self.run.display(), experiment.path);
        let run = skep_protocol::fnv::hash(name.as_bytes());
        vec![
            (crate::zbchaos::RUN_VARIABLE, format!("t{run:x}").into()),
            self.witness.quiet_variable(),
        ]
    }

    /// Runs the rollbacks of an experiment, clears all faults and waits for readiness, so that the next experiment is not
    /// blamed for this one. Failures are only logged: an unhealthy cluster fails the next hypothesis.
    async fn roll_back(&self, target: &Target, experiment: &Experiment) {
        let environment = [target.environment(), self.environment(experiment)].concat();
        for arguments in &experiment.rollbacks {
            run_rollback(&environment, arguments).await;
        }
        let target = target.clone();
        if let Err(failure) | Ok(Err(failure)) = blocking(move || target.clear_faults()).await {
            note!("  rollback: faults may remain: {}", failure.text());
        }
        run_rollback(&environment, &READINESS.map(str::to_owned)[1..]).await;
    }

    /// The file that records the most recently started experiment, so that it survives a worker restart.
    fn last_experiment_file(&self) -> PathBuf {
        self.cluster.join("experiment.json")
    }

    fn begin(&mut self, experiment: Experiment, gateways: &Gateways) -> Result<(), Failure> {
        note!("{}: {}", self.plan, experiment.title);
        files::write(&self.last_experiment_file(), json!(experiment).to_string())?;
        let watch = self.witness.begin(gateways)?;
        let began = Instant::now();
        self.running = Some(Running { experiment, began, watch, steps: 0, failure: None });
        Ok(())
    }

    /// Records a step's result.
    pub(super) fn done(&mut self, failure: Option<&str>) {
        if let Some(running) = &mut self.running {
            running.steps += 1;
            running.failure = failure.map(str::to_owned);
        }
    }

    /// Ends the current experiment and records its result.
    fn end(&mut self) -> Result<(), Failure> {
        let Some(running) = self.running.take() else { return Ok(()) };
        let witness = running.watch.end()?;
        let findings = witness.messages();
        let verdict = match &running.failure {
            Some(reason) => format!("failed: {reason}"),
            None if !findings.is_empty() => format!("promises broken: {}", findings.join("; ")),
            None => "passed".to_owned(),
        };
        note!("  {verdict}");
        let line = json!({
            "plan": self.plan,
            "path": running.experiment.path,
            "title": running.experiment.title,
            "verdict": verdict,
            "passed": verdict == "passed",
            "steps": running.steps,
            "tookMs": u64::try_from(running.began.elapsed().as_millis()).unwrap_or(u64::MAX),
            "witness": witness.json(),
        });
        let path = self.run.join(EXPERIMENTS);
        let failed = |error| Failure::file("write", &path, error);
        let mut file = File::options().create(true).append(true).open(&path).map_err(failed)?;
        writeln!(file, "{line}").map_err(failed)
    }
}

async fn run_rollback(environment: &Environment, arguments: &[String]) {
    let run = async {
        let output = runner::step(environment)?.arg("zbchaos").args(arguments).output();
        runner::await_step(output.map_err(|error| error.to_string()), ROLLBACK_TIMEOUT).await
    };
    if let Err(reason) = run.await {
        note!("  rollback: {}: {reason}", arguments.join(" "));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_experiment_is_known_by_its_path_and_brings_its_rollbacks() {
        let rollback =
            json!({"name": "connect", "provider": {"arguments": ["connect", "brokers"]}});
        let variables = |path: &str| {
            let document = json!({"path": path, "rollbacks": [rollback]});
            Experiment::of(&Variables(json!({"title": "same", "experiment": document})))
        };
        assert_eq!(variables("a").rollbacks, [["connect", "brokers"]]);
        assert_ne!(variables("a"), variables("b"));
        let by_hand = Experiment::of(&Variables(json!({"title": "mine"})));
        assert_eq!((by_hand.path.as_str(), by_hand.rollbacks.len()), ("mine", 0));
    }
}
