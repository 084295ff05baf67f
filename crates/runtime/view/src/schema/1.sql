-- Times are epoch milliseconds. A key that is 0 and a text that is empty stand for nothing; NULL means that the log
-- said nothing about it.

-- How far the log is in here, and the time of its newest record. Since: what ended before is not in here, or not all of
-- it. Seeding: the state of the partition is in here in part, and is told once more from its beginning.
CREATE TABLE place (
  id INTEGER PRIMARY KEY CHECK (id = 1), next_entry INTEGER NOT NULL, position INTEGER NOT NULL, time INTEGER,
  since INTEGER, is_seeding INTEGER NOT NULL
);
INSERT INTO place VALUES (1, 0, 0, NULL, NULL, 0);

-- Process instances that are gone, and what they had goes a little at a time.
CREATE TABLE doomed (instance INTEGER PRIMARY KEY);

CREATE TABLE process_definition (
  key INTEGER PRIMARY KEY, id TEXT, name TEXT, version INTEGER, version_tag TEXT, resource_name TEXT, resource BLOB,
  has_start_form INTEGER, state INTEGER
);
CREATE INDEX process_definition_id ON process_definition (id, version);

-- Names of elements, and the properties of theirs that searches show, a JSON object.
CREATE TABLE element (definition INTEGER, id TEXT, name TEXT, properties TEXT, PRIMARY KEY (definition, id)) WITHOUT ROWID;

CREATE TABLE process_instance (
  key INTEGER PRIMARY KEY, definition INTEGER, parent INTEGER, parent_element INTEGER, root INTEGER, business_id TEXT,
  tags TEXT, state INTEGER, started INTEGER, ended INTEGER, suspended INTEGER, flows TEXT
);
CREATE INDEX process_instance_definition ON process_instance (definition);
-- With `ended` in it, which is always NULL, it answers counts alone.
CREATE INDEX process_instance_open ON process_instance (definition, state, ended) WHERE ended IS NULL;
CREATE INDEX process_instance_parent ON process_instance (parent) WHERE parent != 0;
-- Those that nobody called, in the order in which they go.
CREATE INDEX process_instance_ended ON process_instance (ended) WHERE ended IS NOT NULL AND coalesce(parent, 0) = 0;
CREATE INDEX process_instance_business ON process_instance (business_id) WHERE business_id != '';

CREATE TABLE element_instance (
  key INTEGER PRIMARY KEY, instance INTEGER, definition INTEGER, element_id TEXT, kind INTEGER, scope INTEGER,
  state INTEGER, started INTEGER, ended INTEGER
);
CREATE INDEX element_instance_instance ON element_instance (instance);
CREATE INDEX element_instance_open ON element_instance (definition, element_id) WHERE ended IS NULL;

CREATE TABLE variable (key INTEGER PRIMARY KEY, instance INTEGER, scope INTEGER, name TEXT, value TEXT);
CREATE INDEX variable_instance ON variable (instance, scope);

-- Checksums of names with values. Different ones may share a checksum, and values that were replaced may still have
-- theirs: who finds a variable here looks at it.
CREATE TABLE term (sum INTEGER, variable INTEGER, PRIMARY KEY (sum, variable)) WITHOUT ROWID;
CREATE TRIGGER variable_gone AFTER DELETE ON variable BEGIN
  DELETE FROM term WHERE sum = term(old.name, old.value) AND variable = old.key;
END;

CREATE TABLE incident (
  key INTEGER PRIMARY KEY, instance INTEGER, definition INTEGER, element_id TEXT, element INTEGER, job INTEGER,
  error_type INTEGER, error_message TEXT, error_hash INTEGER, state INTEGER, created INTEGER, ended INTEGER
);
CREATE INDEX incident_instance ON incident (instance);
CREATE INDEX incident_open ON incident (definition) WHERE ended IS NULL;
CREATE INDEX incident_error ON incident (error_hash, instance) WHERE ended IS NULL;

-- The element instances and process instances that an open incident holds up.
CREATE TABLE trouble (place INTEGER, incident INTEGER, PRIMARY KEY (place, incident)) WITHOUT ROWID;
CREATE INDEX trouble_incident ON trouble (incident);
CREATE TRIGGER incident_gone AFTER DELETE ON incident BEGIN DELETE FROM trouble WHERE incident = old.key; END;

CREATE TABLE job (
  key INTEGER PRIMARY KEY, instance INTEGER, definition INTEGER, element_id TEXT, element INTEGER, job_type TEXT, worker TEXT,
  kind INTEGER, listener_event INTEGER, state INTEGER, retries INTEGER, priority INTEGER, deadline INTEGER,
  headers TEXT, error_code TEXT, error_message TEXT, is_denied INTEGER, denied_reason TEXT, created INTEGER,
  updated INTEGER, ended INTEGER, failed INTEGER
);
CREATE INDEX job_instance ON job (instance);
CREATE INDEX job_open ON job (job_type) WHERE ended IS NULL;
CREATE INDEX job_failed ON job (job_type, failed) WHERE failed IS NOT NULL;

