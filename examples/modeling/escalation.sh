#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The sub-process continues beside the handler.
start
expect --user-task approve --active inform
work inform
submit approve
expect --completed --passed handle --passed informed

# The boundary event now waits for something else, so nothing catches the escalation.
variant '/<bpmn:boundaryEvent/,/<\/bpmn:boundaryEvent/s|<bpmn:escalationEventDefinition.*|<bpmn:conditionalEventDefinition><bpmn:condition>=false</bpmn:condition></bpmn:conditionalEventDefinition>|'
start
submit approve
expect --completed
refute --passed raised
