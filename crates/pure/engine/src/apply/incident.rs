//! INCIDENT.

use skep_protocol::{IncidentIntent, IncidentRecord, Key, NO_KEY};

use crate::state::{JobState, State};

pub(crate) fn apply(
    state: &mut State,
    key: Key,
    intent: IncidentIntent,
    value: &IncidentRecord,
    now_ms: i64,
) {
    match intent {
        IncidentIntent::Created => {
            let incident = IncidentRecord { created_ms: now_ms, ..value.clone() };
            state.incidents.insert_new(key, incident);
            state.incident_counts.created(key, value.error_type);
            if value.job_key == NO_KEY {
                // That of a start event has no element instance; its timer knows it.
                if value.element_instance_key != NO_KEY {
                    state.incidents_by_element.insert(value.element_instance_key, key);
                }
                return;
            }
            state.incidents_by_job.insert(value.job_key, key);
            // A job with an incident is not activatable.
            if state.jobs.expect(&value.job_key).is(JobState::Activatable) {
                super::job::change(state, value.job_key, JobState::Failed, |_| {});
            }
        }
        IncidentIntent::Resolved => {
            state.incidents.remove(&key);
            state.incident_counts.resolved(key, value.error_type);
            if value.job_key == NO_KEY {
                if value.element_instance_key != NO_KEY {
                    state.incidents_by_element.remove(&value.element_instance_key);
                    state.unpark_batches(value.element_instance_key);
                }
                return;
            }
            state.incidents_by_job.remove(&value.job_key);
            // A job that is canceled goes before its incident.
            if state.jobs.get(&value.job_key).is_some_and(|job| job.is(JobState::Failed)) {
                super::job::change(state, value.job_key, JobState::Activatable, |_| {});
            }
        }
        IncidentIntent::Migrated => {
            state.incidents.update(&key, |incident| *incident = value.clone())
        }
        IncidentIntent::Resolve => {}
    }
}
