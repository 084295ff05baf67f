#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The throw event waits for the handler of the completed task.
start
work reserve
expect --active rollback --active release
work release
expect --completed --passed release --passed rollback
