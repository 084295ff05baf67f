//! Identity settings: the lists of `camunda.security.initialization`, and the first administrator's password.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_gateway::identity::{EntityType, IdentityRecord, Initialization, Password, default_roles};
use skep_terminal::variables;

use crate::limits::IDENTITY_MAX_AGE_MIN;
use crate::properties::{Property, canonical};
use crate::report::Problem;
use crate::resolver::Resolver;
use crate::settings::{ADMIN_PASSWORD, ADMIN_PASSWORD_FILE, IDENTITY_MAX_AGE};
use crate::values;

const PREFIX: &str = "CAMUNDASECURITYINITIALIZATION";

/// Lists of entities, and of members, by their canonical names.
const LISTS: [(&str, EntityType); 8] = [
    ("USERS", EntityType::User),
    ("CLIENTS", EntityType::Client),
    ("GROUPS", EntityType::Group),
    ("ROLES", EntityType::Role),
    ("TENANTS", EntityType::Tenant),
    ("MAPPINGRULES", EntityType::MappingRule),
    ("MAPPINGS", EntityType::MappingRule),
    ("AUTHORIZATIONS", EntityType::Authorization),
];

/// The identity settings of a broker or gateway.
#[derive(Debug, Clone, PartialEq)]
pub struct IdentityConfig {
    /// See [`IDENTITY_MAX_AGE`].
    pub max_age: Duration,
    /// The configured identity data.
    pub initialization: Initialization,
    /// What is wrong with it. This stops only a server that authenticates, as others ignore the data.
    pub problems: Vec<Problem>,
}

/// Whether a canonical name belongs to `camunda.security.initialization`.
pub(crate) fn owns(name: &str) -> bool {
    name.starts_with(PREFIX)
}

/// The properties of one list item, by the canonical names of their fields. A list field can have several.
type Fields<'a> = BTreeMap<&'a str, Vec<&'a Property>>;

