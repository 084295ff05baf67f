-- Job-based user tasks, with the attributes from their headers. A model can set any header to any text.
CREATE VIEW job_task AS SELECT
    key, instance, definition, element_id, element, state, retries, created, ended, form, nullif(assignee, '') AS assignee,
    CASE WHEN json_valid(groups_text) AND groups_text GLOB '[[]*' THEN groups_text END AS candidate_groups,
    CASE WHEN json_valid(users_text) AND users_text GLOB '[[]*' THEN users_text END AS candidate_users,
    -- Earlier releases wrote a zone name in brackets after the offset.
    CAST(round((julianday(substr(due_text, 1, instr(due_text || '[', '[') - 1)) - 2440587.5) * 86400000) AS INTEGER) AS due,
    CAST(round((julianday(substr(follow_up_text, 1, instr(follow_up_text || '[', '[') - 1)) - 2440587.5) * 86400000) AS INTEGER)
        AS follow_up
FROM (SELECT key, instance, definition, element_id, element, state, retries, created, ended,
    json_extract(headers, '$."io.camunda.zeebe:formKey"') AS form,
    json_extract(headers, '$."io.camunda.zeebe:assignee"') AS assignee,
    json_extract(headers, '$."io.camunda.zeebe:candidateGroups"') AS groups_text,
    json_extract(headers, '$."io.camunda.zeebe:candidateUsers"') AS users_text,
    json_extract(headers, '$."io.camunda.zeebe:dueDate"') AS due_text,
    json_extract(headers, '$."io.camunda.zeebe:followUpDate"') AS follow_up_text
    FROM job WHERE job_type = 'io.camunda.zeebe:userTask');

-- An index of the open ones by assignee (0), candidate group (1) and candidate user (2).
CREATE TABLE job_assignment (role INTEGER, name TEXT, job INTEGER, PRIMARY KEY (role, name, job)) WITHOUT ROWID;
CREATE INDEX job_assignment_job ON job_assignment (job);

-- The position that `job_assignment` is of. It falls behind `position` when an earlier release writes.
ALTER TABLE place ADD COLUMN assignments_position INTEGER;
