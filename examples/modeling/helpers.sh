# Sourced by each scenario. Deploys NAME.bpmn for NAME.sh, with the files in $with.
#
# The scenarios need skep and curl on the PATH, and this server:
#   skep serve --in-memory --virtual-time --connectors --connectors-allow localhost
# For other ports, set SKEP_ADDRESS, SKEP_REST_ADDRESS and SKEP_MANAGEMENT to HOST:PORT.
set -eu
cd "$(dirname "$0")"
process=$(basename "$0" .sh)
rest=${SKEP_REST_ADDRESS:-127.0.0.1:8080}
management=${SKEP_MANAGEMENT:-127.0.0.1:9600}

fail() {
  echo "$process: $1" >&2
  exit 1
}

# field NAME: the first value of this field in the JSON on stdin.
field() { grep -o "\"$1\": *\"[^\"]*" | head -n 1 | sed 's/.*"//' | grep . || fail "no $1"; }

# contains TEXT: stdin has this text.
contains() { grep -F -- "$1" || fail "expected $1"; }

# start [VARIABLES]: creates an instance, to which the other helpers then refer.
start() {
  instance=$(skep -o json create instance "$process" --variables "${1:-"{}"}" | field processInstanceKey)
}

# expect CONDITION...: waits for the instance, or else the newest one of the process.
expect() { skep test await "${instance:-$process}" "$@"; }

# refute CONDITION...: the conditions do not hold now. Exit code 8 means just that.
refute() {
  status=0
  expect "$@" --timeout 0s >/dev/null 2>&1 || status=$?
  [ "$status" = 8 ] || fail "did not expect $* (exit code $status)"
}

# activate TYPE: waits for a job, and prints it as JSON.
activate() { skep -o json activate jobs "$1" --wait 10s; }

# work TYPE [VARIABLES]: completes one job.
work() {
  job=$(activate "$1" | field jobKey)
  skep complete job "$job" --variables "${2:-"{}"}"
}

# submit ELEMENT [VARIABLES]: completes a user task.
submit() {
  task=$(expect --user-task "$1" -o json | field userTaskKey)
  skep complete user-task "$task" --variables "${2:-"{}"}"
}

# count KIND FILTER...: the number of rows of `skep list`.
count() { skep list "$@" --csv | tail -n +2 | wc -l | tr -d ' '; }

# advance HOURS: moves the server's clock, and fires the timers on the way.
advance() {
  curl -fsS -o /dev/null "http://$management/actuator/clock/add" \
    -H 'Content-Type: application/json' -d "{\"offsetMilli\": $(($1 * 3600000))}"
}

# variant SED_SCRIPT [FILE]: deploys an edited copy of the file, by default the model, as its next version.
variant() {
  file=${2:-$process.bpmn}
  folder=$(mktemp -d)
  sed "$1" "$file" >"$folder/$file"
  ! cmp -s "$file" "$folder/$file" || fail "$1 changes nothing"
  skep deploy "$folder/$file"
  rm -r "$folder"
}

# shellcheck disable=SC2086 # $with is a list
skep deploy "$process.bpmn" ${with:-}
