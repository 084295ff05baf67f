#!/bin/sh
. "$(dirname "$0")/helpers.sh"

skep publish message expense-submitted --variables '{"expenseId": "E-1"}'
expect --active wait --variables '{"expenseId": "E-1"}'

# Only the instance's own key correlates.
skep publish message receipt-uploaded --correlation-key E-9 --variables '{"file": "other.pdf"}'
skep publish message receipt-uploaded --correlation-key E-1 --ttl 1m --variables '{"file": "taxi.pdf"}'
expect --completed --variables '{"file": "taxi.pdf"}'

# A message with a time to live waits for its instance.
skep publish message receipt-uploaded --correlation-key E-2 --ttl 1h
skep publish message expense-submitted --variables '{"expenseId": "E-2"}'
expect --completed --variables '{"expenseId": "E-2"}'

# A missing correlation key raises an incident.
skep publish message expense-submitted
instance=$(expect --incident -o json | field processInstanceKey)
skep cancel instance "$instance"
