<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="bench">
  <signal id="fill" name="fill"/>
  <message id="withdrawn" name="withdrawn-$ID">
    <extensionElements><zeebe:subscription correlationKey="=order"/></extensionElements>
  </message>
  <process id="$ID" name="Version $VERSION" isExecutable="true">
    <startEvent id="created"/>
    <startEvent id="filled"><signalEventDefinition signalRef="fill"/></startEvent>
    <sequenceFlow id="a" sourceRef="created" targetRef="approve"/>
    <sequenceFlow id="b" sourceRef="filled" targetRef="approve"/>
    <userTask id="approve"><extensionElements><zeebe:userTask/></extensionElements></userTask>
    <boundaryEvent id="late" attachedToRef="approve">
      <timerEventDefinition><timeDate>=@"1970-01-01T00:00:00Z" + @"PT1S" * due</timeDate></timerEventDefinition>
    </boundaryEvent>
    <boundaryEvent id="told" attachedToRef="approve"><messageEventDefinition messageRef="withdrawn"/></boundaryEvent>
    <sequenceFlow id="c" sourceRef="late" targetRef="end"/>
    <sequenceFlow id="d" sourceRef="told" targetRef="end"/>
    <endEvent id="end"/>
  </process>
</definitions>
