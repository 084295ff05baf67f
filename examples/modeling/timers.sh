#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start
expect --active wait
advance 1
expect --user-task approve

# The cycle fires twice, and leaves the task open.
advance 144
work reminder
work reminder
expect --user-task approve
[ "$(count jobs --instance "$instance" --state '*')" = 2 ] || fail "expected two reminders"

# The seventh day cancels the task.
advance 24
expect --completed --passed expired
refute --passed approve

# A date, from an expression. One in the past fires at once.
variant 's|<bpmn:timeDuration>PT1H.*|<bpmn:timeDate>=deadline</bpmn:timeDate>|'
start '{"deadline": "2020-01-31T09:00:00Z"}'
submit approve
expect --completed