impl IdentityConfig {
    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        let max_age = resolver.get(&IDENTITY_MAX_AGE);
        if max_age < IDENTITY_MAX_AGE_MIN {
            let error = format!("identity-max-age must be at least {IDENTITY_MAX_AGE_MIN:?}");
            resolver.reject(&[&IDENTITY_MAX_AGE], error);
        }
        let mut config =
            Self { max_age, initialization: Initialization::default(), problems: Vec::new() };
        let mut items: BTreeMap<(EntityType, &str, u32), Fields<'_>> = BTreeMap::new();
        let mut role_members = Vec::new();
        for (name, property) in resolver.properties.iter().filter(|it| !it.1.value.is_empty()) {
            let Some(name) = name.strip_prefix(PREFIX) else { continue };
            // `USERS_0` and `USERS_1` are items of the list `USERS`.
            let name = name.trim_end_matches(|it: char| it.is_ascii_digit());
            if let Some(rest) = name.strip_prefix("DEFAULTROLES") {
                role_members.push((rest, property));
            } else if let Some((item, field)) = split_item(name) {
                items.entry(item).or_default().entry(field).or_default().push(property);
            } else {
                config.problems.push(Problem::at(&property.origin, "unknown setting"));
            }
        }
        for ((entity_type, ..), fields) in items {
            config.add_item(entity_type, fields);
        }
        for (name, property) in role_members {
            config.add_role_members(name, property);
        }
        resolver.report.warnings.extend(config.problems.iter().map(|it| Problem {
            origin: it.origin.clone(),
            message: format!("{}; with authentication, this prevents the start", it.message),
        }));
        config
    }

    fn add(&mut self, at: &Property, row: IdentityRecord, password: Option<String>) {
        if let Err(error) = self.initialization.add(row, password) {
            self.problems.push(Problem::at(&at.origin, error));
        }
    }

    fn add_item(&mut self, entity_type: EntityType, mut fields: Fields<'_>) {
        let Some(&first) = fields.values().flatten().next() else { return };
        let mut take = |name: &str| fields.remove(name).unwrap_or_default();
        let mut text = |name: &str| take(name).pop().map(|it| it.value.clone()).unwrap_or_default();
        let mut row = IdentityRecord::entity(entity_type, "");
        let mut password = None;
        if entity_type != EntityType::Authorization {
            (row.id, row.name) = (text(&canonical(entity_type.id_field())), text("NAME"));
        }
        match entity_type {
            EntityType::User => (row.email, password) = (text("EMAIL"), Some(text("PASSWORD"))),
            EntityType::MappingRule => {
                (row.claim_name, row.claim_value) = (text("CLAIMNAME"), text("CLAIMVALUE"));
                if row.id.is_empty() {
                    row.id = text("MAPPINGID");
                }
            }
            EntityType::Authorization => {
                let owner_type = canonical(&text("OWNERTYPE"));
                let is_named = |it: &EntityType| canonical(it.name()) == owner_type;
                let owner_type = EntityType::OWNERS.into_iter().find(is_named).unwrap_or_default();
                row = row.with_member(owner_type, &text("OWNERID"));
                row.resource_type = text("RESOURCETYPE").to_ascii_uppercase();
                row.resource_id = text("RESOURCEID");
                row.resource_property_name = text("RESOURCEPROPERTYNAME");
                let permissions = [take("PERMISSIONS"), take("PERMISSIONTYPES")].concat();
                let permissions = permissions.into_iter().flat_map(|it| values::items(&it.value));
                row.permission_types = permissions.map(str::to_ascii_uppercase).collect();
            }
            _ => row.description = text("DESCRIPTION"),
        }
        if row.name.is_empty() && entity_type != EntityType::User {
            row.name.clone_from(&row.id);
        }
        let id = row.id.clone();
        // An entry for a default role or the default tenant only adds members.
        self.add(first, row, password);
        for (field, properties) in fields {
            let listed = LISTS.iter().find(|(list, _)| *list == field).map(|(_, it)| *it);
            for property in properties {
                let Some(listed) = listed else {
                    self.problems.push(Problem::at(&property.origin, "unknown setting"));
                    continue;
                };
                for other in values::items(&property.value) {
                    let row = match (entity_type, listed) {
                        (EntityType::Group, EntityType::Role) => {
                            IdentityRecord::entity(listed, other).with_member(entity_type, &id)
                        }
                        _ => IdentityRecord::entity(entity_type, &id).with_member(listed, other),
                    };
                    self.add(property, row, None);
                }
            }
        }
    }

    /// Reads `default-roles.ROLE.LIST`. The canonical name has lost the role's spelling, so it must be a known one.
    fn add_role_members(&mut self, name: &str, property: &Property) {
        let configured = self.initialization.rows();
        let configured = configured.filter(|it| it.entity_type() == EntityType::Role);
        let mut roles: Vec<String> = default_roles().map(str::to_owned).collect();
        roles.extend(configured.map(|it| it.id.clone()));
        let found = roles.iter().find_map(|role| {
            let list = name.strip_prefix(&canonical(role))?;
            Some((role, LISTS.iter().find(|(it, _)| *it == list)?.1))
        });
        let Some((role, member_type)) = found else {
            let error = "expected a default or configured role, then users, clients, groups or mapping-rules";
            return self.problems.push(Problem::at(&property.origin, error));
        };
        for id in values::items(&property.value) {
            let row = IdentityRecord::entity(EntityType::Role, role).with_member(member_type, id);
            self.add(property, row, None);
        }
    }
}

/// Splits `USERS0EMAIL` into the item and the field.
fn split_item(name: &str) -> Option<((EntityType, &str, u32), &str)> {
    let (list, rest) = name.split_at(name.find(|it: char| it.is_ascii_digit())?);
    let (index, field) = rest.split_at(rest.find(|it: char| !it.is_ascii_digit())?);
    let (_, entity_type) = LISTS.iter().find(|(it, _)| *it == list)?;
    Some(((*entity_type, list, index.parse().ok()?), field))
}

