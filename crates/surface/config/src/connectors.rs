//! The settings of the built-in connectors.

use std::collections::BTreeMap;
use std::path::Path;

use skep_connectors::Settings;
use skep_gateway::management::LogLevel;
use skep_http::Endpoint;
use skep_http::tls::Roots;
use skep_secrets::Secrets;
use skep_terminal::failure::Failure;

use crate::declaration::Declaration;
use crate::flags::ConnectorOptions;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::values::LogFormat;

/// The settings that `skep connectors` shares with servers.
pub(crate) const CONNECTOR_SETTINGS: [&Declaration; 10] = [
    &SECRETS_DIR.declaration,
    &SECRETS_ENV_PREFIX.declaration,
    &CONNECTORS_ALLOW.declaration,
    &CONNECTORS_SECRETS_DIR.declaration,
    &CONNECTORS_CA_FILE.declaration,
    &CONNECTORS_PROXY.declaration,
    &CONNECTORS_CONCURRENCY.declaration,
    &CONNECTORS_PUBLIC_URL.declaration,
    &LOG_FORMAT.declaration,
    &LOG_LEVEL.declaration,
];

/// The configuration of `skep connectors`.
#[derive(Debug)]
pub struct ConnectorConfig {
    /// The connectors' own settings.
    pub settings: Settings,
    /// See [`LOG_FORMAT`].
    pub log_format: LogFormat,
    /// See [`LOG_LEVEL`].
    pub log_level: LogLevel,
}

impl ConnectorConfig {
    /// Resolves it from flags, environment, file and defaults.
    ///
    /// # Errors
    /// Every invalid setting, with its origin.
    pub fn resolve(
        flags: &ConnectorOptions,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        Resolver::read_part(&CONNECTOR_SETTINGS, (&flags.0, environment, file), |resolver| {
            let secrets = crate::secrets::read(resolver);
            Self {
                settings: read(resolver, secrets),
                log_format: resolver.get(&LOG_FORMAT),
                log_level: resolver.get(&LOG_LEVEL),
            }
        })
    }
}

/// The connectors of a server, if they are on.
pub(crate) fn embedded(resolver: &mut Resolver, secrets: &Secrets) -> Option<Settings> {
    let settings = resolver.get(&CONNECTORS).then(|| read(resolver, secrets.clone()))?;
    if !resolver.get(&VIEW) {
        resolver.reject(
            &[&CONNECTORS, &VIEW],
            "connectors read models from the view; remove --view off",
        );
    }
    Some(settings)
}

fn read(resolver: &mut Resolver, cluster_secrets: Secrets) -> Settings {
    let folder = resolver.get(&CONNECTORS_SECRETS_DIR);
    if let Some(Err(error)) = folder.as_ref().map(std::fs::read_dir) {
        resolver
            .reject(&[&CONNECTORS_SECRETS_DIR], format_args!("cannot read the folder: {error}"));
    }
    let secrets = resolver.connector_secrets.clone().with_folder(folder);
    let (ca_file, proxy) = (resolver.get(&CONNECTORS_CA_FILE), resolver.get(&CONNECTORS_PROXY));
    if let Some(Err(error)) = ca_file.clone().map(|it| Roots::File(it).load()) {
        resolver.reject(&[&CONNECTORS_CA_FILE], error);
    }
    if let Some(Err(error)) = proxy.as_deref().map(Endpoint::parse) {
        resolver.reject(&[&CONNECTORS_PROXY], error);
    }
    let public_url = resolver.get(&CONNECTORS_PUBLIC_URL).or(resolver.get(&PUBLIC_URL));
    Settings {
        allowlist: resolver.get(&CONNECTORS_ALLOW).unwrap_or_default(),
        secrets: secrets.with_cluster(cluster_secrets),
        ca_file,
        no_proxy: proxy.as_ref().and(resolver.no_proxy.clone()),
        proxy,
        concurrency: resolver.get(&CONNECTORS_CONCURRENCY),
        public_url: public_url.map(|it| it.as_str().to_owned()),
    }
}
