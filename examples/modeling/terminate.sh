#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The open task is canceled, and the instance counts as completed.
start
expect --user-task approve
work screen
expect --completed --passed stop
refute --passed approve
