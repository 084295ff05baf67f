#!/bin/sh
. "$(dirname "$0")/helpers.sh"

before=$(count instances --process "$process" --state '*')
skep -o json list timers --process "$process" | contains T09:00:00
advance 168
for _ in 1 2 3 4 5; do work report; done
after=$(count instances --process "$process" --state '*')
[ $((after - before)) = 5 ] || fail "expected an instance for each weekday"

# Deleting the definition stops the schedule.
skep delete resource "$(skep -o json deploy "$process.bpmn" | field key)"
[ "$(count timers --process "$process")" = 0 ] || fail "expected no timer"
