//! The settings and clients that all connectors of a runtime share.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::Arc;

use skep_http::Proxies;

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
    /// The hosts that are called without the proxy, in the format of `NO_PROXY`.
    pub no_proxy: Option<String>,
    /// Concurrent jobs of each connector.
    pub concurrency: NonZeroU32,
    /// The URL in front of `/inbound`, for signatures that cover it.
    pub public_url: Option<String>,
}

impl Settings {
    /// Not from `HTTPS_PROXY`: a proxy resolves names itself, so the operator has to choose it knowingly.
    fn proxies(&self) -> Proxies {
        Proxies::from_variables(|name| match name {
            "all_proxy" => self.proxy.clone(),
            "no_proxy" => self.no_proxy.clone(),
            _ => None,
        })
    }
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
        let egress = Egress::new(&settings.allowlist, settings.ca_file.clone(), settings.proxies());
        Arc::new(Self { settings, state: Arc::new(State::new(api.clone())), api, egress })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exempt_host_is_called_without_the_proxy() {
        let settings = Settings {
            allowlist: Allowlist::default(),
            secrets: Secrets::default(),
            ca_file: None,
            proxy: Some("http://proxy.test".to_owned()),
            no_proxy: Some(".internal.test".to_owned()),
            concurrency: NonZeroU32::MIN,
            public_url: None,
        };
        let is_proxied =
            |url: &str| settings.proxies().select(&url.parse().unwrap()).unwrap().is_some();
        assert_eq!(["https://a.test", "https://a.internal.test"].map(is_proxied), [true, false]);
    }
}
