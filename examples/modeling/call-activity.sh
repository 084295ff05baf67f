#!/bin/sh
with=service-task.bpmn
. "$(dirname "$0")/helpers.sh"

# The child gets the caller's variables, and returns its own.
start '{"amount": 120}'
skep test await service-task --active pay --variables '{"amount": 120}'
expect --active call
work payment '{"paid": true}'
expect --completed --variables '{"paid": true}'

variant 's/propagateAllChildVariables="true"/propagateAllChildVariables="false"/'
start
work payment '{"paid": true}'
expect --completed
refute --variables '{"paid": true}'

# An output mapping returns only its variable.
variant 's|propagateAllChildVariables="true" />|propagateAllChildVariables="false" /><zeebe:ioMapping><zeebe:output source="=paid" target="paid" /></zeebe:ioMapping>|'
start
work payment '{"paid": true, "fee": 1}'
expect --completed --variables '{"paid": true}'
refute --variables '{"fee": 1}'
