//! The experiments of a cluster, one after the other: a witness beside each, what came of it in a line, and order made
//! before the next one.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::Write;
use std::path::PathBuf;
use std::time::Instant;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use super::bench::{Bench, Given};
use super::order;
use super::subject::Subject;
use crate::witness::{Scene, Seen, Watch, Witness};

/// The file with a line for each experiment.
pub(super) const EXPERIMENTS: &str = "experiments.jsonl";

/// What the process of a step gets.
pub(super) type Environment = Vec<(&'static str, OsString)>;

/// Where a step is done.
pub(super) struct Place {
    /// The id of its cluster.
    pub(super) cluster: String,
    /// The id of its run.
    pub(super) run: String,
    plan: String,
}

impl Place {
    pub(super) fn of(given: &Given) -> Result<Self, String> {
        Ok(Self {
            cluster: given.id("clusterId")?.to_owned(),
            run: given.id("run")?.to_owned(),
            plan: given.text("clusterPlan").unwrap_or_default().to_owned(),
        })
    }
}

/// What the processes say of an experiment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Experiment {
    /// Sets it apart from others with the same title.
    path: String,
    title: String,
    /// The arguments of each of its rollbacks.
    rollbacks: Vec<Vec<String>>,
}

impl Experiment {
    /// One that somebody made by hand may have no more than a title.
    pub(super) fn of(given: &Given) -> Self {
        let title = given.text("title").unwrap_or("an experiment without a title");
        let document = given.value("experiment");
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

/// See the module.
pub(super) struct Course {
    witness: Witness,
    /// Folder of the bench for this cluster.
    cluster: PathBuf,
    /// Folder of the run.
    run: PathBuf,
    plan: String,
    now: Option<UnderWay>,
}

struct UnderWay {
    experiment: Experiment,
    began: Instant,
    watch: Option<Watch>,
    steps: u32,
    /// Why a step failed last; nothing when it succeeded after that.
    failure: Option<String>,
}

/// A step of an experiment is about to be done; what its process gets.
pub(super) async fn enter(
    bench: &Bench,
    place: &Place,
    subject: &Subject,
    experiment: Experiment,
) -> Result<Environment, Failure> {
    let known = bench.courses.lock().remove(&place.cluster);
    let cluster = bench.cluster(&place.cluster);
    let mut course = if let Some(course) = known {
        course
    } else {
        let (run, plan, scene) =
            (bench.run(&place.run), place.plan.clone(), subject.scene().await?);
        blocking(move || Course::new(cluster, run, plan, &scene)).await??
    };
    let mut entered = Ok(());
    if !course.is_at(&experiment) {
        let ended;
        (ended, course) = blocking(move || (course.end(), course)).await?;
        if let Some(before) = course.begun_last().filter(|before| *before != experiment) {
            order::make(subject, course.environment(&before), &before.rollbacks).await;
        }
        entered = match subject.scene().await {
            Err(failure) => Err(failure),
            Ok(scene) => {
                let begun;
                (begun, course) =
                    blocking(move || (course.begin(experiment, &scene), course)).await?;
                ended.and(begun)
            }
        };
    }
    let mut environment = subject.environment();
    environment.extend(course.now.iter().flat_map(|now| course.environment(&now.experiment)));
    bench.courses.lock().insert(place.cluster.clone(), course);
    entered.map(|()| environment)
}

/// The experiments on a cluster are over. One that goes on is left in order.
pub(super) async fn leave(bench: &Bench, cluster: &str, subject: &Subject) -> Result<(), Failure> {
    let course = bench.courses.lock().remove(cluster);
    let Some(mut course) = course else { return Ok(()) };
    let (ended, course) = blocking(move || (course.end(), course)).await?;
    if let (Subject::Existing(..) | Subject::Kubernetes(_), Some(last)) =
        (subject, course.begun_last())
    {
        order::make(subject, course.environment(&last), &last.rollbacks).await;
    }
    ended
}

/// Witnesses and files are seen to by calls that block.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Failure> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Failure::Local(format!("the witness task failed: {error}")))
}

impl Course {
    /// Begins with a cluster that is well.
    fn new(cluster: PathBuf, run: PathBuf, plan: String, scene: &Scene) -> Result<Self, Failure> {
        fs::create_dir_all(&run).map_err(|error| Failure::file("make", &run, error))?;
        let witness = Witness::new(&run.join("witness").join(&plan))?;
        witness.settle_in(scene)?;
        Ok(Self { witness, cluster, run, plan, now: None })
    }

