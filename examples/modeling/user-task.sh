#!/bin/sh
with=approval.form
. "$(dirname "$0")/helpers.sh"

start '{"amount": 120, "manager": "ada"}'
open=$(expect --user-task approve -o json)
echo "$open" | field assignee | contains ada
echo "$open" | contains finance
task=$(echo "$open" | field userTaskKey)
curl -fsS "http://$rest/v2/user-tasks/$task/form" | field formId | contains approval
submit approve '{"approved": true}'
expect --completed --variables '{"approved": true}'

# Without zeebe:userTask, the task is a job.
variant '/<zeebe:userTask/d; /<zeebe:formDefinition/d'
start '{"manager": "ada"}'
work io.camunda.zeebe:userTask
expect --completed
