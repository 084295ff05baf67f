//! Volumes as folders, and a provisioner of PersistentVolumes.

use super::{Kubelet, environment};
use crate::kube::Outcome;
use crate::kube::api::{Objects, items, text};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Creates a volume for each new claim. The controller manager binds them.
pub(super) fn provisioner(kubelet: Arc<Kubelet>) -> impl FnMut(&Objects) {
    let mut known = BTreeSet::new();
    move |claims| {
        for (uid, claim) in claims.iter().filter(|(uid, _)| known.insert((*uid).clone())) {
            let (metadata, spec) = (&claim["metadata"], &claim["spec"]);
            let volume = json!({
                "metadata": {"name": format!("pvc-{uid}")},
                "spec": {
                    "accessModes": spec["accessModes"],
                    "capacity": spec["resources"]["requests"],
                    "storageClassName": spec["storageClassName"],
                    "claimRef": {"namespace": metadata["namespace"], "name": metadata["name"], "uid": uid},
                    "hostPath": {"path": kubelet.folder.join("volumes").join(uid)},
                },
            });
            let api = kubelet.api.clone();
            tokio::spawn(async move {
                if let Err(error) = api.send("POST", "/api/v1/persistentvolumes", &volume).await {
                    println!("  cannot provision a volume: {error}");
                }
            });
        }
    }
}

/// The folder of a pod's volume, and whether its kind is writable.
pub(super) async fn prepare(
    kubelet: &Kubelet,
    pod: &Value,
    name: &str,
) -> Outcome<(PathBuf, bool)> {
    let volumes = items(&pod["spec"]["volumes"]);
    let volume = volumes.iter().find(|it| it["name"] == name).ok_or("no such volume")?;
    let group =
        pod["spec"]["securityContext"]["fsGroup"].as_u64().map(u32::try_from).transpose()?;
    if let Some(claim) = volume["persistentVolumeClaim"]["claimName"].as_str() {
        let namespace = text(&pod["metadata"]["namespace"]);
        let path = format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims/{claim}");
        let claim = kubelet.api.get(&path).await?;
        let folder = kubelet.folder.join("volumes").join(text(&claim["metadata"]["uid"]));
        // As on a new ext4 volume.
        fs::create_dir_all(folder.join("lost+found"))?;
        set_owner(&folder, group, if group.is_some() { 0o2775 } else { 0o755 })?;
        return Ok((folder, true));
    }
    let folder = kubelet.folder.join("pods").join(text(&pod["metadata"]["uid"])).join(name);
    fs::create_dir_all(&folder)?;
    let (kind, source, object) = if let Some(secret) = volume.get("secret") {
        ("secrets", secret, &secret["secretName"])
    } else if let Some(map) = volume.get("configMap") {
        ("configmaps", map, &map["name"])
    } else if volume.get("emptyDir").is_some() {
        set_owner(&folder, group, 0o777)?;
        return Ok((folder, true));
    } else {
        return Err(format!("the stand-in kubelet lacks the volume {volume}").into());
    };
    let entries = environment::entries(&kubelet.api, pod, kind, object).await?;
    let mut files: Vec<_> = entries.keys().map(|key| (key.as_str(), key.as_str())).collect();
    if let Some(chosen) = source["items"].as_array() {
        files = chosen.iter().map(|it| (text(&it["key"]), text(&it["path"]))).collect();
    }
    let mode = u32::try_from(source["defaultMode"].as_u64().ok_or("no defaultMode")?)?;
    for (key, path) in files {
        let content = entries.get(key).ok_or_else(|| format!("{object} has no key {key}"))?;
        fs::write(folder.join(path), content)?;
        set_owner(&folder.join(path), group, mode)?;
    }
    set_owner(&folder, group, 0o755)?;
    Ok((folder, false))
}

fn set_owner(path: &Path, group: Option<u32>, mode: u32) -> Outcome {
    chown(path, None, group)?;
    Ok(fs::set_permissions(path, Permissions::from_mode(mode))?)
}
