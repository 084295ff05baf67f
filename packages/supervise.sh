#!/bin/sh
# Runs a test server until stdin delivers a line or closes, as it does when the test runner is killed.
#
#   sh supervise.sh BINARY [FLAG...]
#
# Prints the log up to the entry with the addresses. It holds back the rest and prints its last lines
# when the server has ended, so the server never blocks on a reader.

LOG_LINES_MAX=50

serve() {
  binary=$1
  shift
  # A killed server cannot delete its temporary files, such as a generated password.
  scratch=$(mktemp -d "${TMPDIR:-/tmp}/skep-XXXXXX" 2>/dev/null) && export TMPDIR="$scratch"
  # A background job gets /dev/null as its stdin.
  exec 3<&0
  "$binary" serve --in-memory --virtual-time --rest-port 0 --grpc-port 0 --management-port 0 \
    --open-management --log-format json --log-level info "$@" 3<&- &
  server=$!
  # The server has no data to save, and SIGKILL also ends one that hangs.
  { read -r _ <&3; kill -KILL "$server"; } >/dev/null 2>&1 &
  watchdog=$!
  wait "$server"
  status=$?
  { kill -KILL "$watchdog"; wait "$watchdog"; } 2>/dev/null
  [ -z "$scratch" ] || rm -rf -- "$scratch"
  echo "skep exited with status $status"
  case $status in
    126) echo "Check that $binary is executable, and not on a noexec mount." ;;
    127) echo "On Linux, Skep needs glibc; musl (Alpine) is not supported." ;;
  esac
}

forward_log() {
  while IFS= read -r line; do
    printf '%s\n' "$line"
    case $line in *'"management":"'*) break ;; esac
  done
  tail -n "$LOG_LINES_MAX"
}

# A signal to the runner's process group must not end the supervisor before the server.
trap '' HUP INT TERM
serve "$@" 2>&1 | forward_log
