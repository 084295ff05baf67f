//! Opens the document store of a node.

use std::path::PathBuf;

use skep_broker_api::owning_folder;
use skep_config::{CommonConfig, DocumentLocation, ServerConfig};
use skep_documents::{DOCUMENTS_FOLDER, Documents, Folder, Memory};
use skep_gateway::DocumentSettings;
use skep_node::LocalDocuments;
use skep_object_storage::Bucket;
use skep_terminal::failure::Failure;

/// Opens a configured store. It sends no request.
///
/// # Errors
/// When its settings are invalid.
pub fn open_documents(location: &DocumentLocation) -> Result<Documents, Failure> {
    Ok(match location {
        DocumentLocation::Folder(folder) => Documents::new(Folder::shared(folder)),
        DocumentLocation::Bucket(config) => {
            Documents::new(Bucket::new(config).map_err(Failure::Start)?)
        }
    })
}

/// The folder of a broker's own store, if it has to use it: that of a standalone broker, which a cluster that has grown
/// from one keeps while it has documents.
fn local_folder(broker: &ServerConfig) -> Option<PathBuf> {
    let own = own_folder(broker).filter(|_| broker.common.documents.location.is_none())?;
    let Some(cluster) = &broker.cluster else { return Some(own) };

    (own.exists() && (cluster.peers.len() <= 1 || LocalDocuments::exist_in(&own))).then_some(own)
}

/// The state of a broker's own store. The configured one is listed only if the own one has documents.
pub(crate) async fn local(
    broker: &ServerConfig,
    used: Option<&DocumentSettings>,
) -> Option<LocalDocuments> {
    if broker.common.documents.location.is_none() {
        return local_folder(broker).map(LocalDocuments::Served);
    }
    let (own, used) = (own_folder(broker).filter(|it| it.exists())?, used?.store.clone());
    let folder = own.clone();
    let is_covered = tokio::task::spawn_blocking(move || {
        let local = Documents::new(Folder::local(folder)).snapshot()?;
        Ok(local.count() == 0 || used.snapshot()?.covers(&local))
    });
    match is_covered.await.unwrap_or_else(|error| Err(std::io::Error::other(error))) {
        Ok(true) => None,
        Ok(false) => Some(LocalDocuments::Unserved(own)),
        Err(error) => Some(LocalDocuments::Unchecked(own, error.to_string())),
    }
}

/// The store from which a broker erases documents.
pub(crate) fn erased(
    broker: &ServerConfig,
    used: Option<&DocumentSettings>,
) -> Result<Option<Documents>, Failure> {
    if broker.erases_documents && used.is_none() {
        return Err(Failure::Usage(
            "--erase-documents needs the cluster's document store on this broker; set --documents-url or --documents-dir"
                .to_owned(),
        ));
    }
    Ok(used.filter(|_| broker.erases_documents).map(|it| it.store.clone()))
}

fn own_folder(broker: &ServerConfig) -> Option<PathBuf> {
    (!broker.in_memory).then(|| owning_folder(&broker.data_dir).join(DOCUMENTS_FOLDER))
}

/// The configured store, or else the broker's own. A cluster has none by default: other nodes could not read it.
pub(crate) fn of_node(
    common: &CommonConfig,
    broker: Option<&ServerConfig>,
) -> Result<Option<DocumentSettings>, Failure> {
    let config = &common.documents;
    let store = if let Some(location) = &config.location {
        if let Some(own) = broker.and_then(own_folder).filter(|it| it.exists())
            && *location != DocumentLocation::Folder(own.clone())
        {
            tracing::warn!(
            folder = %own.display(),
            "these documents are not served; move the folder's contents to --documents-url or --documents-dir"
            );
        }
        Some(open_documents(location)?)
    } else if broker.is_some_and(|it| it.in_memory && it.cluster.is_none()) {
        Some(Documents::new(Memory::default()))
    } else {
        broker.and_then(local_folder).map(|it| Documents::new(Folder::local(it)))
    };
    Ok(store.map(|store| DocumentSettings {
        store,
        bytes_max: config.bytes_max,
        time_to_live: config.time_to_live,
        public_url: common.access.authentication.public_url.clone(),
    }))
}
