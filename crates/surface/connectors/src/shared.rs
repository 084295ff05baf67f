//! The settings and clients that all connectors of a runtime share.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::Arc;

use crate::cluster::api::{Api, Transport};
use crate::cluster::state::State;
use crate::egress::{Allowlist, Egress};
use crate::secrets::Secrets;

/// The operator's settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The hosts that may be called.
    pub allowlist: Allowlist,
    /// The secrets of all tenants.
    pub secrets: Secrets,
    /// CA certificates besides the system's.
    pub ca_file: Option<PathBuf>,
    /// The URL of a forward proxy.
    pub proxy: Option<String>,
    /// Concurrent jobs of each connector.
    pub concurrency: NonZeroU32,
    /// The URL in front of `/inbound`, for signatures that cover it.
    pub public_url: Option<String>,
}

pub(crate) struct Shared {
    pub(crate) settings: Settings,
    pub(crate) api: Api,
    pub(crate) state: Arc<State>,
    pub(crate) egress: Egress,
}

impl Shared {
    pub(crate) fn new(settings: Settings, transport: Arc<dyn Transport>) -> Arc<Self> {
        let api = Api::new(transport);
        let egress =
            Egress::new(&settings.allowlist, settings.ca_file.clone(), settings.proxy.as_deref());
        Arc::new(Self { settings, state: Arc::new(State::new(api.clone())), api, egress })
    }
}
