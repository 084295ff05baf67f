//! Variables that hold the id of a process instance. Its copy has a new key, which the import does not write there.

use std::collections::BTreeSet;

use serde_json::json;

use super::api::{Api, Read};
use super::rows::{ProcessInstance, Variable};
use super::snapshot::Snapshots;
use crate::limits::CAMUNDA7_BATCH_INSTANCES;

/// Its value, if that has the form of the source's ids. A counter could be any number, so it counts only with a fitting name.
fn id_in(variable: &Variable) -> Option<&str> {
    let text = variable.value.as_deref()?.get().strip_prefix('"')?.strip_suffix('"')?;
    let groups =
        text.split('-').map(|it| it.bytes().all(|it| it.is_ascii_hexdigit()).then_some(it.len()));
    let is_uuid = groups.eq([8, 4, 4, 4, 12].map(Some));
    let is_counter =
        text.parse::<u64>().is_ok() && variable.name.to_lowercase().contains("instance");
    (is_uuid || is_counter).then_some(text)
}

/// Finds the variables of each snapshot that name a running instance.
pub(super) fn mark(api: &Api, snapshots: &mut Snapshots) -> Read<()> {
    let variables = snapshots.values().flatten().flat_map(|it| &it.variables);
    let ids: BTreeSet<&str> = variables.filter_map(id_in).collect();
    let (own, others): (Vec<&str>, Vec<&str>) =
        ids.iter().partition(|id| snapshots.contains_key(**id));
    let mut running: BTreeSet<String> = own.into_iter().map(str::to_owned).collect();
    for part in others.chunks(CAMUNDA7_BATCH_INSTANCES) {
        let query = json!({"processInstanceIds": part});
        let found: Vec<ProcessInstance> = api.list("/process-instance", Some(&query))?;
        running.extend(found.into_iter().map(|it| it.id));
    }
    for snapshot in snapshots.values_mut().flatten() {
        let holders =
            snapshot.variables.iter().filter(|it| id_in(it).is_some_and(|id| running.contains(id)));
        snapshot.id_variables = holders.map(|it| it.name.clone()).collect();
    }
    Ok(())
}
