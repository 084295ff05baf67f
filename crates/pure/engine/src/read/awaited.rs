//! What holds up an instance whose result somebody awaits in vain.

use prost::Message;
use skep_protocol::{Key, NO_KEY};

use super::incidents::Incident;
use super::lookup::Lookup;
use super::table::Entity;
use super::walk::IncidentSearch;

/// Where an instance stands.
#[derive(Clone, PartialEq, Message)]
pub struct Awaited {
    /// The instance; 0 when nobody awaits anything under this number, or it has ended.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// An incident in it, or in an instance that it called.
    #[prost(message, optional, tag = "2")]
    pub incident: Option<Incident>,
}

/// Looks on for what holds up the instance; gives the answer when it is found.
pub(super) fn look(
    lookup: &mut Lookup<'_>,
    process_instance_key: Key,
    trouble: &mut Option<IncidentSearch>,
) -> Option<Awaited> {
    if process_instance_key == NO_KEY {
        return Some(Awaited::default());
    }
    let trouble = trouble.get_or_insert_with(|| IncidentSearch::of(process_instance_key));
    let found = trouble.look_on(lookup.state, lookup.left()).break_value()?;
    let incident = found.and_then(|key| {
        let mut incident = Incident::new(key, &lookup.state.incidents.get(&key)?);
        incident.complete(lookup);
        Some(incident)
    });
    Some(Awaited { process_instance_key, incident })
}
