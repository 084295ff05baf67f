#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start '{"items": [{"price": 80}, {"price": 40}]}'
expect --completed --variables '{"amount": 120}'

# A missing variable is null, and no incident.
start
expect --completed --variables '{"amount": null}'
