//! Resolves a principal to everything that it belongs to, and to the union of their authorizations.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use skep_protocol::DEFAULT_TENANT;
use skep_protocol::EntityType;
use skep_protocol::access::{Ids, Permission, Rights};

use super::directory::{Directory, Ref};
use crate::service::AccessPolicy;
use crate::service::access::Principal;

/// All that a principal's rights depend on. Tokens of one subject have equal rights.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Subject {
    pub(super) principal: Ref,
    /// A token names a local user, whose memberships and authorizations it does not get.
    is_namesake: bool,
    /// The groups of its token, which replace the stored ones.
    groups: Option<Vec<String>>,
    mapping_rules: Vec<String>,
}

impl Subject {
    pub(super) fn of(principal: &Principal, directory: &Directory) -> Self {
        let Principal { id, claims, .. } = principal;
        let kind = if principal.is_client { EntityType::Client } else { EntityType::User };
        Self {
            principal: (kind, id.clone()),
            is_namesake: claims.is_some() && directory.get(kind, id).is_some_and(|it| it.is_local),
            groups: principal.groups.clone(),
            mapping_rules: claims.as_ref().map_or_else(Vec::new, |it| directory.matching_rules(it)),
        }
    }
}

/// A principal with its mapping rules, groups, roles and tenants.
pub(crate) struct Memberships {
    /// Each with the member through which it was reached; `None` for the principal itself.
    reached: BTreeMap<Ref, Option<Ref>>,
}

impl Memberships {
    pub(crate) fn of(principal: &Principal, directory: &Directory) -> Self {
        Self::of_subject(&Subject::of(principal, directory), directory)
    }

    /// Breadth-first, so that every path is a shortest one.
    pub(super) fn of_subject(subject: &Subject, directory: &Directory) -> Self {
        let Subject { principal, is_namesake, groups, mapping_rules } = subject;
        let mut queue = VecDeque::new();
        if !is_namesake {
            queue.push_back((principal.clone(), None));
        }
        let rules = mapping_rules.iter().map(|id| (EntityType::MappingRule, id.clone()));
        let claimed = groups.iter().flatten().map(|id| (EntityType::Group, id.clone()));
        queue.extend(rules.chain(claimed).map(|it| (it, Some(principal.clone()))));
        let mut reached = BTreeMap::new();
        while let Some((entity, through)) = queue.pop_front() {
            if reached.contains_key(&entity) {
                continue;
            }
            let containers = directory.containers(&entity);
            let containers = containers.filter(|it| groups.is_none() || it.0 != EntityType::Group);
            queue.extend(containers.map(|it| (it.clone(), Some(entity.clone()))));
            reached.insert(entity, through);
        }
        Self { reached }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Ref> {
        self.reached.keys()
    }

    pub(crate) fn ids(&self, of: EntityType) -> impl Iterator<Item = &str> {
        self.all().filter(move |it| it.0 == of).map(|it| it.1.as_str())
    }

    /// The way from the principal to an entity that it belongs to, both included.
    pub(super) fn path<'a>(&'a self, to: &'a Ref) -> Vec<&'a Ref> {
        let previous = |it: &&'a Ref| self.reached.get(*it)?.as_ref();
        let mut path: Vec<&Ref> = std::iter::successors(Some(to), previous).collect();
        path.reverse();
        path
    }
}

/// The rights of a subject, and the number of ids in them that they do not share with the directory.
pub(super) fn rights(
    subject: &Subject,
    directory: &Directory,
    policy: AccessPolicy,
) -> (Rights, usize) {
    let memberships = Memberships::of_subject(subject, directory);
    let mut own_ids = memberships.reached.len();
    let mut parts: BTreeMap<Permission, Vec<&Ids>> = BTreeMap::new();
    for (permission, ids) in memberships.all().filter_map(|it| directory.permissions(it)).flatten()
    {
        parts.entry(*permission).or_default().push(ids);
    }
    let mut union = |parts: Vec<&Ids>| match parts.as_slice() {
        [only] => (*only).clone(),
        _ if parts.contains(&&Ids::All) => Ids::All,
        _ => {
            let sets = parts.iter().filter_map(|it| match it {
                Ids::Only(ids) => Some(ids.iter()),
                Ids::None | Ids::All => None,
            });
            let ids: BTreeSet<String> = sets.flatten().cloned().collect();
            own_ids += ids.len();
            Ids::Only(Arc::new(ids))
        }
    };
    let (kind, id) = &subject.principal;
    let tenants = memberships.ids(EntityType::Tenant);
    let rights = Rights {
        tenants: if policy.has_tenants {
            tenants.collect()
        } else if directory.all(EntityType::Tenant).any(|it| it.id != DEFAULT_TENANT) {
            // Their data stays hidden on a node that was started without multi-tenancy.
            Ids::from_iter([DEFAULT_TENANT])
        } else {
            // The same in effect, and queries need no filter.
            Ids::All
        },
        permissions: if policy.authorizes {
            parts.into_iter().map(|(permission, parts)| (permission, union(parts))).collect()
        } else {
            Rights::unrestricted().permissions
        },
        username: (*kind == EntityType::User).then(|| id.as_str().into()),
        groups: memberships.ids(EntityType::Group).collect(),
    };
    (rights, own_ids)
}
