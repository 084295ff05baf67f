#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# Both jobs exist at once. The results keep the order of the items, not that of the completions.
start '{"items": ["taxi", "minibar"]}'
first=$(activate check)
echo "$first" | contains '"item": "taxi"'
work check '{"verdict": "refused"}'
skep complete job "$(echo "$first" | field jobKey)" --variables '{"verdict": "accepted"}'
expect --completed --variables '{"verdicts": ["accepted", "refused"]}'

start '{"items": []}'
expect --completed --variables '{"verdicts": []}'

# One job at a time.
variant 's/isSequential="false"/isSequential="true"/'
start '{"items": ["taxi", "minibar"]}'
[ "$(count jobs --instance "$instance")" = 1 ] || fail "expected one job"
work check '{"verdict": 1}'
work check '{"verdict": 2}'
expect --completed --variables '{"verdicts": [1, 2]}'
