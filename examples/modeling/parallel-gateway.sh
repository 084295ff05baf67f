#!/bin/sh
. "$(dirname "$0")/helpers.sh"

start
expect --active pay --active archive

# The join waits for both.
work payment
expect --passed pay --active archive
refute --passed join
work archive
expect --completed --passed join
