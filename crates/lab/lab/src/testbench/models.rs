//! The testbench's BPMN processes, and the timer process that starts them.

use std::time::Duration;

use serde_json::Value;
use skep_chaos::report::escaped;
use skep_client::Client;
use skep_client::proto::DeployResourceRequest;
use skep_terminal::failure::Failure;

macro_rules! models {
    ($($name:literal,)*) => {
        const MODELS: &[(&str, &str)] = &[
            $(($name, include_str!(concat!("../../../../../experiments/models/", $name, ".bpmn"))),)*
        ];
    };
}

models! {
    "actionRunner",
    "chaosExperiment",
    "chaosToolkit",
    "testbench/testbenchCluster",
    "testbench/testbenchAnalysis",
    "testbench/testbench",
}

/// The root process.
pub(super) const TESTBENCH: &str = "testbench";

/// All of the testbench's process ids, for finding incidents.
pub(super) const PROCESSES: [&str; 6] = [
    TESTBENCH,
    "testbenchCluster",
    "testbenchAnalysis",
    "chaosToolkit",
    "chaosExperiment",
    "actionRunner",
];

/// The message that starts an analysis.
pub(super) const CLUSTER_FAILED: &str = "testbench-cluster-failed";

/// Deploys the processes and, given a schedule, the timer process.
pub(super) async fn deploy(
    client: &Client,
    schedule: Option<(Duration, &Value)>,
) -> Result<(), Failure> {
    let mut request = DeployResourceRequest::default();
    for (name, text) in MODELS {
        request = request.with_resource(format!("{name}.bpmn"), text.as_bytes());
    }
    if let Some((time, variables)) = schedule {
        request = request.with_resource("testbenchSchedule.bpmn", timer(time, variables));
    }
    client.deploy_resource_everywhere(request).await?;
    Ok(())
}

/// A process that calls the testbench on a timer. Timer starts have no variables, so they are embedded in the model.
fn timer(time: Duration, variables: &Value) -> String {
    let inputs = variables.as_object().into_iter().flatten().map(|(name, value)| {
        // JSON is valid FEEL, as long as it uses only the escapes that both share.
        format!(r#"<zeebe:input source="={}" target="{name}" />"#, escaped(&value.to_string()))
    });
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="testbench-schedule-definitions" targetNamespace="http://skep.example/testbench">
  <bpmn:process id="testbenchSchedule" name="Testbench by the clock" isExecutable="true">
    <bpmn:startEvent id="start"><bpmn:timerEventDefinition id="timer"><bpmn:timeCycle xsi:type="bpmn:tFormalExpression">R/PT{}S</bpmn:timeCycle></bpmn:timerEventDefinition></bpmn:startEvent>
    <bpmn:sequenceFlow id="to-test" sourceRef="start" targetRef="test" />
    <bpmn:callActivity id="test" name="Test"><bpmn:extensionElements><zeebe:calledElement processId="{TESTBENCH}" propagateAllChildVariables="false" /><zeebe:ioMapping>{}</zeebe:ioMapping></bpmn:extensionElements></bpmn:callActivity>
    <bpmn:sequenceFlow id="to-end" sourceRef="test" targetRef="end" />
    <bpmn:endEvent id="end" />
  </bpmn:process>
</bpmn:definitions>
"#,
        time.as_secs().max(1),
        inputs.collect::<String>()
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_clock_begins_a_test_with_what_was_asked_for() {
        let text =
            timer(Duration::from_secs(86_400), &json!({"image": "/a \"b\"", "only": ["*/x"]}));
        assert!(text.contains("R/PT86400S"));
        assert!(
            text.contains(r#"source="=&quot;/a \&quot;b\&quot;&quot;" target="image""#),
            "{text}"
        );
        assert!(text.contains(r#"source="=[&quot;*/x&quot;]" target="only""#), "{text}");
    }
}
