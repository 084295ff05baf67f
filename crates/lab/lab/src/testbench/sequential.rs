//! The sequential test: runs instances to completion one at a time, on an otherwise idle cluster.

use std::fmt::Write;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use skep_client::proto::{CreateProcessInstanceRequest, DeployResourceRequest};
use skep_client::{Client, ErrorKind, JobOutcome, Options, Worker};
use skep_env::{Clock, SystemClock};
use skep_terminal::failure::Failure;

use crate::target::Gateways;

/// Parameters of the test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Parameters {
    /// Service tasks of an instance.
    pub(super) steps: u32,
    pub(super) iterations: u32,
    /// Timeout of one instance.
    pub(super) iteration_max: Duration,
    /// Timeout of the whole test.
    pub(super) test_max: Duration,
}

impl Parameters {
    pub(super) const TEST: Self = Self {
        steps: 3,
        iterations: 10,
        iteration_max: Duration::from_secs(20),
        test_max: Duration::from_secs(240),
    };

    /// Successes after which a new cluster counts as warmed up.
    pub(super) const WARM_UP: Self = Self { steps: 1, ..Self::TEST };
}

const JOB_TYPE: &str = "test-job";

/// Backoff after a retryable error.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Runs the test and returns its report.
pub(super) async fn test(gateways: &Gateways, parameters: Parameters) -> Result<Value, Failure> {
    let gateway = gateways.addresses.first();
    let address = gateway.ok_or_else(|| Failure::Local("the cluster has no gateway".to_owned()))?;
    let options = Options { request_timeout: parameters.iteration_max, ..Options::default() };
    let client = gateways.connection.to(address).connect_with(options).await?;
    let process = format!("sequential-test-{}", parameters.steps);
    let request =
        DeployResourceRequest::new(format!("{process}.bpmn"), model(&process, parameters.steps));
    client.deploy_resource(request).await?;
    let worker = Worker::new(client.clone(), JOB_TYPE).start(|_| async { JobOutcome::complete() });
    let began_ms = SystemClock.now_ms();
    let failures = iterate(&client, &process, parameters).await;
    worker.stop().await;
    Ok(json!({
        "testResult": if failures.is_empty() { "PASSED" } else { "FAILED" },
        "failureCount": failures.len(),
        "failureMessages": failures,
        "startTime": began_ms,
        "endTime": SystemClock.now_ms(),
    }))
}

async fn iterate(client: &Client, process: &str, parameters: Parameters) -> Vec<String> {
    let (began, mut failures) = (Instant::now(), Vec::new());
    for iteration in 1..=parameters.iterations {
        let started = Instant::now();
        let request = CreateProcessInstanceRequest::latest(process)
            .awaiting_result(parameters.iteration_max, Vec::new());
        // A deployment may not have reached every partition yet, and a new cluster may apply backpressure.
        let outcome = loop {
            match client.create_process_instance_with_result(request.clone()).await {
                Err(error)
                    if matches!(error.kind(), ErrorKind::Exhausted | ErrorKind::NotFound)
                        && started.elapsed() < parameters.iteration_max =>
                {
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                outcome => break outcome,
            }
        };
        if let Err(error) = outcome {
            failures.push(format!("Iteration {iteration} failed: {}", error.message()));
        } else if started.elapsed() > parameters.iteration_max {
            failures.push(format!("Iteration {iteration} took {:?}", started.elapsed()));
        }
        if began.elapsed() > parameters.test_max {
            failures
                .push(format!("After {:?} only {iteration} iterations were done", began.elapsed()));
            break;
        }
    }
    failures
}

/// A process with this many service tasks in sequence.
fn model(process: &str, steps: u32) -> String {
    let mut text = format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="sequential" targetNamespace="http://skep.example/testbench">
<bpmn:process id="{process}" isExecutable="true"><bpmn:startEvent id="step-0" />"#
    );
    for step in 1..=steps {
        let _ = write!(
            text,
            r#"<bpmn:serviceTask id="step-{step}"><bpmn:extensionElements><zeebe:taskDefinition type="{JOB_TYPE}" retries="0" /></bpmn:extensionElements></bpmn:serviceTask><bpmn:sequenceFlow id="to-{step}" sourceRef="step-{}" targetRef="step-{step}" />"#,
            step - 1
        );
    }
    let _ = write!(
        text,
        r#"<bpmn:endEvent id="end" /><bpmn:sequenceFlow id="to-end" sourceRef="step-{steps}" targetRef="end" /></bpmn:process></bpmn:definitions>"#
    );
    text
}
