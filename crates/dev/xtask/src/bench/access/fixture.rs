//! The authorizations, definitions and instances of the access benchmark, created through an unprotected server.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use super::REQUEST_TIMEOUT;
use crate::keycloak::{OPERATOR, WORKER};
use crate::shell::{Outcome, in_parallel, run_quietly};
use skep_system_tests::http::Http;
use skep_system_tests::server::Ports;

const AUTHORIZATIONS: usize = 10_000;

/// Processes on which each owner has rights.
const PERMITTED: usize = 1_000;

/// Deployed processes.
const PROCESSES: usize = 1_250;

/// Instances in which searches run; well above the 10 000 at which a total stops counting.
pub(super) const INSTANCES: usize = 50_000;

/// Variables of an instance, as in the default workload.
const VARIABLES: usize = 14;

/// Concurrent requests, which share flushes.
const THREADS: usize = 32;

pub(super) fn authorization(
    client: &str,
    resource_type: &str,
    id: &str,
    permissions: &[&str],
) -> Value {
    json!({
        "ownerType": "CLIENT", "ownerId": client,
        "resourceType": resource_type, "resourceId": id, "permissionTypes": permissions,
    })
}

/// Makes the operator an administrator, and lets the worker run the load and read 1 000 processes.
pub(super) fn authorize(ports: Ports) -> Outcome {
    const PERMISSIONS: [&str; 4] = [
        "CREATE_PROCESS_INSTANCE",
        "UPDATE_PROCESS_INSTANCE",
        "READ_PROCESS_INSTANCE",
        "READ_USER_TASK",
    ];
    let http = Http::to(ports.rest, REQUEST_TIMEOUT);
    http.put(&format!("/v2/roles/admin/clients/{OPERATOR}"))?;
    http.post("/v2/authorizations", &authorization(WORKER, "RESOURCE", "*", &["CREATE"]))?;
    http.post(
        "/v2/authorizations",
        &authorization(WORKER, "PROCESS_DEFINITION", "bench_one_task", &PERMISSIONS),
    )?;
    post_all(ports, "/v2/authorizations", AUTHORIZATIONS, |number| {
        let owner = match number / PERMITTED {
            0 => WORKER.to_owned(),
            other => format!("client-{other}"),
        };
        authorization(
            &owner,
            "PROCESS_DEFINITION",
            &format!("process-{}", number % PERMITTED),
            &PERMISSIONS,
        )
    })
}

/// Deploys the processes and starts instances, each of which waits at a job and a user task.
pub(super) fn fill(binary: &Path, ports: Ports, models: &Path) -> Outcome {
    let failed = |error| format!("cannot write to {}: {error}", models.display());
    std::fs::create_dir_all(models).map_err(failed)?;
    let mut files = Vec::new();
    for number in 0..PROCESSES {
        let file = models.join(format!("{number}.bpmn"));
        std::fs::write(&file, model(number)).map_err(failed)?;
        files.push(file);
    }
    for files in files.chunks(50) {
        let address = format!("127.0.0.1:{}", ports.grpc);
        run_quietly(Command::new(binary).args(["--address", &address, "deploy"]).args(files))?;
    }
    post_all(ports, "/v2/process-instances", INSTANCES, |number| {
        let variables =
            (0..VARIABLES).map(|it| (format!("var{it}"), json!(format!("value-{it}-{number}"))));
        json!({
            "processDefinitionId": format!("process-{}", number % PROCESSES),
            "businessId": format!("order-{number}"),
            "variables": variables.collect::<Value>(),
        })
    })
}

fn post_all(
    ports: Ports,
    path: &str,
    count: usize,
    body: impl Fn(usize) -> Value + Sync,
) -> Outcome {
    let post = |first: usize| {
        let http = Http::to(ports.rest, REQUEST_TIMEOUT);
        (first..count)
            .step_by(THREADS)
            .try_for_each(|number| http.post(path, &body(number)).map(drop))
    };
    in_parallel("a request", 0..THREADS, post).map(drop)
}

fn model(number: usize) -> String {
    format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="definitions" targetNamespace="bench">
  <process id="process-{number}" isExecutable="true">
    <startEvent id="start"/>
    <sequenceFlow id="to-pay" sourceRef="start" targetRef="pay"/>
    <sequenceFlow id="to-approve" sourceRef="start" targetRef="approve"/>
    <serviceTask id="pay"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    <userTask id="approve"><extensionElements><zeebe:userTask/></extensionElements></userTask>
  </process>
</definitions>"#
    )
}
