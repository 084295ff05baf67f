#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# A signal is not buffered, so nobody gets this one.
skep broadcast signal budget-released
start
first=$instance
start
expect --active wait

# One signal reaches both instances.
skep broadcast signal budget-released
expect --completed
skep test await "$first" --completed
