//! Users, groups and tenants with their members, in the shape of Camunda 8's searches, whose import they share.

use serde_json::{Value, json};
use skep_terminal::failure::Failure;

use super::api::{Api, Request};
use super::rows::{Named, User};
use crate::camunda8::{IdentityMode, IdentityOutcome, import_directory};
use crate::cluster::Cluster;
use crate::http::Reply;
use crate::remote::Remote;

const AUTHORIZATIONS: &str = "Camunda 7's authorizations have no equivalent, and are not imported: give the groups \
    their roles or permissions here";

/// Imports the users, groups and tenants of Camunda 7, like [`import_identity`](crate::import_identity).
///
/// # Errors
/// When the source or the cluster fails as a whole. A rejected item is only reported.
pub fn import_camunda7_identity(
    cluster: &Cluster,
    remote: Remote,
    options: (IdentityMode, &[String]),
    observe: &mut dyn FnMut(&IdentityOutcome) -> Result<(), Failure>,
) -> Result<Vec<String>, Failure> {
    let sequential = |_: &[Request<'_>]| -> Vec<Reply> { Vec::new() };
    let api = Api { remote, concurrent: Box::new(sequential) };
    let mut warnings = import_directory(cluster, &mut |path| search(&api, path), options, observe)?;
    warnings.push(AUTHORIZATIONS.to_owned());
    Ok(warnings)
}

/// The results of a search such as `/v2/groups/ID/users/search`. Its id is percent-encoded already.
pub(super) fn search(api: &Api, path: &str) -> Result<Vec<Value>, Failure> {
    let segments: Vec<&str> = path.split('/').skip(2).collect();
    match segments[..] {
        ["tenants", "search"] => named(api, "/tenant", "tenantId"),
        ["groups", "search"] => named(api, "/group", "groupId"),
        ["users", "search"] => users(api, "/user"),
        ["groups", id, "users", _] => users(api, &format!("/user?memberOfGroup={id}")),
        ["tenants", id, "users", _] => users(api, &format!("/user?memberOfTenant={id}")),
        ["tenants", id, "groups", _] => {
            named(api, &format!("/group?memberOfTenant={id}"), "groupId")
        }
        _ => Ok(Vec::new()),
    }
}

fn named(api: &Api, list: &str, id_field: &str) -> Result<Vec<Value>, Failure> {
    let rows = api.list::<Named>(list, None)?.into_iter().map(|it| {
        let name = it.name.filter(|name| !name.is_empty()).unwrap_or_else(|| it.id.clone());
        json!({id_field: it.id, "name": name})
    });
    Ok(rows.collect())
}

fn users(api: &Api, list: &str) -> Result<Vec<Value>, Failure> {
    let rows = api.list::<User>(list, None)?.into_iter().map(|it| {
        let names = [it.first_name, it.last_name].map(Option::unwrap_or_default).join(" ");
        json!({"username": it.id, "name": names.trim(), "email": it.email})
    });
    Ok(rows.collect())
}
