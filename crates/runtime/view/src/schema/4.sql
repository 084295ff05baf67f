-- Tenants. Existing tables keep their rows, which belong to the default tenant.

-- The tenant of each process, decision, decision requirements graph and resource, unless it is the default one. Other rows
-- have the tenant of their definition. Definitions stay after their deletion, and so do these rows.
CREATE TABLE definition_tenant (definition_key INTEGER PRIMARY KEY, tenant_id TEXT NOT NULL);

-- An item outlives a deleted instance, so it has its own tenant. NULL is the default tenant, and '' an unknown one.
ALTER TABLE batch_item ADD COLUMN tenant TEXT;

ALTER TABLE batch_operation ADD COLUMN actor_id TEXT;
ALTER TABLE batch_operation ADD COLUMN actor_is_client INTEGER;

-- `usage` and `job_count` of the other tenants. A new primary key would rewrite those tables.
CREATE TABLE tenant_usage (
    minute INTEGER, kind INTEGER, name TEXT, count INTEGER, tenant TEXT, PRIMARY KEY (minute, kind, name, tenant)
) WITHOUT ROWID;
CREATE VIEW all_usage AS SELECT *, '<default>' AS tenant FROM usage UNION ALL SELECT * FROM tenant_usage;

CREATE TABLE tenant_job_count (
    minute INTEGER, job_type TEXT, worker TEXT, created INTEGER, last_created INTEGER, taken INTEGER, last_taken INTEGER,
    completed INTEGER, last_completed INTEGER, failed INTEGER, last_failed INTEGER, tenant TEXT,
    PRIMARY KEY (minute, job_type, worker, tenant)
) WITHOUT ROWID;
CREATE VIEW all_job_count AS SELECT *, '<default>' AS tenant FROM job_count UNION ALL SELECT * FROM tenant_job_count;

-- The audit log. Enumerations are positions in the lists of `entity/audit_log.rs`; `reason` is NULL for a success.
CREATE TABLE audit_log (
    key INTEGER PRIMARY KEY, time INTEGER, count INTEGER, actor_type INTEGER, actor TEXT, address TEXT, action TEXT,
    category INTEGER, operation INTEGER, entity_type INTEGER, entity TEXT, description TEXT, related_type INTEGER,
    related TEXT, reason TEXT, tenant TEXT, process TEXT, definition INTEGER, instance INTEGER, element INTEGER,
    decision INTEGER, batch_type INTEGER
);
CREATE INDEX audit_log_by_time ON audit_log (time);
CREATE INDEX audit_log_by_entity ON audit_log (entity);
CREATE INDEX audit_log_by_instance ON audit_log (instance) WHERE instance IS NOT NULL;
