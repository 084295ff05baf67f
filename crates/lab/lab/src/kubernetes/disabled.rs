//! Stands in for the Kubernetes backend in a build without the feature `kubernetes`. Its options still parse, but no
//! [`Release`] can exist, so callers need no conditional compilation.
#![allow(dead_code, reason = "only the real backend reads all options and limits")]
#![allow(missing_docs, reason = "the real backend documents the methods")]

pub(crate) mod limits;
mod options;

use std::convert::Infallible;
use std::ffi::OsString;
use std::path::Path;

use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use crate::cluster::faults::remote::Remote;
use crate::cluster::layout::NodeKind;
pub use options::{KubernetesArgs, VARIABLES};

pub(crate) fn is_denied(_: &Failure) -> bool {
    false
}

#[derive(Debug, Clone)]
pub(crate) struct Pod {
    pub(crate) name: String,
}

impl Pod {
    pub(crate) fn node_id(&self) -> Option<u32> {
        None
    }
}

#[derive(Debug, Clone)]
pub struct Release(Infallible);

impl std::fmt::Display for Release {
    fn fmt(&self, _: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.0 {}
    }
}

impl Release {
    pub fn find(_: &KubernetesArgs, _: &ConnectionArgs) -> Result<Self, Failure> {
        Err(Failure::guided(
            2,
            "this build of Skep has no Kubernetes client".to_owned(),
            "`cargo xtask demo` leaves it out to build faster. Run `cargo build`, or use a release build.",
        ))
    }

    pub fn with_token_file(self, _: Option<&Path>) -> Result<Self, Failure> {
        match self.0 {}
    }

    pub fn environment(&self) -> Vec<(&'static str, OsString)> {
        match self.0 {}
    }

    pub fn fault_points(&self, _: Option<&str>) -> Result<Remote, Failure> {
        match self.0 {}
    }

    pub fn explain(&self, _: Failure) -> Failure {
        match self.0 {}
    }

    pub(crate) fn flags(&self) -> Vec<OsString> {
        match self.0 {}
    }

    pub(crate) fn id(&self) -> String {
        match self.0 {}
    }

    pub(crate) fn connection(&self) -> &ConnectionArgs {
        match self.0 {}
    }

    pub(crate) fn pods(&self, _: NodeKind) -> Result<Vec<Pod>, Failure> {
        match self.0 {}
    }

    pub(crate) fn gateway_pods(&self) -> Result<Vec<Pod>, Failure> {
        match self.0 {}
    }

    pub(crate) fn broker(&self, _: u32) -> Result<Pod, Failure> {
        match self.0 {}
    }

    pub(crate) fn gateways(&self) -> Result<Vec<String>, Failure> {
        match self.0 {}
    }

    pub(crate) fn management(&self, _: NodeKind) -> Result<Vec<(Pod, Server)>, Failure> {
        match self.0 {}
    }

    pub(crate) fn token(&self) -> Result<Option<String>, Failure> {
        match self.0 {}
    }

    pub(crate) fn unready(&self) -> Result<Option<String>, Failure> {
        match self.0 {}
    }

    pub(crate) fn replace(&self, _: &[Pod], _: bool) -> Result<(), Failure> {
        match self.0 {}
    }
}