    fn is_at(&self, experiment: &Experiment) -> bool {
        self.now.as_ref().is_some_and(|now| now.experiment == *experiment)
    }

    fn environment(&self, experiment: &Experiment) -> Environment {
        let name = format!("{}{}", self.run.display(), experiment.path);
        let run = skep_protocol::fnv::hash(name.as_bytes());
        vec![
            (crate::zbchaos::RUN_VARIABLE, format!("t{run:x}").into()),
            (crate::quiet::QUIET_VARIABLE, self.witness.quiet_variable()),
        ]
    }

    /// Remembers the experiment that was begun last, also for a worker that comes after this one.
    fn memory(&self) -> PathBuf {
        self.cluster.join("experiment.json")
    }

    fn begun_last(&self) -> Option<Experiment> {
        serde_json::from_slice(&fs::read(self.memory()).ok()?).ok()
    }

    fn begin(&mut self, experiment: Experiment, scene: &Scene) -> Result<(), Failure> {
        note!("{}: {}", self.plan, experiment.title);
        let path = self.memory();
        fs::write(&path, json!(experiment).to_string())
            .map_err(|error| Failure::file("write", &path, error))?;
        let watch = Some(self.witness.begin(scene)?);
        let began = Instant::now();
        self.now = Some(UnderWay { experiment, began, watch, steps: 0, failure: None });
        Ok(())
    }

    /// What came of the step.
    pub(super) fn done(&mut self, failure: Option<&str>) {
        if let Some(now) = &mut self.now {
            now.steps += 1;
            now.failure = failure.map(str::to_owned);
        }
    }

    /// The last experiment is over: writes down what came of it.
    fn end(&mut self) -> Result<(), Failure> {
        let Some(mut now) = self.now.take() else { return Ok(()) };
        let seen = now.watch.take().map(Watch::end).transpose()?;
        let line = self.line(&now, seen.as_ref());
        note!("  {}", line["verdict"].as_str().unwrap_or_default());
        let path = self.run.join(EXPERIMENTS);
        let failed = |error| Failure::file("write", &path, error);
        let mut file = File::options().create(true).append(true).open(&path).map_err(failed)?;
        writeln!(file, "{line}").map_err(failed)
    }

    fn line(&self, now: &UnderWay, seen: Option<&Seen>) -> Value {
        let findings: Vec<String> = seen
            .iter()
            .flat_map(|seen| seen.findings())
            .map(|finding| format!("{}: {}", finding.checker, finding.what))
            .collect();
        let verdict = match &now.failure {
            Some(reason) => format!("failed: {reason}"),
            None if !findings.is_empty() => format!("promises broken: {}", findings.join("; ")),
            None => "passed".to_owned(),
        };
        json!({
            "plan": self.plan,
            "path": now.experiment.path,
            "title": now.experiment.title,
            "verdict": verdict,
            "passed": verdict == "passed",
            "steps": now.steps,
            "tookMs": u64::try_from(now.began.elapsed().as_millis()).unwrap_or(u64::MAX),
            "witness": seen.map(Seen::json),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_experiment_is_known_by_its_path_and_brings_its_rollbacks() {
        let rollback =
            json!({"name": "connect", "provider": {"arguments": ["connect", "brokers"]}});
        let given = |path: &str| {
            let document = json!({"path": path, "rollbacks": [rollback]});
            Experiment::of(&Given::from(json!({"title": "same", "experiment": document})))
        };
        assert_eq!(given("a").rollbacks, [["connect", "brokers"]]);
        assert_ne!(given("a"), given("b"));
        let by_hand = Experiment::of(&Given::from(json!({"title": "mine"})));
        assert_eq!((by_hand.path.as_str(), by_hand.rollbacks.len()), ("mine", 0));
    }
}
