//! Deployed forms and other files that elements refer to.

use skep_bpmn::model::{Binding, Form, LinkedResource};
use skep_feel::Value;
use skep_protocol::{ErrorType, Header, Key};

use super::job::header;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::state::DefinitionKind;

/// The form of a user task.
pub(crate) enum FoundForm {
    /// An opaque form key, interpreted by the client that renders the form.
    Key(String),
    /// A deployed one.
    Deployed(Key),
    /// A reference to an external form.
    External(String),
}

impl Context<'_> {
    /// Finds the form of a user task.
    pub(super) fn form(&self, form: &Form, current: &Current) -> Outcome<FoundForm> {
        let (id, binding) = match form {
            Form::Key(key) => return Ok(FoundForm::Key(key.to_string())),
            Form::External(reference) => {
                let reference = self.feel().string(reference, current.key)?;
                return Ok(FoundForm::External(reference));
            }
            Form::Deployed { id, binding } => (self.feel().string(id, current.key)?, binding),
        };
        let binding = &*self.feel().binding(binding, current.key)?;
        let deployment = current.definition.deployment_key;
        let name = current.definition.name(&id);
        let found = self.state.bound_version(DefinitionKind::Form, &name, binding, deployment);
        found.map(FoundForm::Deployed).ok_or_else(|| {
            let message = format!(
                "Expected to find a form with id '{id}'{}, but no form with this id is found. {}",
                binding_text(binding, "and"),
                remedy(binding)
            );
            Problem::new(ErrorType::FormNotFound, message)
        })
    }

    /// Resolves linked resources into a job header.
    pub(super) fn linked_resources(
        &self,
        linked: &[LinkedResource],
        current: &Current,
    ) -> Outcome<Header> {
        let deployment = current.definition.deployment_key;
        let mut list = Vec::new();
        for resource in linked {
            let id = current.definition.name(&resource.id);
            let binding = self.feel().binding(&resource.binding, current.key)?;
            let found =
                self.state.bound_version(DefinitionKind::Resource, &id, &binding, deployment);
            let Some(found) = found else {
                let message = format!(
                    "Expected to find a resource with id '{}'{}, but no such resource was found. {}",
                    resource.id,
                    binding_text(&binding, "and"),
                    remedy(&binding)
                );
                return Err(Problem::new(ErrorType::ResourceNotFound, message));
            };
            let text = |text: &str| Value::from(text).to_json();
            list.push(format!(
                "{{\"resourceKey\":\"{}\",\"resourceType\":{},\"linkName\":{}}}",
                found,
                text(&resource.resource_type),
                text(&resource.link_name)
            ));
        }
        Ok(header("linkedResources", format!("[{}]", list.join(","))))
    }
}

/// The advice for a missing definition. A later deployment does not change the one that an instance is bound to.
pub(crate) fn remedy(binding: &Binding) -> &'static str {
    match binding {
        Binding::Deployment => {
            "Deploy both together, migrate the instance to that version, then resolve this incident."
        }
        Binding::Latest | Binding::VersionTag(_) => "Deploy it, then resolve this incident.",
    }
}

/// The words after the id of a definition that was not found.
pub(crate) fn binding_text(binding: &Binding, conjunction: &str) -> String {
    match binding {
        Binding::Latest => String::new(),
        Binding::Deployment => " in the same deployment".to_owned(),
        Binding::VersionTag(tag) => format!(" {conjunction} version tag '{tag}'"),
    }
}
