<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="bench">
  <process id="notification" name="notification" isExecutable="true">
    <startEvent id="due"/>
    <task id="notify"/>
    <endEvent id="notified"/>
    <sequenceFlow id="n1" sourceRef="due" targetRef="notify"/>
    <sequenceFlow id="n2" sourceRef="notify" targetRef="notified"/>
  </process>
  <process id="order" name="order" isExecutable="true">
    <startEvent id="ordered"/>
    <serviceTask id="pack"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    <endEvent id="packed"/>
    <sequenceFlow id="o1" sourceRef="ordered" targetRef="pack"/>
    <sequenceFlow id="o2" sourceRef="pack" targetRef="packed"/>
  </process>
  <process id="payment" name="payment" isExecutable="true">
    <startEvent id="billed"/>
    <serviceTask id="charge"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    <endEvent id="paid"/>
    <sequenceFlow id="p1" sourceRef="billed" targetRef="charge"/>
    <sequenceFlow id="p2" sourceRef="charge" targetRef="paid"/>
  </process>
  <process id="recall" name="recall" isExecutable="true">
    <startEvent id="reported"/>
    <serviceTask id="collect"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    <endEvent id="collected"/>
    <sequenceFlow id="r1" sourceRef="reported" targetRef="collect"/>
    <sequenceFlow id="r2" sourceRef="collect" targetRef="collected"/>
  </process>
  <process id="claim" name="claim" isExecutable="true">
    <startEvent id="claimed"/>
    <businessRuleTask id="rate">
      <extensionElements><zeebe:calledDecision decisionId="risk" resultVariable="risk"/></extensionElements>
    </businessRuleTask>
    <callActivity id="screen">
      <extensionElements>
        <zeebe:calledElement processId="screening" propagateAllParentVariables="false" propagateAllChildVariables="false"/>
      </extensionElements>
    </callActivity>
    <userTask id="review" name="Review the claim">
      <extensionElements>
        <zeebe:userTask/>
        <zeebe:assignmentDefinition candidateGroups="claims"/>
        <zeebe:priorityDefinition priority="=modulo(sequence, 100)"/>
        <zeebe:taskSchedule dueDate="=now() + duration(&quot;P2D&quot;)"/>
      </extensionElements>
    </userTask>
    <endEvent id="settled"/>
    <sequenceFlow id="c1" sourceRef="claimed" targetRef="rate"/>
    <sequenceFlow id="c2" sourceRef="rate" targetRef="screen"/>
    <sequenceFlow id="c3" sourceRef="screen" targetRef="review"/>
    <sequenceFlow id="c4" sourceRef="review" targetRef="settled"/>
  </process>
  <process id="screening" name="screening" isExecutable="true">
    <startEvent id="called"/>
    <endEvent id="screened"/>
    <sequenceFlow id="s1" sourceRef="called" targetRef="screened"/>
  </process>
  <process id="heartbeat" name="heartbeat" isExecutable="true">
    <startEvent id="tick"/>
    <task id="beat"/>
    <endEvent id="tock"/>
    <sequenceFlow id="h1" sourceRef="tick" targetRef="beat"/>
    <sequenceFlow id="h2" sourceRef="beat" targetRef="tock"/>
  </process>
</definitions>
