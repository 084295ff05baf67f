//! Withholds the memberships and authorizations that would give more access in the target than they give in the source.
//!
//! A membership gives whatever its container has to whoever is its member. It is safe if, in the target, neither side has
//! anything that the source lacks. That holds for what an earlier run has created, so a rerun needs no state.

use std::collections::BTreeMap;

use super::directory::{Directory, Entity, Kind};

/// An entity of the target, and how it differs from the source.
type Cause = (Entity, &'static str);

#[derive(Default)]
pub(super) struct Guard {
    /// Entities that stand for others in the target than in the source.
    other_holders: BTreeMap<Entity, Cause>,
    /// Entities that give more in the target than in the source.
    other_rights: BTreeMap<Entity, Cause>,
}

fn mark(marks: &mut BTreeMap<Entity, Cause>, entity: &Entity, how: &'static str) {
    marks.entry(entity.clone()).or_insert_with(|| (entity.clone(), how));
}

impl Guard {
    /// `merged` are the entities, as in `role:admin`, whose differences the user accepts.
    pub(super) fn new(source: &Directory, target: &Directory, merged: &[String]) -> Self {
        let mut guard = Self::default();
        for (entity, fields) in &target.entities {
            if entity.is_admin() {
                mark(&mut guard.other_rights, entity, "has every permission here");
            } else if !entity.is_built_in() && source.entities.get(entity) != Some(fields) {
                guard.distrust(entity, "exists here with other data than in the source");
            } else if entity.kind == Kind::User && !fields.contains_key("email") {
                let how =
                    "exists here, and has no e-mail address to show that it is the same person";
                mark(&mut guard.other_holders, entity, how);
            }
        }
        for (member, container) in target.memberships.difference(&source.memberships) {
            mark(
                &mut guard.other_holders,
                container,
                "has members here that it lacks in the source",
            );
            mark(
                &mut guard.other_rights,
                member,
                "has memberships here that it lacks in the source",
            );
        }
        for grant in target.permissions.keys() {
            if !target.permissions_beyond(source, grant).is_empty() {
                mark(
                    &mut guard.other_rights,
                    &grant.0,
                    "has permissions here that it lacks in the source",
                );
            }
        }
        let is_open = |entity: &Entity| !merged.contains(&entity.to_string());
        guard.other_holders.retain(|entity, _| is_open(entity));
        guard.other_rights.retain(|entity, _| is_open(entity));
        // Memberships nest three deep: a user in a group in a role in a tenant.
        for _ in 0..3 {
            for (member, container) in &target.memberships {
                if let Some(cause) =
                    guard.other_holders.get(member).filter(|_| is_open(container)).cloned()
                {
                    guard.other_holders.entry(container.clone()).or_insert(cause);
                }
                if let Some(cause) =
                    guard.other_rights.get(container).filter(|_| is_open(member)).cloned()
                {
                    guard.other_rights.entry(member.clone()).or_insert(cause);
                }
            }
        }
        guard
    }

    pub(super) fn distrust(&mut self, entity: &Entity, how: &'static str) {
        mark(&mut self.other_holders, entity, how);
        mark(&mut self.other_rights, entity, how);
    }

    /// Why `holder` must not get a permission, or with `container` a membership.
    pub(super) fn objection(&self, holder: &Entity, container: Option<&Entity>) -> Option<String> {
        let cause = self.other_holders.get(holder);
        let (entity, how) = cause.or_else(|| self.other_rights.get(container?))?;
        Some(format!("{entity} {how}. If that is intended, add --merge {entity}"))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Map;

    use super::*;

    fn entity(kind: Kind, id: &str) -> Entity {
        Entity { kind, id: id.to_owned() }
    }

    fn directory(memberships: &[(&Entity, &Entity)]) -> Directory {
        let mut directory = Directory::default();
        for (member, container) in memberships {
            directory.entities.insert((*container).clone(), Map::new());
            directory.memberships.insert(((*member).clone(), (*container).clone()));
        }
        directory
    }

    #[test]
    fn a_stranger_in_a_group_gets_nothing_through_its_role() {
        let (own, stranger) = (entity(Kind::Client, "own"), entity(Kind::Client, "stranger"));
        let (group, role) = (entity(Kind::Group, "ops"), entity(Kind::Role, "clerk"));
        let source = directory(&[(&own, &group), (&group, &role)]);
        assert_eq!(Guard::new(&source, &source, &[]).objection(&role, None), None);
        let target = directory(&[(&stranger, &group), (&group, &role)]);
        let objection = Guard::new(&source, &target, &[]).objection(&role, None).unwrap();
        assert!(objection.ends_with("--merge group:ops"), "{objection}");
        let merged = Guard::new(&source, &target, &["group:ops".to_owned()]);
        assert_eq!(merged.objection(&role, None), None);
    }

    #[test]
    fn nobody_becomes_an_administrator_through_a_group() {
        let (own, group) = (entity(Kind::Client, "own"), entity(Kind::Group, "ops"));
        let both = directory(&[(&group, &entity(Kind::Role, "admin"))]);
        let objection = Guard::new(&both, &both, &[]).objection(&own, Some(&group)).unwrap();
        assert!(objection.ends_with("--merge role:admin"), "{objection}");
    }
}
