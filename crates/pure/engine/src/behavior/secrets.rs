//! Records the secret references of an element, and locates them in an activated job (ADR 53).

use std::collections::BTreeMap;

use skep_protocol::{
    JobKind, JobRecord, Key, Payload, SECRET_PREFIX, SecretField, SecretReferenceIntent,
    SecretReferenceRecord,
};

use crate::context::Context;
use crate::state::State;
use crate::value::strings;

impl Context<'_> {
    /// Records the references that the input mappings of an element have produced, in place of earlier ones.
    pub(super) fn record_secret_references(&mut self, key: Key, fields: Vec<SecretField>) {
        let table = &self.state.secret_references;
        if fields.is_empty() && (table.is_unused() || !table.contains(&key)) {
            return;
        }
        let Some(element) = self.state.element_instances.get(&key) else { return };
        let record = SecretReferenceRecord {
            element_instance_key: key,
            process_instance_key: element.record.process_instance_key,
            bpmn_process_id: element.record.bpmn_process_id.clone(),
            fields,
            tenant_id: element.record.tenant_id.clone(),
        };
        self.event(key, Payload::SecretReference(SecretReferenceIntent::Mapped, record));
    }
}

/// Tells the gateway where the placeholders are in the variables of an activated job, or says why it cannot be delivered.
#[inline]
pub(crate) fn locate_secrets(
    state: &State,
    job: &mut JobRecord,
    variables: &[u8],
) -> Result<(), String> {
    if state.secret_references.is_unused()
        || !matches!(job.kind(), JobKind::BpmnElement | JobKind::AdHocSubProcess)
    {
        return Ok(());
    }
    let Some(record) = state.secret_references.get(&job.element_instance_key) else {
        return Ok(());
    };
    let fields = located(&record.fields, variables)?;
    job.secrets = (!fields.is_empty())
        .then(|| Box::new(SecretReferenceRecord { fields, ..SecretReferenceRecord::default() }));
    Ok(())
}

/// A field that the worker does not fetch, or that was overwritten with a plain value, needs no secret.
fn located(fields: &[SecretField], variables: &[u8]) -> Result<Vec<SecretField>, String> {
    let mut fields: BTreeMap<_, _> = fields.iter().map(|it| (it.path.as_slice(), it)).collect();
    let (mut located, mut changed) = (Vec::new(), None);
    strings::each(variables, &mut |found| match fields.get(found.path).copied() {
        Some(field) if field.text == found.text => {
            fields.remove(field.path.as_slice());
            let (path, secrets) = (field.path.clone(), field.secrets.clone());
            let position = u32::try_from(found.position).unwrap_or(u32::MAX);
            located.push(SecretField { path, secrets, text: String::new(), position });
        }
        Some(field) if found.text.contains(SECRET_PREFIX) => changed = Some(field),
        _ => {}
    });
    let Some(field) = changed else { return Ok(located) };
    let name = field.secrets.first().map_or("", |it| &it.name);
    Err(format!(
        "Expected the variable at '{}' to have the placeholder of the secret '{SECRET_PREFIX}{name}' as its input \
         mapping wrote it, but it was changed. References in process data are never resolved. Restore the value, \
         or replace it with one without a reference, then resolve this incident.",
        field.pointer()
    ))
}
