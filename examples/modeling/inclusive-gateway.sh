#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The join waits for both branches if both were taken.
start '{"amount": 2000, "currency": "USD"}'
work audit
expect --passed audit --active convert
refute --passed join
work convert
expect --completed

# It does not wait for a branch that was not taken.
start '{"amount": 120, "currency": "USD"}'
work convert
expect --completed
refute --passed audit

# No condition holds, and there is no default flow.
start '{"amount": 120, "currency": "EUR"}'
expect --incident
skep cancel instance "$instance"

variant 's/<bpmn:inclusiveGateway id="fork"/& default="large"/; /=amount > 1000/d'
start '{"currency": "EUR"}'
work audit
expect --completed
