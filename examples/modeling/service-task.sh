#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The job has the header, and the worker's variables reach the instance.
start
activated=$(activate payment)
echo "$activated" | contains transfer
skep complete job "$(echo "$activated" | field jobKey)" --variables '{"paid": true}'
expect --completed --variables '{"paid": true}'

# A failure without retries raises an incident.
start
skep fail job "$(activate payment | field jobKey)" --retries 0
expect --incident --active pay
skep cancel instance "$instance"
