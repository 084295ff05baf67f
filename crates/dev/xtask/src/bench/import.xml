<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="bench">
  <message id="withdrawn" name="withdrawn">
    <extensionElements><zeebe:subscription correlationKey="=order"/></extensionElements>
  </message>
  <process id="order" isExecutable="true">
    <startEvent id="start"/>
    <parallelGateway id="fork"/>
    <serviceTask id="pack"><extensionElements><zeebe:taskDefinition type="pack"/></extensionElements></serviceTask>
    <userTask id="approve"><extensionElements><zeebe:userTask/></extensionElements></userTask>
    <boundaryEvent id="late" attachedToRef="approve">
      <timerEventDefinition><timeDuration>P900D</timeDuration></timerEventDefinition>
    </boundaryEvent>
    <boundaryEvent id="told" attachedToRef="approve"><messageEventDefinition messageRef="withdrawn"/></boundaryEvent>
    <parallelGateway id="join"/>
    <endEvent id="stop"><terminateEventDefinition/></endEvent>
    <sequenceFlow id="a" sourceRef="start" targetRef="fork"/>
    <sequenceFlow id="b" sourceRef="fork" targetRef="pack"/>
    <sequenceFlow id="c" sourceRef="fork" targetRef="approve"/>
    <sequenceFlow id="d" sourceRef="fork" targetRef="join"/>
    <sequenceFlow id="e" sourceRef="pack" targetRef="join"/>
    <sequenceFlow id="f" sourceRef="approve" targetRef="join"/>
    <sequenceFlow id="g" sourceRef="late" targetRef="stop"/>
    <sequenceFlow id="h" sourceRef="told" targetRef="stop"/>
  </process>
</definitions>
