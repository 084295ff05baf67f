-- The keys that imported instances, element instances, jobs, user tasks and incidents had in their source.
CREATE TABLE imported_key (key INTEGER PRIMARY KEY, instance INTEGER, kind INTEGER, source TEXT, source_key TEXT);
CREATE INDEX imported_key_instance ON imported_key (instance);
CREATE INDEX imported_key_source_key ON imported_key (source_key);
