//! Imports identity data, cluster variables and global listeners. It only adds, and never changes what the target has.

mod directory;
mod guard;

use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use skep_env::{OsRandom, Random};
use skep_terminal::failure::Failure;

use self::directory::{Directory, Entity, Grant, Kind, encoded};
use self::guard::Guard;
use super::api::Api;
use crate::cluster::{Cluster, Rejected};
use crate::limits::CAMUNDA8_PAGE_ROWS;
use crate::remote::Remote;
use crate::report::Status;

/// What [`import_identity`] does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdentityMode {
    /// Creates what the target lacks.
    Import,
    /// Lists it.
    DryRun,
    /// Lists the differences.
    Verify,
}

/// The result for an entity, a membership or an authorization.
#[derive(Clone, Debug, Serialize)]
pub struct IdentityOutcome {
    /// As in `user:ada` or `user:ada in role:clerk`.
    pub subject: String,
    /// What has happened to it.
    pub status: Status,
    /// Why it is rejected or different, or what is left to do.
    pub note: Option<String>,
}

/// A method, a path and a body; or why there is no request.
type Change = Result<(&'static str, String, Option<String>), String>;

/// Imports the identity data of a Camunda 8 cluster. `merged` names the entities of the target, as in `role:admin`, that
/// may give or get access although they differ from the source's. Returns warnings.
///
/// # Errors
/// When the source or the cluster fails as a whole. A rejected item is only reported.
pub fn import_identity(
    cluster: &Cluster,
    remote: Remote,
    options: (IdentityMode, &[String]),
    observe: &mut dyn FnMut(&IdentityOutcome) -> Result<(), Failure>,
) -> Result<Vec<String>, Failure> {
    let (api, mut warnings) = (Api::new(remote), Vec::new());
    let mut search = |path: &str| search_source(&api, path, &mut warnings);
    let others = import_directory(cluster, &mut search, options, observe)?;
    warnings.extend(others);
    Ok(warnings)
}

/// Imports from a source whose `search` returns all results of a search path of Camunda 8's API.
pub(crate) fn import_directory(
    cluster: &Cluster,
    search: &mut dyn FnMut(&str) -> Result<Vec<Value>, Failure>,
    (mode, merged): (IdentityMode, &[String]),
    observe: &mut dyn FnMut(&IdentityOutcome) -> Result<(), Failure>,
) -> Result<Vec<String>, Failure> {
    let (source, mut warnings) = (Directory::read(search)?, Vec::new());
    let target = Directory::read(&mut |path| search_target(cluster, path))?;
    if source.entities.is_empty() {
        let advice = "Check the URL, and that the source's credentials may read identity data.";
        return Err(Failure::guided(3, "the source returns no identity data".to_owned(), advice));
    }
    let mut guard = Guard::new(&source, &target, merged);
    let mut run = Run { cluster, mode, observe };
    for (entity, fields) in source.entities.iter().filter(|(it, _)| !it.is_built_in()) {
        let subject = entity.to_string();
        match target.entities.get(entity) {
            Some(found) if is_same(found, fields) || merged.contains(&subject) => {
                run.present(subject)?
            }
            Some(_) => {
                let reason = "it exists here with other data, and is not changed".to_owned();
                run.fail(subject, reason)?;
            }
            None => {
                let change = creation(entity, fields);
                if !run.change(subject, change, remark(entity.kind))? {
                    guard.distrust(entity, "could not be created");
                }
            }
        }
    }
    for membership in &source.memberships {
        let (member, container) = membership;
        let subject = format!("{member} in {container}");
        if target.memberships.contains(membership) {
            run.present(subject)?;
            continue;
        }
        let request = ("PUT", format!("/v2{}{}", container.path(), member.path()), None);
        run.change(
            subject,
            guard.objection(member, Some(container)).map_or(Ok(request), Err),
            None,
        )?;
    }
    for (grant, all) in &source.permissions {
        let missing = source.permissions_beyond(&target, grant);
        if grant.0.is_built_in() {
            if !missing.is_empty() {
                warnings.push(format!(
                    "a default role keeps Skep's permissions: {} is not imported",
                    describe(grant, &missing)
                ));
            }
        } else if missing.is_empty() {
            run.present(describe(grant, &Vec::from_iter(all.iter().cloned())))?;
        } else {
            let change =
                guard.objection(&grant.0, None).map_or_else(|| authorization(grant, &missing), Err);
            run.change(describe(grant, &missing), change, None)?;
        }
    }
    if mode == IdentityMode::Verify {
        for subject in surplus(&source, &target, merged) {
            run.fail(subject, "it exists only here".to_owned())?;
        }
    }
    Ok(warnings)
}

fn search_source(api: &Api, path: &str, warnings: &mut Vec<String>) -> Result<Vec<Value>, Failure> {
    // 8.8 lacks cluster variables and global listeners, and an identity provider may own users and groups.
    let optional = [
        "/v2/users/search",
        "/v2/groups/search",
        "/v2/cluster-variables/",
        "/v2/global-task-listeners/",
    ];
    if optional.iter().any(|it| path.starts_with(it)) {
        let status = api.remote.read(path, Some(&json!({"page": {"limit": 1}})))?.status;
        if matches!(status, 403..=405) {
            warnings.push(format!(
                "the source responds to {path} with status {status}, so these are not imported"
            ));
            return Ok(Vec::new());
        }
    }
    Ok(api.search(path, json!({}))?)
}

fn search_target(cluster: &Cluster, path: &str) -> Result<Vec<Value>, Failure> {
    let (mut rows, mut query) = (Vec::new(), json!({"page": {"limit": CAMUNDA8_PAGE_ROWS}}));
    loop {
        let page: Value = cluster.post(path, &query)?;
        let items = page["items"].as_array().cloned().unwrap_or_default();
        let is_last = items.is_empty() || page["page"]["endCursor"].is_null();
        rows.extend(items);
        if is_last
            || page["page"]["totalItems"] == rows.len() && page["page"]["hasMoreTotalItems"] != true
        {
            return Ok(rows);
        }
        query["page"]["after"] = page["page"]["endCursor"].clone();
    }
}

/// The value of a cluster variable is JSON text, and the event types of a listener have no order.
fn is_same(one: &Map<String, Value>, other: &Map<String, Value>) -> bool {
    let normal = |fields: &Map<String, Value>| {
        let mut fields = fields.clone();
        let value = fields.get("value").and_then(Value::as_str);
        if let Some(value) = value.and_then(|text| text.parse::<Value>().ok()) {
            fields.insert("value".to_owned(), value);
        }
        if let Some(Value::Array(types)) = fields.get_mut("eventTypes") {
            types.sort_by_key(Value::to_string);
        }
        fields
    };
    normal(one) == normal(other)
}

fn remark(kind: Kind) -> Option<&'static str> {
    match kind {
        Kind::User => Some("it cannot log in until an administrator sets its password"),
        Kind::MappingRule => Some("it matches the tokens of this cluster's identity provider"),
        Kind::Listener => Some("it applies to every user task of this cluster"),
        _ => None,
    }
}

