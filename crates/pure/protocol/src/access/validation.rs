//! Checks of identity records that need no state. The gateway, the engine and the configuration all use them.

use super::{ResourceType, TaskProperty, WILDCARD};
use crate::limits::{IDENTITY_ID_CHARS_MAX, IDENTITY_TEXT_CHARS_MAX, TENANT_ID_CHARS_MAX};
use crate::{DEFAULT_TENANT, EntityType, IdentityRecord};

/// Ids that cannot be a segment of a REST path.
const RESERVED_IDS: [&str; 3] = [".", "..", "search"];

impl IdentityRecord {
    /// Checks a new or updated entity, or a new membership.
    ///
    /// # Errors
    /// The first problem, as a sentence.
    pub fn validate(&self) -> Result<(), String> {
        let entity_type = self.entity_type();
        if entity_type == EntityType::Authorization {
            return self.validate_authorization();
        }
        if entity_type == EntityType::Profile {
            // An identity provider chooses the id, as for a member.
            Self::default()
                .with_member(EntityType::User, &self.id)
                .validate_member(&[EntityType::User])?;
        } else {
            check_id(entity_type, &self.id)?;
        }
        if self.is_membership() {
            return self.validate_member(entity_type.member_types());
        }
        let is_rule = entity_type == EntityType::MappingRule;
        check_text("name", &self.name, entity_type != EntityType::User)?;
        check_text("description", &self.description, false)?;
        check_text("email", &self.email, false)?;
        check_text("claimName", &self.claim_name, is_rule)?;
        check_text("claimValue", &self.claim_value, is_rule)?;
        let has_parts = |(name, host): (&str, &str)| !name.is_empty() && !host.is_empty();
        if !self.email.is_empty() && !self.email.rsplit_once('@').is_some_and(has_parts) {
            return Err(format!("Expected an email address, but found '{}'", self.email));
        }
        match entity_type {
            EntityType::Unspecified | EntityType::Client => {
                Err(format!("Expected a stored entity type, but found {}", entity_type.name()))
            }
            _ => Ok(()),
        }
    }

    fn validate_member(&self, allowed: &[EntityType]) -> Result<(), String> {
        let member_type = self.member_type();
        if !allowed.contains(&member_type) {
            let names = list(allowed.iter().map(|it| it.name()));
            return Err(format!("Expected one of {names}, but found {}", member_type.name()));
        }
        let (field, id) = (member_type.id_field(), &self.member_id);
        match member_type {
            // An identity provider chooses these ids, such as `/sales` or `auth0|42`.
            EntityType::User | EntityType::Client | EntityType::Group => {
                if id.chars().count() > IDENTITY_ID_CHARS_MAX || id.contains(char::is_control) {
                    return Err(format!(
                        "Expected {field} to have at most {IDENTITY_ID_CHARS_MAX} printable characters"
                    ));
                }
                check_text(field, id, true)
            }
            _ => check_id(member_type, id),
        }
    }

    fn validate_authorization(&self) -> Result<(), String> {
        self.validate_member(&EntityType::OWNERS)?;
        let (id, property) = (&self.resource_id, &self.resource_property_name);
        check_text("resourceType", &self.resource_type, true)?;
        check_text("resourceId", id, property.is_empty())?;
        check_text("resourcePropertyName", property, false)?;
        let resource = ResourceType::from_name(&self.resource_type).ok_or_else(|| {
            let names = list(ResourceType::NAMES.iter().copied());
            format!("Expected a resourceType of {names}, but found '{}'", self.resource_type)
        })?;
        let known = || resource.permission_types().iter().map(|it| it.name());
        let unknown = self.permission_types.iter().find(|name| !known().any(|it| it == *name));
        if unknown.is_some() || self.permission_types.is_empty() {
            let found: String = unknown.map_or("", String::as_str).chars().take(64).collect();
            let (resource, names) = (resource.name(), list(known()));
            return Err(format!(
                "Expected permission types of {resource}, which are {names}, but found '{found}'"
            ));
        }
        let properties = TaskProperty::ALL.map(TaskProperty::name);
        match (resource, id.as_str(), property.as_str()) {
            (ResourceType::UserTask, WILDCARD, "") => Ok(()),
            (ResourceType::UserTask, "", property) if properties.contains(&property) => Ok(()),
            (ResourceType::UserTask, ..) => Err(format!(
                "Expected USER_TASK with either the resourceId '*' or a resourcePropertyName of {}",
                list(properties.into_iter())
            )),
            (_, _, "") => Ok(()),
            _ => Err("Expected a resourceId: only USER_TASK has a resourcePropertyName".to_owned()),
        }
    }
}

fn list<'a>(names: impl Iterator<Item = &'a str>) -> String {
    format!("[{}]", names.collect::<Vec<_>>().join(", "))
}

fn check_id(entity_type: EntityType, id: &str) -> Result<(), String> {
    let (chars_max, symbols) = match entity_type {
        EntityType::Tenant if id == DEFAULT_TENANT => return Ok(()),
        EntityType::Tenant => (TENANT_ID_CHARS_MAX, "_.-"),
        _ => (IDENTITY_ID_CHARS_MAX, "_~@.+-"),
    };
    let field = entity_type.id_field();
    if RESERVED_IDS.contains(&id) {
        return Err(format!("Expected another {field}: '{id}' is reserved in REST paths"));
    }
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || symbols.contains(it);
    if (1..=chars_max).contains(&id.len()) && id.chars().all(is_allowed) {
        return Ok(());
    }
    let found: String = id.chars().take(chars_max + 1).collect();
    Err(format!(
        "Expected {field} to have 1 to {chars_max} ASCII letters, digits and {symbols}, but found '{found}'"
    ))
}

fn check_text(field: &str, text: &str, is_required: bool) -> Result<(), String> {
    if is_required && text.trim().is_empty() {
        return Err(format!("Expected a value for {field}, but it is missing or blank"));
    }
    if text.chars().count() > IDENTITY_TEXT_CHARS_MAX {
        return Err(format!(
            "Expected {field} to have at most {IDENTITY_TEXT_CHARS_MAX} characters"
        ));
    }
    Ok(())
}
