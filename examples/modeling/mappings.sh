#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start '{"expense": {"amount": 120}}'
activated=$(skep -o json activate jobs transfer --wait 10s --fetch amount)
echo "$activated" | contains '"amount": 120'
skep complete job "$(echo "$activated" | field jobKey)" --variables '{"receipt": {"id": "R-1"}}'
expect --completed --variables '{"receiptId": "R-1"}'

# Neither the input nor the unmapped result is a process variable.
refute --variables '{"amount": 120}'
refute --variables '{"receipt": {"id": "R-1"}}'