/// The password that the first administrator is to have, if one is set.
pub(crate) fn admin_password(resolver: &mut Resolver) -> Option<Password> {
    let text = match resolver.get(&ADMIN_PASSWORD_FILE) {
        Some(file) => variables::read_text(&file).map_err(|failure| failure.text()),
        None => Ok(resolver.get(&ADMIN_PASSWORD)?.0),
    };
    let checked = |text: String| Password::new(text.trim().to_owned()).map_err(|it| it.message);
    resolver.check(&[&ADMIN_PASSWORD_FILE, &ADMIN_PASSWORD], text.and_then(checked))
}

#[cfg(test)]
mod tests {
    use crate::ServerConfig;

    fn resolve(environment: &str, yaml: &str) -> ServerConfig {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("skep.yaml");
        std::fs::write(&file, yaml).unwrap();
        let variables = environment.split_whitespace().map(|it| it.split_once('=').unwrap());
        let variables = variables
            .map(|(name, it)| (format!("CAMUNDA_SECURITY_INITIALIZATION_{name}"), it.to_owned()));
        ServerConfig::resolve(&Default::default(), &variables.collect(), Some(&file)).unwrap()
    }

    #[test]
    fn the_environment_and_yaml_give_the_same_rows() {
        let environment = "USERS_0_USERNAME=ada USERS_0_PASSWORD=s3cret USERS_0_EMAIL=ada@example.com
            GROUPS_0_GROUP_ID=sales GROUPS_0_NAME=Sales GROUPS_0_ROLES=rpa GROUPS_0_USERS_0=ada GROUPS_0_USERS_1=bob
            MAPPINGRULES_0_MAPPINGRULEID=staff MAPPINGRULES_0_CLAIMNAME=staff MAPPINGRULES_0_CLAIMVALUE=true
            AUTHORIZATIONS_0_OWNERTYPE=MAPPING_RULE AUTHORIZATIONS_0_OWNERID=staff AUTHORIZATIONS_0_RESOURCEID=*
            AUTHORIZATIONS_0_RESOURCETYPE=RESOURCE AUTHORIZATIONS_0_PERMISSIONS=READ,CREATE
            DEFAULTROLES_ADMIN_USERS_0=ada DEFAULT_ROLES_READONLY_ADMIN_MAPPINGS=staff";
        let yaml = r#"
camunda.security.initialization:
  users: [{username: ada, password: s3cret, email: ada@example.com}]
  groups: [{groupId: sales, name: Sales, roles: [rpa], users: [ada, bob]}]
  mapping-rules: [{mapping-rule-id: staff, claim-name: staff, claim-value: true}]
  authorizations:
    - {ownerType: mapping_rule, ownerId: staff, resourceType: RESOURCE, resourceId: "*", permissions: [CREATE, READ]}
  tenants: []
  default-roles: {admin: {users: [ada]}, readonly-admin: {mapping-rules: [staff]}}
"#;
        let (one, other) = (resolve(environment, "").common, resolve("", yaml).common);
        assert_eq!(one, other);
        assert_eq!(one.warnings, []);
        let rows = one.identity.initialization.rows();
        let rows: Vec<_> = rows.map(|it| format!("{}>{}", it.id, it.member_id)).collect();
        let expected = "ada> sales> rpa>sales sales>ada sales>bob staff> >staff admin>ada readonly-admin>staff";
        assert_eq!(rows.join(" "), expected);
        assert!(!format!("{one:?}").contains("s3cret"));
    }

    #[test]
    fn mistakes_are_named_without_their_values() {
        for (environment, expected) in [
            ("USERS_0_USERNAME=ada", "password"),
            ("USERS_0_USERNAME=ada USERS_0_PASWORD=s3cret", "USERS_0_PASWORD"),
            ("TENANTS_0_TENANTID=a/b", "tenantId"),
            ("DEFAULTROLES_ADMINS_USERS=ada", "default or configured role"),
            ("AUTHORIZATIONS_0_OWNERTYPE=USER AUTHORIZATIONS_0_OWNERID=ada", "resourceType"),
        ] {
            let problems = format!("{:?}", resolve(environment, "").common.identity.problems);
            assert!(problems.contains(expected) && !problems.contains("s3cret"), "{problems}");
        }
    }
}