fn creation(entity: &Entity, fields: &Map<String, Value>) -> Change {
    let (_, collection, id_field) = entity.kind.names();
    let mut fields = fields.clone();
    if entity.kind == Kind::Variable {
        let value = fields.remove("value").unwrap_or_default();
        let value = value.as_str().filter(|it| serde_json::from_str::<&RawValue>(it).is_ok());
        let Some(value) = value.filter(|_| !fields.contains_key("isTruncated")) else {
            return Err("the source returns its value only truncated. Create it by hand".to_owned());
        };
        let scope = match fields.remove("tenantId") {
            Some(Value::String(tenant_id)) => format!("tenants/{}", encoded(&tenant_id)),
            _ => "global".to_owned(),
        };
        // The value stays text, so that its numbers keep their digits.
        let others = Value::Object(fields).to_string();
        let body = format!(r#"{{"value":{value},{}"#, others.strip_prefix('{').unwrap_or_default());
        return Ok(("POST", format!("/v2/{collection}/{scope}"), Some(body)));
    }
    fields.insert(id_field.to_owned(), json!(entity.id));
    if entity.kind == Kind::User {
        // The API does not return passwords. This one is never shown.
        let password: String =
            std::iter::repeat_with(|| OsRandom.next_u64().to_string()).take(3).collect();
        fields.insert("password".to_owned(), json!(password));
    } else if entity.kind != Kind::Listener {
        fields.entry("name").or_insert_with(|| json!(entity.id));
    }
    Ok(("POST", format!("/v2/{collection}"), Some(Value::Object(fields).to_string())))
}

fn describe((owner, resource_type, id, property): &Grant, permissions: &[String]) -> String {
    let resource = if property.is_empty() { format!("'{id}'") } else { format!("by {property}") };
    format!("{} on {resource_type} {resource} for {owner}", permissions.join(", "))
}

fn authorization((owner, resource_type, id, property): &Grant, permissions: &[String]) -> Change {
    let mut body = json!({
        "ownerType": owner.kind.owner_type(),
        "ownerId": owner.id,
        "resourceType": resource_type,
        "permissionTypes": permissions,
    });
    // The property is the narrower of the two.
    if !property.is_empty() {
        body["resourcePropertyName"] = json!(property);
    } else if !id.is_empty() {
        body["resourceId"] = json!(id);
    } else {
        return Err("it names no resource".to_owned());
    }
    Ok(("POST", "/v2/authorizations".to_owned(), Some(body.to_string())))
}

/// The memberships and permissions that the source's own entities have only in the target.
fn surplus(source: &Directory, target: &Directory, merged: &[String]) -> Vec<String> {
    let is_imported = |it: &Entity| {
        source.entities.contains_key(it) && !it.is_built_in() && !merged.contains(&it.to_string())
    };
    let mut found = Vec::new();
    for (member, container) in target.memberships.difference(&source.memberships) {
        // The administrators have to be members of a tenant to import into it.
        if !member.is_admin() && (is_imported(member) || is_imported(container)) {
            found.push(format!("{member} in {container}"));
        }
    }
    for grant in target.permissions.keys().filter(|it| is_imported(&it.0)) {
        let beyond = target.permissions_beyond(source, grant);
        found.extend((!beyond.is_empty()).then(|| describe(grant, &beyond)));
    }
    found
}

struct Run<'a> {
    cluster: &'a Cluster,
    mode: IdentityMode,
    observe: &'a mut dyn FnMut(&IdentityOutcome) -> Result<(), Failure>,
}

