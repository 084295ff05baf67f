-- Process definitions and decision requirements graphs whose history is deleted. Their own rows stay without the resource:
-- migrated instances and the audit log refer to them.
CREATE TABLE deleted_definition (key INTEGER PRIMARY KEY, has_instances INTEGER NOT NULL);
CREATE INDEX deleted_definition_pending ON deleted_definition (key) WHERE has_instances;

CREATE VIEW kept_process_definition AS
    SELECT * FROM process_definition WHERE key NOT IN (SELECT key FROM deleted_definition);
CREATE VIEW kept_decision_requirements AS
    SELECT * FROM decision_requirements WHERE key NOT IN (SELECT key FROM deleted_definition);
CREATE VIEW kept_decision_definition AS
    SELECT * FROM decision_definition d WHERE NOT EXISTS (SELECT 1 FROM deleted_definition WHERE key = d.requirements);
