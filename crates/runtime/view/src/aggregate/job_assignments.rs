//! An index of the open job-based user tasks by assignee and candidate, which jobs have only in their headers.
//!
//! Headers never change, so a job's entries are written when it is created and deleted when it ends.

use std::collections::BTreeSet;

use rusqlite::Connection;
use skep_protocol::Key;

use crate::schema::rollback;

/// Adds the entries of the open tasks that match `$`.
const ADD: &str = "INSERT OR IGNORE INTO job_assignment
    SELECT 0, j.assignee, j.key FROM job_task j WHERE $ AND j.assignee IS NOT NULL
    UNION ALL SELECT 1, item.value, j.key FROM job_task j CROSS JOIN json_each(j.candidate_groups) item WHERE $
    UNION ALL SELECT 2, item.value, j.key FROM job_task j CROSS JOIN json_each(j.candidate_users) item WHERE $";

/// Updates the entries of the tasks that a batch created or ended. Its jobs must be written.
pub(crate) fn write(
    connection: &Connection,
    tasks: &BTreeSet<Key>,
    position: u64,
) -> rusqlite::Result<()> {
    if !tasks.is_empty() {
        let mut delete = connection.prepare_cached("DELETE FROM job_assignment WHERE job = ?")?;
        let mut add =
            connection.prepare_cached(&ADD.replace('$', "j.key = ?1 AND +j.ended IS NULL"))?;
        for key in tasks {
            delete.execute([key])?;
            add.execute([key])?;
        }
    }
    let mut note = connection.prepare_cached("UPDATE place SET assignments_position = ?")?;
    note.execute([position]).map(drop)
}

/// Rebuilds the index if an earlier release has written to the database. It reads only the open tasks.
pub(crate) fn catch_up(connection: &mut Connection) -> rusqlite::Result<()> {
    let add = ADD.replace('$', "j.ended IS NULL");
    rollback::rebuild_if(
        connection,
        "SELECT 1 FROM place WHERE assignments_position IS NOT position",
        &format!(
            "DELETE FROM job_assignment; {add}; UPDATE place SET assignments_position = position"
        ),
    )
}

#[cfg(test)]
mod tests {
    use skep_bpmn::job_types::USER_TASK;

    use super::*;
    use crate::database::functions;
    use crate::schema;

    fn entries(connection: &Connection) -> String {
        let all = "SELECT coalesce(group_concat(role || name || job, ' '), '') FROM job_assignment";
        connection.query_row(all, [], |row| row.get(0)).unwrap()
    }

    #[test]
    fn tasks_that_an_earlier_release_wrote_are_indexed() {
        let mut connection = Connection::open_in_memory().unwrap();
        functions::add(&connection).unwrap();
        schema::migrate(&mut connection, 0, false).unwrap();
        catch_up(&mut connection).unwrap();
        let headers = serde_json::json!({
            "io.camunda.zeebe:assignee": "ada",
            "io.camunda.zeebe:candidateGroups": r#"["sales","sales"]"#,
            "io.camunda.zeebe:candidateUsers": "[no list",
            "io.camunda.zeebe:dueDate": "1970-01-01T02:00:01.001+02:00[Africa/Cairo]",
        });
        let insert = "INSERT INTO job (key, job_type, headers, ended) VALUES (?, ?, ?, ?)";
        for (key, job_type, ended) in
            [(1, USER_TASK, None), (2, USER_TASK, Some(5)), (3, "other", None)]
        {
            connection.execute(insert, (key, job_type, headers.to_string(), ended)).unwrap();
        }
        connection.execute("UPDATE place SET position = 1", []).unwrap();
        catch_up(&mut connection).unwrap();
        assert_eq!(entries(&connection), "0ada1 1sales1");
        let due = connection.query_row("SELECT due FROM job_task", [], |row| row.get(0));
        assert_eq!(due, Ok(1_001));

        connection.execute("UPDATE job SET ended = 6", []).unwrap();
        write(&connection, &BTreeSet::from([1]), 2).unwrap();
        assert_eq!(entries(&connection), "");
    }
}