impl Run<'_> {
    fn present(&mut self, subject: String) -> Result<(), Failure> {
        let status =
            if self.mode == IdentityMode::Verify { Status::Equal } else { Status::Duplicate };
        (self.observe)(&IdentityOutcome { subject, status, note: None })
    }

    fn fail(&mut self, subject: String, reason: String) -> Result<(), Failure> {
        let status =
            if self.mode == IdentityMode::Verify { Status::Different } else { Status::Rejected };
        (self.observe)(&IdentityOutcome { subject, status, note: Some(reason) })
    }

    /// Makes a change, or in a dry run reports it. Returns whether it is accepted.
    fn change(
        &mut self,
        subject: String,
        change: Change,
        remark: Option<&str>,
    ) -> Result<bool, Failure> {
        let result = match (self.mode, change) {
            (IdentityMode::Verify, _) => Err("it exists only in the source".to_owned()),
            (_, Err(reason)) => Err(reason),
            (IdentityMode::DryRun, Ok(_)) => Ok(Status::Valid),
            (IdentityMode::Import, Ok((method, path, body))) => {
                match self.cluster.call::<Value>((method, path.as_str()), body.as_deref()) {
                    Ok(Ok(_)) => Ok(Status::Imported),
                    Ok(Err(Rejected(reason))) => Err(reason),
                    // A member or an owner does not exist.
                    Err(failure) if failure.exit_code() == 4 => Err(failure.text()),
                    Err(failure) => return Err(failure),
                }
            }
        };
        match result {
            Ok(status) => {
                let note = remark.map(str::to_owned);
                (self.observe)(&IdentityOutcome { subject, status, note }).map(|()| true)
            }
            Err(reason) => self.fail(subject, reason).map(|()| false),
        }
    }
}
