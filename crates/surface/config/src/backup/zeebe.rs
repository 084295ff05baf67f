//! The object storage settings of Zeebe and Camunda 8, translated into Skep's settings and the providers' variables.
//!
//! Properties that are not taken here are reported as ignored by the resolver.

use skep_object_storage::Provider;

use super::is_own;
use crate::declaration::Declaration;
use crate::properties::{Property, canonical};
use crate::report::Problem;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::values::Value;

/// The canonical names of the backup section, highest precedence first.
const SECTIONS: [&str; 3] =
    ["CAMUNDADATAPRIMARYSTORAGEBACKUP", "CAMUNDADATABACKUP", "ZEEBEBROKERDATABACKUP"];

/// Whether a name is in the backup section.
pub(super) fn owns(name: &str) -> bool {
    let name = canonical(name);
    SECTIONS.iter().any(|section| name.starts_with(section))
}

/// Removes a property under all of its names, and returns the effective value.
fn take(resolver: &mut Resolver, name: &str) -> Option<Property> {
    let found = SECTIONS.map(|section| resolver.properties.0.remove(&format!("{section}{name}")));
    found
        .into_iter()
        .flatten()
        .filter(|it| !it.value.is_empty())
        .min_by_key(|it| it.origin.source.clone().min(crate::Source::SpringJson))
}

/// Translates the properties of the selected store.
pub(super) fn adopt(resolver: &mut Resolver) {
    let Some(store) = take(resolver, "STORE") else { return };
    let (provider, section, bucket) = match store.value.to_ascii_uppercase().as_str() {
        "S3" => (Provider::S3, "S3", "BUCKETNAME"),
        "GCS" => (Provider::Gcs, "GCS", "BUCKETNAME"),
        "AZURE" => (Provider::Azure, "AZURE", "BASEPATH"),
        other => return check_other(resolver, &store, other),
    };
    let own_url = resolver.get(&BACKUP_URL);
    // With Skep's URL for the same provider, the endpoint and the credentials still apply.
    if own_url.as_ref().map_or(is_own(resolver, &BACKUP_DIR), |url| url.provider != provider) {
        let warning = "ignored, because --backup-dir or --backup-url names another store";
        return resolver.report.warnings.push(Problem::at(&store.origin, warning));
    }
    if own_url.is_none() {
        let Some(name) = take(resolver, &format!("{section}{bucket}")) else {
            let error = format!(
                "names no bucket; set ZEEBE_BROKER_DATA_BACKUP_{section}_{bucket} or --backup-url"
            );
            return resolver.report.errors.push(Problem::at(&store.origin, error));
        };
        let prefix =
            take(resolver, &format!("{section}BASEPATH")).map(|it| it.value).unwrap_or_default();
        let url = format!("{}://{}/{}", provider.scheme(), name.value, prefix.trim_matches('/'));
        resolver.adopt(&BACKUP_URL, url.trim_end_matches('/'), name.origin);
    }
    match provider {
        Provider::S3 => s3(resolver),
        Provider::Gcs => gcs(resolver),
        Provider::Azure => azure(resolver),
    }
}

fn check_other(resolver: &mut Resolver, store: &Property, kind: &str) {
    let has_store = resolver.origin(&BACKUP_DIR).or(resolver.origin(&BACKUP_URL)).is_some();
    let problem = |message: &str| Problem::at(&store.origin, message);
    match (kind, has_store) {
        ("NONE", false) | ("FILESYSTEM", true) => {}
        ("NONE", true) => {
            resolver.report.warnings.push(problem("ignored, because a backup folder or URL is set"))
        }
        ("FILESYSTEM", false) => resolver.report.errors.push(problem(
            "names no folder; set ZEEBE_BROKER_DATA_BACKUP_FILESYSTEM_BASEPATH or --backup-dir",
        )),
        _ => resolver.report.errors.push(problem("expected NONE, S3, GCS, AZURE or FILESYSTEM")),
    }
}