CREATE TABLE user_task (
  key INTEGER PRIMARY KEY, instance INTEGER, definition INTEGER, element_id TEXT, element INTEGER, state INTEGER,
  assignee TEXT, candidate_groups TEXT, candidate_users TEXT, due INTEGER, follow_up INTEGER, form INTEGER,
  external_form TEXT, priority INTEGER, headers TEXT, created INTEGER, ended INTEGER
);
CREATE INDEX user_task_instance ON user_task (instance);
CREATE INDEX user_task_open ON user_task (assignee) WHERE ended IS NULL;

-- Definitions stay when their resource is deleted: what was decided refers to them.
CREATE TABLE decision_requirements (
  key INTEGER PRIMARY KEY, id TEXT, name TEXT, version INTEGER, resource_name TEXT, resource BLOB
);
CREATE TABLE decision_definition (
  key INTEGER PRIMARY KEY, id TEXT, name TEXT, version INTEGER, requirements INTEGER, is_deleted INTEGER
);
CREATE INDEX decision_definition_id ON decision_definition (id, version);

-- What one decision said in an evaluation. Its key is the text that clients know: the evaluation and the number in it.
CREATE TABLE decision_instance (
  key TEXT PRIMARY KEY, evaluation INTEGER, instance INTEGER, definition INTEGER, element INTEGER, decision INTEGER,
  decision_id TEXT, decision_name TEXT, decision_version INTEGER, kind INTEGER, root_decision INTEGER,
  requirements INTEGER, state INTEGER, evaluated INTEGER, failure TEXT, result TEXT, inputs TEXT, rules TEXT
);
CREATE INDEX decision_instance_evaluation ON decision_instance (evaluation);
CREATE INDEX decision_instance_instance ON decision_instance (instance) WHERE instance != 0;
CREATE INDEX decision_instance_decision ON decision_instance (decision);
-- Those that no process instance asked for, in the order in which they go.
CREATE INDEX decision_instance_alone ON decision_instance (evaluated) WHERE instance = 0;

-- Start events wait on every partition: searches see those of the first one.
CREATE TABLE message_subscription (
  key INTEGER PRIMARY KEY, instance INTEGER, definition INTEGER, element_id TEXT, element INTEGER, kind INTEGER,
  state INTEGER, message_name TEXT, correlation_key TEXT, updated INTEGER
);
CREATE INDEX message_subscription_instance ON message_subscription (instance) WHERE instance != 0;
CREATE INDEX message_subscription_start ON message_subscription (definition, element_id) WHERE kind = 0;
CREATE INDEX message_subscription_open ON message_subscription (message_name, correlation_key) WHERE state = 0;

-- The key is the position of the record: one subscription may take many messages.
CREATE TABLE message_correlation (
  key INTEGER PRIMARY KEY, message INTEGER, instance INTEGER, definition INTEGER, element_id TEXT, element INTEGER,
  subscription INTEGER, message_name TEXT, correlation_key TEXT, correlated INTEGER
);
CREATE INDEX message_correlation_message ON message_correlation (message, instance);
CREATE INDEX message_correlation_instance ON message_correlation (instance);

-- Files that are neither process, decision nor form.
CREATE TABLE resource (
  key INTEGER PRIMARY KEY, id TEXT, name TEXT, version INTEGER, version_tag TEXT, deployment INTEGER,
  is_deleted INTEGER
);

-- Each partition has the operation with its own items.
CREATE TABLE batch_operation (
  key INTEGER PRIMARY KEY, kind INTEGER, state INTEGER, items INTEGER, started INTEGER, ended INTEGER
);
-- The key is the operation and the item: one item may be in several.
CREATE TABLE batch_item (
  key TEXT PRIMARY KEY, operation INTEGER, item INTEGER, processed INTEGER, error_message TEXT
);
CREATE INDEX batch_item_operation ON batch_item (operation, item);
CREATE INDEX batch_item_failed ON batch_item (operation) WHERE error_message != '';
CREATE INDEX batch_item_waiting ON batch_item (operation) WHERE processed IS NULL;

-- What happened to jobs in a minute since 1970, and when last. Jobs that are created have no worker yet; taken are those
-- that a worker got.
CREATE TABLE job_count (
  minute INTEGER, job_type TEXT, worker TEXT, created INTEGER, last_created INTEGER, taken INTEGER, last_taken INTEGER,
  completed INTEGER, last_completed INTEGER, failed INTEGER, last_failed INTEGER, PRIMARY KEY (minute, job_type, worker)
) WITHOUT ROWID;

-- What was used in a minute: root process instances (0), decisions (1) and assignees of user tasks (2).
CREATE TABLE usage (
  minute INTEGER, kind INTEGER, name TEXT, count INTEGER, PRIMARY KEY (minute, kind, name)
) WITHOUT ROWID;

-- Names that variables have, or had, in instances of a definition.
CREATE TABLE variable_name (definition INTEGER, name TEXT, PRIMARY KEY (definition, name)) WITHOUT ROWID;
