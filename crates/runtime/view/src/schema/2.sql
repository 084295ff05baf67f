-- Variables in half the space. Those that schema 1 wrote are read where they are, and go with their instances: moving
-- them would hold up the start of a large database.
DROP TRIGGER variable_gone;
ALTER TABLE variable RENAME TO old_variable;
ALTER TABLE term RENAME TO old_term;
CREATE TRIGGER old_variable_gone AFTER DELETE ON old_variable BEGIN
  DELETE FROM old_term WHERE sum = term(old.name, old.value) AND variable = old.key;
END;

-- Distance: from the key of the process instance to that of the variable, most often one byte. Scope: NULL when it is the
-- process instance.
CREATE TABLE variable_row (key INTEGER PRIMARY KEY, distance INTEGER, scope INTEGER, name TEXT, value TEXT);

-- All variables. The casts make both parts the same to SQLite, which then reads them side by side in the order of keys.
CREATE VIEW variable (key, instance, scope, name, value) AS
  SELECT key, CAST(key - distance AS INTEGER), CAST(coalesce(scope, key - distance) AS INTEGER), name, value
  FROM variable_row
  UNION ALL SELECT key, instance, scope, name, value FROM old_variable;

-- Variables that came one after the other, from the first key to that which is `more` behind it, by their scope; those of
-- inner scopes by their process instance, too. Others may lie between them: who finds a variable here looks at it.
CREATE TABLE variable_span (
  owner INTEGER, is_inner INTEGER, first INTEGER, more INTEGER, PRIMARY KEY (owner, is_inner, first)
) WITHOUT ROWID;
CREATE TRIGGER scope_gone AFTER DELETE ON element_instance BEGIN DELETE FROM variable_span WHERE owner = old.key; END;

CREATE VIEW variable_of_instance (instance, variable) AS
  SELECT s.owner, v.key FROM variable_span s JOIN variable_row v ON v.key BETWEEN s.first AND s.first + s.more
  UNION ALL SELECT instance, key FROM old_variable;
CREATE VIEW variable_of_scope (scope, variable) AS
  SELECT s.owner, v.key FROM variable_span s JOIN variable_row v ON v.key BETWEEN s.first AND s.first + s.more
  WHERE s.is_inner = 0
  UNION ALL SELECT instance, key FROM old_variable WHERE scope = instance
  UNION ALL SELECT e.key, v.key FROM element_instance e JOIN old_variable v ON v.instance = e.instance AND v.scope = e.key;

-- Sorted runs of checksums of names with values, each with the key of its variable. Different ones may share a checksum,
-- and values that were replaced or are gone may still have theirs: who finds a variable here looks at it. The id of a
-- page is that of its run, and in the lower 32 bits its first checksum.
CREATE TABLE term_run (id INTEGER PRIMARY KEY, level INTEGER NOT NULL);
CREATE INDEX term_run_level ON term_run (level);
CREATE TABLE term_page (id INTEGER PRIMARY KEY, terms BLOB NOT NULL);

-- How many element instances, and with an empty element id how many process instances, of a definition are in a state.
-- Those with lower keys than `counted_from` are not in it yet: schema 1 did not count, and they are counted a little at a
-- time.
CREATE TABLE state_count (
  definition INTEGER, element_id TEXT, state INTEGER, count INTEGER, PRIMARY KEY (definition, element_id, state)
) WITHOUT ROWID;
ALTER TABLE place ADD COLUMN counted_from INTEGER NOT NULL DEFAULT 0;
UPDATE place SET counted_from = 1 + max(
  coalesce((SELECT max(key) FROM element_instance), -1), coalesce((SELECT max(key) FROM process_instance), -1));

-- Process definitions that instances were migrated from or to: elements that had ended before are of another definition
-- than their process instance, and nobody counts those by the other one.
CREATE TABLE migrated_definition (definition INTEGER PRIMARY KEY);

CREATE TRIGGER element_gone AFTER DELETE ON element_instance
WHEN old.key >= (SELECT counted_from FROM place) BEGIN
  UPDATE state_count SET count = count - 1
  WHERE definition = coalesce(old.definition, 0) AND element_id = coalesce(old.element_id, '') AND state = coalesce(old.state, -1);
END;
CREATE TRIGGER instance_gone AFTER DELETE ON process_instance
WHEN old.key >= (SELECT counted_from FROM place) BEGIN
  UPDATE state_count SET count = count - 1
  WHERE definition = coalesce(old.definition, 0) AND element_id = '' AND state = coalesce(old.state, -1);
END;