fn to_setting(resolver: &mut Resolver, name: &str, setting: &Declaration) {
    if let Some(property) = take(resolver, name) {
        resolver.adopt(setting, &property.value, property.origin);
    }
}

/// Returns whether the property is set.
fn to_variable(resolver: &mut Resolver, name: &str, variable: &str) -> bool {
    take(resolver, name).map(|it| resolver.provider_variables.set(variable, &it.value)).is_some()
}

/// Warns about a property that asks for what Skep lacks.
fn unsupported(resolver: &mut Resolver, name: &str, message: &str) {
    let is_on =
        |it: &Property| !["none", "false"].contains(&it.value.to_ascii_lowercase().as_str());
    let warning = take(resolver, name).filter(is_on).map(|it| Problem::at(&it.origin, message));
    resolver.report.warnings.extend(warning);
}

fn s3(resolver: &mut Resolver) {
    to_setting(resolver, "S3ENDPOINT", &BACKUP_ENDPOINT);
    to_setting(resolver, "S3REGION", &BACKUP_REGION);
    // `false` leaves the choice to the client.
    if let Some(force) =
        take(resolver, "S3FORCEPATHSTYLEACCESS").filter(|it| bool::parse(&it.value) != Ok(false))
    {
        resolver.adopt(&BACKUP_PATH_STYLE, &force.value, force.origin);
    }
    match (take(resolver, "S3ACCESSKEY"), take(resolver, "S3SECRETKEY")) {
        (Some(id), Some(secret)) => {
            let variables = &mut resolver.provider_variables;
            variables.set("AWS_ACCESS_KEY_ID", &id.value);
            variables.set("AWS_SECRET_ACCESS_KEY", &secret.value);
            // It belongs to the keys that were replaced.
            variables.set("AWS_SESSION_TOKEN", "");
        }
        (Some(half), None) | (None, Some(half)) => {
            let warning = "ignored: the access key and the secret key are needed together";
            resolver.report.warnings.push(Problem::at(&half.origin, warning));
        }
        (None, None) => {}
    }
    if to_variable(resolver, "S3SSECKEY", "AWS_SSE_CUSTOMER_KEY_BASE64") {
        resolver.provider_variables.set("AWS_SERVER_SIDE_ENCRYPTION", "sse-c");
    }
    unsupported(resolver, "S3COMPRESSION", "ignored: Skep does not compress backups");
}

fn gcs(resolver: &mut Resolver) {
    if let Some(host) =
        take(resolver, "GCSHOST").filter(|it| !it.value.eq_ignore_ascii_case("auto"))
    {
        let scheme = if host.value.contains("://") { "" } else { "https://" };
        resolver.adopt(&BACKUP_ENDPOINT, &format!("{scheme}{}", host.value), host.origin);
    }
    let Some(auth) = take(resolver, "GCSAUTH") else { return };
    match auth.value.to_ascii_lowercase().as_str() {
        "auto" => {}
        "none" => resolver.provider_variables.set("GOOGLE_SKIP_SIGNATURE", "true"),
        _ => resolver.report.errors.push(Problem::at(&auth.origin, "expected auto or none")),
    }
}

fn azure(resolver: &mut Resolver) {
    to_setting(resolver, "AZUREENDPOINT", &BACKUP_ENDPOINT);
    to_variable(resolver, "AZUREACCOUNTNAME", "AZURE_STORAGE_ACCOUNT_NAME");
    to_variable(resolver, "AZUREACCOUNTKEY", "AZURE_STORAGE_ACCOUNT_KEY");
    to_variable(resolver, "AZURECONNECTIONSTRING", "AZURE_STORAGE_CONNECTION_STRING");
    to_variable(resolver, "AZURESASTOKENVALUE", "AZURE_STORAGE_SAS_TOKEN");
    // All types of SAS token are sent in the same way.
    take(resolver, "AZURESASTOKENTYPE");
    unsupported(
        resolver,
        "AZURECREATECONTAINER",
        "ignored: Skep does not create the container, so it must exist",
    );
}
