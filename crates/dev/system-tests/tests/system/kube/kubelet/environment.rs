//! A container's environment, and the Secrets and ConfigMaps behind it.

use crate::kube::Outcome;
use crate::kube::api::{Api, items, text};
use base64::Engine;
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) type Strings = BTreeMap<String, String>;

/// The entries of one of the `secrets` or `configmaps` in a pod's namespace.
pub(super) async fn entries(api: &Api, pod: &Value, kind: &str, name: &Value) -> Outcome<Strings> {
    let namespace = text(&pod["metadata"]["namespace"]);
    let object = api.get(&format!("/api/v1/namespaces/{namespace}/{kind}/{}", text(name))).await?;
    let mut entries = Strings::new();
    for (key, value) in object["data"].as_object().into_iter().flatten() {
        let value = match kind {
            "secrets" => String::from_utf8(base64::prelude::BASE64_STANDARD.decode(text(value))?)?,
            _ => text(value).to_owned(),
        };
        entries.insert(key.clone(), value);
    }
    Ok(entries)
}

pub(super) async fn resolve(api: &Api, pod: &Value, container: &Value) -> Outcome<Strings> {
    let mut all = Strings::from([("HOSTNAME".into(), text(&pod["metadata"]["name"]).into())]);
    for source in items(&container["envFrom"]) {
        let found = match source.get("secretRef") {
            Some(secret) => entries(api, pod, "secrets", &secret["name"]).await?,
            None => entries(api, pod, "configmaps", &source["configMapRef"]["name"]).await?,
        };
        let prefix = text(&source["prefix"]);
        all.extend(found.into_iter().map(|(key, value)| (format!("{prefix}{key}"), value)));
    }
    for variable in items(&container["env"]) {
        let source = variable["valueFrom"].as_object().and_then(|it| it.iter().next());
        let value = match source.map(|(kind, source)| (kind.as_str(), source)) {
            None => expand(text(&variable["value"]), &all),
            Some(("fieldRef", source)) => field(pod, text(&source["fieldPath"])),
            Some((kind @ ("secretKeyRef" | "configMapKeyRef"), source)) => {
                let kind = if kind == "secretKeyRef" { "secrets" } else { "configmaps" };
                let mut found = entries(api, pod, kind, &source["name"]).await?;
                found.remove(text(&source["key"])).ok_or_else(|| format!("no key {source}"))?
            }
            Some((kind, _)) => return Err(format!("the stand-in kubelet lacks {kind}").into()),
        };
        all.insert(text(&variable["name"]).to_owned(), value);
    }
    Ok(all)
}

/// A field of the downward API: `metadata.name`, or `metadata.labels['KEY']`.
fn field(pod: &Value, path: &str) -> String {
    let (path, key) = path.split_once("['").unwrap_or((path, ""));
    let keys = path.split('.').chain(key.strip_suffix("']"));
    text(keys.fold(pod, |value, key| &value[key])).to_owned()
}

/// Replaces `$(NAME)` if the variable is defined, and `$$` by `$`.
pub(super) fn expand(template: &str, variables: &Strings) -> String {
    let (mut result, mut rest) = (String::new(), template);
    while let Some((before, after)) = rest.split_once('$') {
        result.push_str(before);
        let reference = after.strip_prefix('(').and_then(|it| it.split_once(')'));
        let known = reference.and_then(|(name, rest)| Some((variables.get(name)?.as_str(), rest)));
        let (value, next) = known.unwrap_or(("$", after.strip_prefix('$').unwrap_or(after)));
        result.push_str(value);
        rest = next;
    }
    result + rest
}

#[test]
fn references_expand_as_in_kubernetes() {
    let variables = Strings::from([("A".into(), "$(B)".into()), ("B".into(), "b".into())]);
    assert_eq!(expand("$(A) $(B). $$(B) $(C) $B $", &variables), "$(B) b. $(B) $(C) $B $");
}
