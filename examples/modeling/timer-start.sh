#!/bin/sh
. "$(dirname "$0")/helpers.sh"

first=$(skep -o json deploy "$process.bpmn" | field key)
before=$(count instances --process "$process" --state '*')
skep -o json list timers --process "$process" | contains T09:00:00
advance 168
for _ in 1 2 3 4 5; do work report; done
after=$(count instances --process "$process" --state '*')
[ $((after - before)) = 5 ] || fail "expected an instance for each weekday"

# A new version replaces the schedule.
newer=$(variant 's/0 0 9 /0 0 10 /' | awk '$1 == "process" { print $4 }')
skep -o json list timers --process "$process" | contains T10:00:00
[ "$(count timers --process "$process")" = 1 ] || fail "expected one timer"

# Deleting both versions stops it.
skep delete resource "$first"
skep delete resource "$newer"
[ "$(count timers --process "$process")" = 0 ] || fail "expected no timer"
