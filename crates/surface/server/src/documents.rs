//! Opens the document store of a node.

use skep_config::{CommonConfig, DocumentLocation, ServerConfig};
use skep_documents::{DOCUMENTS_FOLDER, Documents, Folder, Memory};
use skep_gateway::DocumentSettings;
use skep_object_storage::Bucket;
use skep_terminal::failure::Failure;

/// Opens a configured store. It sends no request.
///
/// # Errors
/// When its settings are invalid.
pub fn open_documents(location: &DocumentLocation) -> Result<Documents, Failure> {
    Ok(match location {
        DocumentLocation::Folder(folder) => Documents::new(Folder(folder.clone())),
        DocumentLocation::Bucket(config) => {
            Documents::new(Bucket::new(config).map_err(Failure::Start)?)
        }
    })
}

/// The configured store. Only a standalone broker has one by default: other nodes could not read its documents.
pub(crate) fn of_node(
    common: &CommonConfig,
    broker: Option<&ServerConfig>,
) -> Result<Option<DocumentSettings>, Failure> {
    let config = &common.documents;
    let own = broker.filter(|it| !it.in_memory).map(|it| it.data_dir.join(DOCUMENTS_FOLDER));
    let store = if config.location.is_none() && broker.is_some_and(|it| it.cluster.is_none()) {
        Some(own.map_or_else(|| Documents::new(Memory::default()), |it| Documents::new(Folder(it))))
    } else {
        if let Some(own) = own.filter(|it| it.exists())
            && config.location != Some(DocumentLocation::Folder(own.clone()))
        {
            tracing::warn!(
                folder = %own.display(),
                "these documents are not served; move the folder's contents to --documents-url or --documents-dir"
            );
        }
        config.location.as_ref().map(open_documents).transpose()?
    };
    Ok(store.map(|store| DocumentSettings {
        store,
        bytes_max: config.bytes_max,
        time_to_live: config.time_to_live,
        public_url: common.access.authentication.public_url.clone(),
    }))
}
