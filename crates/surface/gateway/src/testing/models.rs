//! Resources for tests over the real engine.

/// `p` waits in a job, a user task, an ad-hoc sub-process, a message and an incident at once.
const PROCESSES: &str = r#"
    <message id="paid" name="paid"><extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message>
    <message id="order" name="order"/><signal id="alarm" name="alarm"/>
    <process id="p" isExecutable="true">
        <extensionElements><zeebe:properties><zeebe:property name="skep.variableHistory" value="true"/></zeebe:properties></extensionElements>
        <parallelGateway id="fork"/>
        <startEvent id="start"><extensionElements><zeebe:formDefinition formId="sheet"/></extensionElements></startEvent>
        <serviceTask id="job"><extensionElements><zeebe:taskDefinition type="p"/></extensionElements></serviceTask>
        <serviceTask id="broken"><extensionElements><zeebe:taskDefinition type="=missing"/></extensionElements></serviceTask>
        <userTask id="task"><extensionElements><zeebe:userTask/><zeebe:formDefinition formId="sheet"/>
            <zeebe:assignmentDefinition candidateGroups="sales"/></extensionElements></userTask>
        <adHocSubProcess id="choice"><userTask id="option"/></adHocSubProcess>
        <receiveTask id="wait" messageRef="paid"/>
        <sequenceFlow id="f0" sourceRef="start" targetRef="fork"/><sequenceFlow id="f1" sourceRef="fork" targetRef="job"/>
        <sequenceFlow id="f2" sourceRef="fork" targetRef="broken"/><sequenceFlow id="f3" sourceRef="fork" targetRef="task"/>
        <sequenceFlow id="f4" sourceRef="fork" targetRef="choice"/><sequenceFlow id="f5" sourceRef="fork" targetRef="wait"/>
    </process>
    <process id="quick" isExecutable="true"><startEvent id="quick_start"/></process>
    <process id="triggered" isExecutable="true">
        <startEvent id="by_message"><messageEventDefinition messageRef="order"/></startEvent>
        <startEvent id="by_signal"><signalEventDefinition signalRef="alarm"/></startEvent>
        <startEvent id="by_condition"><conditionalEventDefinition><condition>=cold</condition></conditionalEventDefinition></startEvent>
    </process>"#;

/// The process `helper`, whose job of the type `ask` is an agent.
pub(crate) const AGENT: &str = r#"<process id="helper" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="f" sourceRef="start" targetRef="ask"/><serviceTask id="ask"><extensionElements>
    <zeebe:taskDefinition type="ask"/><zeebe:agentDefinition agentType="external"/></extensionElements></serviceTask></process>"#;

/// The process `waiting`, with a timer start event and a timer catch event.
pub(crate) const TIMERS: &str = r#"<process id="waiting" isExecutable="true"><startEvent id="start"/>
    <startEvent id="rarely"><timerEventDefinition><timeCycle>R/P1000D</timeCycle></timerEventDefinition></startEvent>
    <sequenceFlow id="f" sourceRef="start" targetRef="pause"/><intermediateCatchEvent id="pause">
    <timerEventDefinition><timeDuration>P1000D</timeDuration></timerEventDefinition></intermediateCatchEvent></process>"#;

const DECISION: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="fees" name="Fees"
    namespace="test"><decision id="fee" name="Fee"><variable name="fee"/>
    <literalExpression><text>1</text></literalExpression></decision></definitions>"#;

const FORM: &str = r#"{"id": "sheet", "type": "default", "components": []}"#;

/// A process with one job of the type `work`.
pub(crate) fn one_task(id: &str) -> String {
    model(&format!(
        r#"<process id="{id}" isExecutable="true"><startEvent id="start"/>
        <sequenceFlow id="f" sourceRef="start" targetRef="work"/><serviceTask id="work">
        <extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask></process>"#
    ))
}

/// A model with the namespaces that it needs.
pub(crate) fn model(process: &str) -> String {
    format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0">{process}</definitions>"#
    )
}

/// A resource for every kind of command, by file name.
pub(crate) fn files() -> [(&'static str, String); 6] {
    [
        ("p.bpmn", model(PROCESSES)),
        ("a.bpmn", one_task("a")),
        ("b.bpmn", one_task("b")),
        ("fees.dmn", DECISION.to_owned()),
        ("sheet.form", FORM.to_owned()),
        ("robot.rpa", r#"{"id": "robot", "script": "x"}"#.to_owned()),
    ]
}

/// Every instance stops at `merge`, a parallel join of alternative paths.
pub(crate) const DEADLOCK: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
    <process id="deadlock" isExecutable="true">
        <startEvent id="start"/><exclusiveGateway id="split" default="no"/><parallelGateway id="merge"/>
        <sequenceFlow id="in" sourceRef="start" targetRef="split"/>
        <sequenceFlow id="yes" sourceRef="split" targetRef="merge"><conditionExpression>=x</conditionExpression></sequenceFlow>
        <sequenceFlow id="no" sourceRef="split" targetRef="merge"/>
    </process></definitions>"#;
