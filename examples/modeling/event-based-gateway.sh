#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The message comes first, and cancels the timer.
start '{"expenseId": "E-1"}'
skep publish message answer-received --correlation-key E-1 --ttl 1m
expect --completed --passed answered
refute --passed expired

start '{"expenseId": "E-2"}'
expect --active race
advance 72
expect --completed --passed expired
