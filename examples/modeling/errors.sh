#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The task's boundary event catches the worker's error, and the sub-process's that of the end event.
start
skep throw error "$(activate payout | field jobKey)" --code ACCOUNT_CLOSED
expect --completed --passed closed --passed failed
refute --passed pay
refute --passed settle

# Nothing catches this code.
start
skep throw error "$(activate payout | field jobKey)" --code UNKNOWN
expect --incident
skep cancel instance "$instance"

# A boundary event without errorRef catches it.
variant 's/ errorRef="account-closed"//'
start
skep throw error "$(activate payout | field jobKey)" --code UNKNOWN
expect --completed --passed closed
