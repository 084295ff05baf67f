#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start '{"expenseId": "E-1"}'
submit approve
expect --completed --passed review

# The event sub-process cancels the review.
start '{"expenseId": "E-2"}'
expect --user-task approve
skep publish message expense-withdrawn --correlation-key E-2 --ttl 1m
work confirm
expect --completed --passed withdrawal
refute --passed review

# A non-interrupting one runs beside it.
variant 's/isInterrupting="true"/isInterrupting="false"/'
start '{"expenseId": "E-3"}'
skep publish message expense-withdrawn --correlation-key E-3 --ttl 1m
work confirm
submit approve
expect --completed --passed withdrawal --passed review
