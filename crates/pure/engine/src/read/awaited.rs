//! The incident that blocks an instance whose result a client awaits.

use skep_protocol::Key;
use skep_protocol::access::Rights;

use super::access::{CREATE_INSTANCE, READ_INSTANCE};
use super::incidents::Incident;
use super::lookup::Lookup;
use super::table::Entity;
use super::walk::IncidentSearch;
use crate::state::State;

skep_protocol::messages! {
    /// Where an instance stands.
    pub struct Awaited {
        /// The instance; 0 if no request with this number awaits a result, or the instance has ended.
        pub process_instance_key: Key = 1,
        /// An incident in it, or in an instance that it called.
        pub incident: Option<Incident> = 2,
    }
}

/// The search for an incident that blocks the instance.
pub(super) struct Scan {
    /// The caller's number of its request.
    awaited_as: u64,
    search: Option<IncidentSearch>,
}

impl Scan {
    pub(super) fn new(awaited_as: u64) -> Self {
        Self { awaited_as, search: None }
    }

    /// Continues for one slice, and returns the result once it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Awaited> {
        let Some(&process_instance_key) = lookup.waiting.awaited.get(&self.awaited_as) else {
            return Some(Awaited::default());
        };
        let search = self.search.get_or_insert_with(|| IncidentSearch::of(process_instance_key));
        let found = search.look_on(lookup.state, lookup.left()).break_value()?;
        let incident = found.and_then(|key| {
            let mut incident = Incident::new(key, &lookup.state.incidents.get(&key)?);
            incident.complete(lookup);
            Some(incident)
        });
        let awaited = Awaited { process_instance_key, incident };
        Some(match lookup.rights {
            Some(rights) => redact(lookup.state, rights, awaited),
            None => awaited,
        })
    }
}

/// The caller who awaits an instance learns of its incidents. An incident of a called process that the caller may not read
/// is replaced by an empty one.
fn redact(state: &State, rights: &Rights, mut awaited: Awaited) -> Awaited {
    let key = awaited.process_instance_key;
    let is_permitted = state.element_instances.read(&key, |it| {
        rights.has_tenant(&it.record.tenant_id)
            && rights.allows(CREATE_INSTANCE, &it.record.bpmn_process_id)
    });
    if is_permitted != Some(true) {
        return Awaited::default();
    }
    if let Some(incident) = &mut awaited.incident
        && incident.record.process_instance_key != key
        && !rights.allows(READ_INSTANCE, &incident.record.bpmn_process_id)
    {
        *incident = Incident::default();
    }
    awaited
}
