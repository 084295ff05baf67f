//! The configuration of a standalone gateway.

use std::collections::BTreeMap;
use std::path::Path;

use skep_terminal::failure::Failure;

use crate::common::CommonConfig;
use crate::declaration::Role;
use crate::flags::GatewayOptions;
use crate::resolver::Resolver;
use crate::settings::{BROKERS, CLUSTER_ID};

/// The configuration of `skep gateway`.
#[derive(Debug, Clone, PartialEq)]
pub struct GatewaySettings {
    /// Ports, logging and fault injection.
    pub common: CommonConfig,
    /// See [`BROKERS`].
    pub brokers: Vec<String>,
    /// See [`CLUSTER_ID`].
    pub cluster_id: String,
}

impl GatewaySettings {
    /// Resolves the configuration from flags, environment, file and defaults.
    ///
    /// # Errors
    /// Every invalid setting, with its origin.
    pub fn resolve(
        flags: &GatewayOptions,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        let mut resolver = Resolver::load(Role::Gateway, &flags.0, environment, file);
        let mut settings = Self::read(&mut resolver);
        let report = resolver.finish();
        report.result()?;
        settings.common.warnings = report.warnings;
        Ok(settings)
    }

    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        let brokers = resolver.get(&BROKERS).unwrap_or_default();
        if brokers.is_empty() {
            let error =
                "a gateway needs a contact point: set --brokers to the cluster address of a broker";
            resolver.reject(&[&BROKERS], error);
        }
        Self {
            common: CommonConfig::read(resolver),
            brokers: brokers.into_iter().map(|address| address.0).collect(),
            cluster_id: resolver.get(&CLUSTER_ID),
        }
    }
}
