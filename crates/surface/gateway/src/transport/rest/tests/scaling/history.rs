//! A history in which every instance adds rows to every table.

use super::*;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="prices" name="Prices"
    namespace="tests"><decision id="fee" name="Fee"><literalExpression><text>10</text></literalExpression></decision>
    </definitions>"#;

/// A sub-process that waits in every way at once; the ids of its elements begin with `kind`.
fn branch(kind: &str) -> String {
    let flow = |from: &str, to: &str| {
        format!(
            r#"<sequenceFlow id="{kind}-to-{to}" sourceRef="{kind}-{from}" targetRef="{kind}-{to}"/>"#
        )
    };
    let forked = ["task", "job", "wait", "call", "fee"].map(|to| flow("fork", to)).concat();
    let flows = [flow("start", "fork"), forked, flow("wait", "again")].concat();
    format!(
        r#"<sequenceFlow id="to-{kind}" sourceRef="choice" targetRef="{kind}">
            <conditionExpression>=kind = "{kind}"</conditionExpression></sequenceFlow>
        <subProcess id="{kind}"><startEvent id="{kind}-start"/><parallelGateway id="{kind}-fork"/>{flows}
        <userTask id="{kind}-task"><extensionElements><zeebe:userTask/><zeebe:formDefinition formId="ask"/>
            <zeebe:assignmentDefinition assignee="ada" candidateGroups="office"/>
            <zeebe:ioMapping><zeebe:input source="=orderId" target="local"/></zeebe:ioMapping></extensionElements></userTask>
        <serviceTask id="{kind}-job"><extensionElements><zeebe:taskDefinition type="{kind}"/>
            <zeebe:agentDefinition agentType="external"/></extensionElements></serviceTask>
        <intermediateCatchEvent id="{kind}-wait"><messageEventDefinition messageRef="m"/></intermediateCatchEvent>
        <intermediateCatchEvent id="{kind}-again"><messageEventDefinition messageRef="n"/></intermediateCatchEvent>
        <callActivity id="{kind}-call"><extensionElements><zeebe:calledElement processId="q"/></extensionElements></callActivity>
        <businessRuleTask id="{kind}-fee"><extensionElements><zeebe:calledDecision decisionId="fee" resultVariable="fee"/>
            </extensionElements></businessRuleTask></subProcess>"#
    )
}

/// An engine with the models, and no instances.
pub(super) async fn start() -> (Engine, History) {
    let message = |id: &str| {
        format!(
            r#"<message id="{id}" name="{id}"><extensionElements><zeebe:subscription correlationKey="=orderId"/>
            </extensionElements></message>"#
        )
    };
    let model = format!(
        r#"{}{}<process id="p" isExecutable="true">
        <extensionElements><zeebe:properties><zeebe:property name="skep.variableHistory" value="true"/></zeebe:properties></extensionElements>
        <startEvent id="start"/><exclusiveGateway id="choice"/>
        <sequenceFlow id="a" sourceRef="start" targetRef="choice"/>{}{}</process>
        <process id="q" isExecutable="true"><startEvent id="begin"/><sequenceFlow id="b" sourceRef="begin" targetRef="pack"/>
        <serviceTask id="pack"><extensionElements><zeebe:taskDefinition type="pack"/></extensionElements></serviceTask></process>"#,
        message("m"),
        message("n"),
        branch("common"),
        branch("rare"),
    );
    let files = [
        ("fee.dmn", DECISION),
        ("ask.form", r#"{"id": "ask", "type": "default", "components": []}"#),
        ("robot.rpa", r#"{"id": "robot", "script": "x"}"#),
    ];
    let engine = Engine::with_files(&model, &files).await;
    // Some statistics have a row for each minute.
    let pinned =
        call(&engine.router, "PUT", "/v2/clock", Some(json!({"timestamp": 1_900_000_000_000_i64})))
            .await;
    assert_eq!(pinned.0, 204);
    (engine, History { orders: 0 })
}

/// The instance that lookups are about: the only one in the branch `rare`.
pub(super) struct Subject {
    pub(super) instance: String,
    pub(super) order: String,
    pub(super) operation: String,
}

pub(super) struct History {
    orders: usize,
}

impl History {
    pub(super) async fn add_subject(&mut self, engine: &Engine) -> Subject {
        self.add(engine, "rare").await
    }

    pub(super) async fn add_open(&mut self, engine: &Engine, count: usize) {
        for _ in 0..count {
            self.add(engine, "common").await;
        }
        engine.broker.quiesce().await;
    }

    pub(super) async fn add_ended(&mut self, engine: &Engine, count: usize) {
        for _ in 0..count {
            let Subject { instance, .. } = self.add(engine, "common").await;
            let tasks = json!({"filter": {"processInstanceKey": instance}});
            let task =
                &succeed(engine, "/v2/user-tasks/search", tasks).await["items"][0]["userTaskKey"];
            succeed(
                engine,
                &format!("/v2/user-tasks/{}/completion", task.as_str().unwrap()),
                json!({}),
            )
            .await;
            succeed(engine, &format!("/v2/process-instances/{instance}/cancellation"), json!({}))
                .await;
        }
        engine.broker.quiesce().await;
    }

    /// Instances of `q` that were imported, and have ended.
    pub(super) async fn add_imported(&self, engine: &Engine, count: usize) {
        for number in 0..count {
            let root = format!("old-{count}-{number}");
            let elements = json!([
                {"key": root, "process": {"id": "q"}},
                {"key": "first", "parentKey": root, "elementId": "pack"},
            ]);
            let import = json!({"source": "old", "hierarchies": [{"elements": elements}]});
            let imported = succeed(engine, "/v2/imports/instances", import).await;
            let instance = imported["items"][0]["processInstanceKey"].as_str().unwrap();
            succeed(engine, &format!("/v2/process-instances/{instance}/cancellation"), json!({}))
                .await;
        }
        engine.broker.quiesce().await;
    }

    /// An instance with a correlated message, an incident, and a batch operation that changes nothing.
    async fn add(&mut self, engine: &Engine, kind: &str) -> Subject {
        self.orders += 1;
        let order = format!("order-{}", self.orders);
        let mut variables = json!({"kind": kind, "orderId": order, "amount": self.orders, "customer": {"id": order}});
        for name in ["a", "b", "c", "d", "e", "f", "g", "h"] {
            variables[name] = json!(name);
        }
        let path = engine
            .create(json!({"variables": variables, "businessId": order, "tags": ["web"]}))
            .await;
        let instance = path.rsplit('/').next().unwrap().to_owned();
        let message = json!({"name": "m", "correlationKey": order, "timeToLive": 60_000});
        succeed(engine, "/v2/messages/publication", message).await;
        let (job, job_path) = engine.job(kind, true).await;
        succeed(engine, "/v2/agent-instances", agents::creation(&job)).await;
        let failure =
            json!({"retries": 0, "errorMessage": kind, "jobLeaseToken": job["jobLeaseToken"]});
        succeed(engine, &format!("{job_path}/failure"), failure).await;
        let resumed = json!({"filter": {"processInstanceKey": instance}});
        let operation = succeed(engine, "/v2/process-instances/resumption", resumed).await;
        Subject {
            instance,
            order,
            operation: operation["batchOperationKey"].as_str().unwrap().to_owned(),
        }
    }
}

pub(super) async fn succeed(engine: &Engine, path: &str, body: Value) -> Value {
    let (status, answer) = engine.post(path, body).await;
    assert!(status < 300, "{path}: {answer}");
    answer
}
