//! Cluster DNS: a hosts file that follows the EndpointSlices, and that every pod mounts.

use crate::kube::Outcome;
use crate::kube::api::{Objects, items, text};
use parking_lot::Mutex;
use std::path::PathBuf;

pub(crate) struct Dns {
    /// Has `hosts` and `nsswitch.conf`.
    pub(super) folder: PathBuf,
    /// Names under `cluster.local`, with one of their addresses.
    records: Mutex<Vec<(String, String)>>,
}

impl Dns {
    pub(super) fn new(folder: PathBuf) -> Outcome<Self> {
        std::fs::create_dir_all(&folder)?;
        std::fs::write(folder.join("nsswitch.conf"), "hosts: files\n")?;
        std::fs::write(folder.join("host.conf"), "multi on\n")?;
        Ok(Self { folder, records: Mutex::default() })
    }

    pub(super) fn update(&self, slices: &Objects) -> Outcome {
        let mut records = Vec::new();
        for slice in slices.values() {
            let service = text(&slice["metadata"]["labels"]["kubernetes.io/service-name"]);
            let name = format!("{service}.{}.svc", text(&slice["metadata"]["namespace"]));
            // With `publishNotReadyAddresses`, the controller marks every endpoint as ready.
            let endpoints = items(&slice["endpoints"]).iter();
            for endpoint in endpoints.filter(|it| it["conditions"]["ready"] == true) {
                let address = text(&endpoint["addresses"][0]);
                records.push((name.clone(), address.to_owned()));
                if let Some(host) = endpoint["hostname"].as_str() {
                    records.push((format!("{host}.{name}"), address.to_owned()));
                }
            }
        }
        let lines = records.iter().map(|(name, ip)| format!("{ip} {name}.cluster.local {name}\n"));
        let next = self.folder.join("hosts.next");
        std::fs::write(&next, format!("127.0.0.1 localhost\n{}", lines.collect::<String>()))?;
        std::fs::rename(next, self.folder.join("hosts"))?;
        *self.records.lock() = records;
        Ok(())
    }

    /// The addresses of a name such as `SERVICE.NAMESPACE.svc`.
    pub(crate) fn resolve(&self, name: &str) -> Vec<String> {
        let records = self.records.lock();
        records.iter().filter(|(known, _)| known == name).map(|(_, ip)| ip.clone()).collect()
    }
}
