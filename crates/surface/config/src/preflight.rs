//! `skep config`: resolves a configuration, and adds the checks that a server makes later, while it opens its ports
//! and its data folder.

use std::collections::BTreeMap;
use std::path::Path;

use skep_broker_api::{ClusterConfig, GatewayConfig, Identity, IdentityError, StoredNodeIdentity};
use skep_env::OsDisk;

use crate::broker::ServerConfig;
use crate::declaration::{Declaration, Role};
use crate::flags::AnyOptions;
use crate::gateway::GatewaySettings;
use crate::report::Report;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::writable::check_writable;

/// Resolves and validates the settings of a server. Opens no port and writes no file.
#[must_use]
pub fn inspect(
    role: Role,
    flags: &AnyOptions,
    environment: &BTreeMap<String, String>,
    file: Option<&Path>,
) -> Report {
    let mut resolver = Resolver::load(role, &flags.0, environment, file);
    match role {
        Role::Broker => {
            let config = ServerConfig::read(&mut resolver);
            config.common.tls.check_files(&mut resolver);
            check_replication(&mut resolver, &config);
            if !config.in_memory && resolver.are_valid(&[&DATA_DIR, &IN_MEMORY]) {
                check_data_folder(&mut resolver, &config);
                warn_unless_writable(&mut resolver, &DATA_DIR, &config.data_dir);
            }
            check_backup_folder(&mut resolver);
        }
        Role::Gateway => {
            let GatewaySettings { brokers, cluster_id, common } =
                GatewaySettings::read(&mut resolver);
            common.tls.check_files(&mut resolver);
            check_contact_points(&mut resolver, brokers, &cluster_id);
        }
    }
    if let Some(folder) = resolver.get(&DOCUMENTS_DIR) {
        warn_unless_writable(&mut resolver, &DOCUMENTS_DIR, &folder);
    }
    check_ports(&mut resolver);
    resolver.finish()
}

/// Only a warning, because the server may run as another user.
fn warn_unless_writable(resolver: &mut Resolver, setting: &Declaration, folder: &Path) {
    if let Err(problem) = check_writable(folder) {
        resolver.warn(setting, problem);
    }
}

/// An error, because the server starts anyway, and it would show only at the first backup.
fn check_backup_folder(resolver: &mut Resolver) {
    match resolver.get(&BACKUP_DIR).and_then(|it| check_writable(&it).err()) {
        Some(problem) if problem.is_only_missing() => resolver.warn(&BACKUP_DIR, problem),
        Some(problem) => resolver.reject(&[&BACKUP_DIR], problem),
        None => {}
    }
}

fn check_ports(resolver: &mut Resolver) {
    let pairs =
        [(&REST_PORT, &GRPC_PORT), (&REST_PORT, &MANAGEMENT_PORT), (&GRPC_PORT, &MANAGEMENT_PORT)];
    for (a, b) in pairs {
        let port = resolver.get(a);
        if port != 0 && port == resolver.get(b) {
            let error = format!("--{} and --{} are both {port}; change one", a.key, b.key);
            resolver.reject(&[a, b], error);
        }
    }
}

fn check_contact_points(resolver: &mut Resolver, brokers: Vec<String>, cluster_id: &str) {
    let check = |broker: String, cluster_id: &str| {
        let (brokers, cluster_id) = (vec![broker], cluster_id.to_owned());
        GatewayConfig { cluster_id, brokers, client_address: String::new() }.check()
    };
    for broker in brokers {
        resolver.check(&[&BROKERS], check(broker, skep_broker_api::CLUSTER_ID_DEFAULT));
    }
    resolver.check(&[&CLUSTER_ID], check("localhost:26502".to_owned(), cluster_id));
}

fn check_replication(resolver: &mut Resolver, config: &ServerConfig) {
    let Some(cluster) = config.cluster.as_ref().filter(|cluster| !cluster.join) else { return };
    // The stored brokers of a reconfigured cluster supersede --peers. `check_data_folder` reports an unreadable folder.
    let stored = StoredNodeIdentity::read(&OsDisk, &config.data_dir);
    if !config.in_memory && stored.is_ok_and(|it| it.is_some_and(|it| it.is_reconfigured)) {
        return;
    }
    let brokers = cluster.founders(config.node_id, "");
    // The partition count has a check of its own.
    let initial =
        ClusterConfig::initial(&cluster.cluster_id, &brokers, 1, cluster.replication_factor);
    if let Err(refusal) = initial {
        resolver.reject(&[&REPLICATION_FACTOR, &PEERS, &JOIN], refusal.reason);
    }
}

fn check_data_folder(resolver: &mut Resolver, config: &ServerConfig) {
    let folder = &config.data_dir;
    let read = Identity::of(&OsDisk, folder)
        .and_then(|identity| Ok((identity, StoredNodeIdentity::read(&OsDisk, folder)?)));
    let (identity, stored) = match read {
        Ok((Some(identity), stored)) => (identity, stored),
        Ok((None, _)) => return,
        Err(error) => {
            return resolver.reject(&[&DATA_DIR], format!("cannot read the data folder: {error}"));
        }
    };
    let (found, asked) = (identity.cluster_id, resolver.get(&CLUSTER_ID));
    if found != asked {
        resolver.reject(&[&CLUSTER_ID, &DATA_DIR], IdentityError::OtherCluster { found, asked });
    }
    let (found, asked) = (identity.node_id, config.node_id);
    if found != asked {
        resolver.reject(&[&NODE_ID, &DATA_DIR], IdentityError::OtherNode { found, asked });
    }
    let Some(stored) = stored.filter(|_| !resolver.get(&JOIN)) else { return };
    for (setting, value) in
        [(&PARTITIONS, stored.partitions), (&REPLICATION_FACTOR, stored.replication_factor)]
    {
        if resolver.get(setting) == value {
            continue;
        }
        let message = format!(
            "the data folder has {} {value}, which applies; remove this setting",
            setting.key
        );
        resolver.warn(setting, message);
    }
}
