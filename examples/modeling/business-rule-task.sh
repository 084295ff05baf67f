#!/bin/sh
with=approver.dmn
. "$(dirname "$0")/helpers.sh"

start '{"amount": 99}'
expect --completed --variables '{"approver": "nobody"}'

start '{"amount": 100}'
expect --completed --variables '{"approver": "manager"}'
