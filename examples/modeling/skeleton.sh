#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start '{"amount": 120}'
expect --completed --passed end --variables '{"amount": 120}'
