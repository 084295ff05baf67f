#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start '{"approved": true, "amount": 120}'
work payment
expect --completed --passed pay
refute --passed reject

start '{"approved": false, "amount": 120}'
work rejection
expect --completed --passed reject

# Without the variable, the condition is null.
start '{"amount": 120}'
expect --incident
skep cancel instance "$instance"
