//! A job type whose limit changes while its jobs run. Only workers take them, so a lost permit keeps a run from ending.

use skep_protocol::{JobLimitIntent, JobLimitRecord, NO_KEY, Payload, RecordType};
use skep_random::Chance;

use super::client::{Ask, Client};
use super::{Action, File, Timed};

/// The id of the process, and the type of its jobs.
pub(crate) const LIMITED: &str = "limited";

/// Three parallel jobs with two values of the header `backend`.
pub(super) const PROCESS: &str = r#"<startEvent id="start"/><sequenceFlow id="f0" sourceRef="start" targetRef="fork"/>
<parallelGateway id="fork"/><sequenceFlow id="f1" sourceRef="fork" targetRef="a1"/>
<sequenceFlow id="f2" sourceRef="fork" targetRef="a2"/><sequenceFlow id="f3" sourceRef="fork" targetRef="b1"/>
<serviceTask id="a1"><extensionElements><z:taskDefinition type="limited"/>
<z:taskHeaders><z:header key="backend" value="a"/></z:taskHeaders></extensionElements></serviceTask>
<serviceTask id="a2"><extensionElements><z:taskDefinition type="limited"/>
<z:taskHeaders><z:header key="backend" value="a"/></z:taskHeaders></extensionElements></serviceTask>
<serviceTask id="b1"><extensionElements><z:taskDefinition type="limited"/>
<z:taskHeaders><z:header key="backend" value="b"/></z:taskHeaders></extensionElements></serviceTask>"#;

/// Instances of a run with a job limit.
const INSTANCES: usize = 8;
/// Changes of its limit.
const CHANGES: usize = 4;

/// The actions of such a run, after its [`deployment`].
pub(super) fn actions() -> Vec<Action> {
    let create = Action::Create {
        process: LIMITED.to_owned(),
        version: -1,
        variables: String::new(),
        business_id: String::new(),
        awaits_result: false,
    };
    [vec![create; INSTANCES], vec![Action::ChangeJobLimit; CHANGES]].concat()
}

pub(super) fn deployment() -> Action {
    Action::Deploy { files: vec![File::Limited] }
}

/// Whether a run has the process, and so needs its worker.
pub(crate) fn is_deployed(actions: &[Timed]) -> bool {
    actions.iter().any(|timed| timed.action == deployment())
}

async fn send(client: &Client, chance: &mut Chance, intent: JobLimitIntent, limit: JobLimitRecord) {
    let record = JobLimitRecord { job_type: LIMITED.to_owned(), ..limit };
    client.submit(chance, Ask::other(1, NO_KEY, Payload::JobLimit(intent, record))).await;
}

pub(super) async fn change(client: &Client, chance: &mut Chance) {
    use JobLimitIntent::{Delete, Pause, Resume, Update};
    let intent = chance.pick(&[Update, Update, Update, Update, Update, Pause, Resume, Delete]);
    let (max_active, rate_count) = chance.pick(&[(1, 0), (1, 0), (2, 0), (3, 2), (0, 3)]);
    let limit = JobLimitRecord {
        max_active,
        rate_count,
        rate_period_ms: if rate_count > 0 { chance.pick(&[200, 700]) } else { 0 },
        header: chance.pick(&["", "backend"]).to_owned(),
        ..JobLimitRecord::default()
    };
    send(client, chance, intent, limit).await;
}

/// Resumes the job type if the log says that it is paused.
pub(super) async fn resume(client: &Client, chance: &mut Chance) {
    let is_paused = client.recorder.0.lock().records(1).iter().rev().find_map(|record| {
        let Payload::JobLimit(_, limit) = &record.payload else { return None };
        (record.record_type == RecordType::Event).then_some(limit.is_paused)
    });
    if is_paused == Some(true) {
        send(client, chance, JobLimitIntent::Resume, JobLimitRecord::default()).await;
    }
}
