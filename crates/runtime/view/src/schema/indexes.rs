//! Indexes that are not part of a schema version.
//!
//! Queries are correct without them, and earlier releases keep them up to date, so replicas of different releases can still
//! exchange databases. A large database gets them one at a time while it is served: each takes about a second for a million
//! rows, in which nothing new is written.

use rusqlite::Connection;

/// Name and definition. None has random keys: each is appended to in a few places, which keeps writes cheap.
const INDEXES: &[(&str, &str)] = &[
    ("process_instance_started", "process_instance (started)"),
    ("user_task_element", "user_task (element)"),
    ("user_task_element_id", "user_task (element_id)"),
    ("user_task_ended", "user_task (ended)"),
    ("incident_element", "incident (element)"),
    ("incident_element_id", "incident (element_id)"),
    ("batch_item_item", "batch_item (item)"),
    ("message_subscription_element_id", "message_subscription (element_id)"),
    ("message_correlation_element_id", "message_correlation (element_id)"),
    ("job_element_id", "job (element_id)"),
    ("job_task_ended", "job (ended) WHERE job_type = 'io.camunda.zeebe:userTask'"),
    ("element_instance_element_id", "element_instance (element_id)"),
];

/// Creates the first index that is missing; false when there is none.
pub(crate) fn add_next(connection: &Connection) -> rusqlite::Result<bool> {
    let mut known = connection.prepare("SELECT 1 FROM sqlite_schema WHERE name = ?")?;
    for (name, definition) in INDEXES {
        if !known.exists([name])? {
            connection.execute_batch(&format!("CREATE INDEX {name} ON {definition}"))?;
            return Ok(true);
        }
    }
    Ok(false)
}
