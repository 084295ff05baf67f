//! Forms, and other files that were deployed.

use skep_bpmn::model::{Form, Value};
use skep_protocol::{DeployedResourceRecord, FormRecord, Key};

use super::access::{READ_DEFINITION, READ_RESOURCE};
use super::lookup::Lookup;
use crate::state::{DefinitionKind, TenantName};

skep_protocol::messages! {
    /// A form, whatever its version.
    pub struct FormId {
        /// Tenant; empty means the default one.
        pub tenant_id: String = 1,
        /// Its id.
        pub form_id: String = 2,
    }
}

/// The result has no key if there is no such form.
pub(super) fn latest_form(lookup: &mut Lookup<'_>, id: &FormId) -> FormRecord {
    let is_permitted = lookup.permits(READ_RESOURCE, &id.tenant_id, &id.form_id);
    let form = lookup.state.latest_form(&TenantName::new(&id.tenant_id, &id.form_id));
    form.filter(|_| is_permitted).unwrap_or_default()
}

pub(super) fn form(lookup: &mut Lookup<'_>, key: &Key) -> FormRecord {
    let form = lookup.state.read_form(*key, FormRecord::clone);
    form.filter(|it| lookup.permits(READ_RESOURCE, &it.tenant_id, &it.form_id)).unwrap_or_default()
}

pub(super) fn resource(lookup: &mut Lookup<'_>, key: &Key) -> DeployedResourceRecord {
    let file = lookup.state.resources.get(key);
    file.filter(|it| lookup.permits(READ_RESOURCE, &it.tenant_id, &it.resource_id))
        .unwrap_or_default()
}

skep_protocol::messages! {
    /// The start form of a process.
    pub struct StartForm {
        /// The process definition; 0 when there is none.
        pub process_definition_key: Key = 1,
        /// The id that the model names; empty when it names none.
        pub form_id: String = 2,
        /// The form, when it is deployed.
        pub form: Option<FormRecord> = 3,
    }
}

/// The form of the start event of a process.
pub(super) fn start_form(lookup: &mut Lookup<'_>, &process_definition_key: &Key) -> StartForm {
    let definition = lookup.definition(process_definition_key);
    let definition =
        definition.filter(|it| lookup.permits(READ_DEFINITION, &it.tenant_id, &it.process.id));
    let Some(definition) = definition else { return StartForm::default() };
    let Some(Form::Deployed { id: Value::Static(id), binding }) = &definition.process.start_form
    else {
        return StartForm { process_definition_key, ..StartForm::default() };
    };
    let (name, deployment) = (definition.name(id), definition.deployment_key);
    let key = lookup.state.bound_version(DefinitionKind::Form, &name, binding, deployment);
    let form = key.and_then(|key| lookup.state.forms.get(&key));
    StartForm { process_definition_key, form_id: id.to_string(), form }
}
