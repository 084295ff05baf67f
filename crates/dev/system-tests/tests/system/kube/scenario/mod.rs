//! The scenarios. Each has a namespace of its own.

mod chaos;
mod lifecycle;
mod manifests;
mod oidc;
mod restore;
mod scaling;

use crate::kube::Outcome;
use crate::kube::cluster::Cluster;
use std::fmt::Debug;

type Scenario = fn(&Cluster) -> Outcome;

pub(crate) const SCENARIOS: &[(&str, Scenario)] = &[
    ("manifests", manifests::run),
    ("install", lifecycle::install),
    ("restart", lifecycle::restart),
    ("chaos", chaos::run),
    ("scale", scaling::up_and_down),
    ("production-l", scaling::below_the_initial_size),
    ("oidc", oidc::run),
    ("restore", restore::run),
];

/// Like `assert_eq`, but the other scenarios still run.
pub(crate) fn expect<T: PartialEq + Debug>(what: &str, found: T, expected: T) -> Outcome {
    if found == expected {
        return Ok(());
    }
    Err(format!("{what}: expected {expected:?}, found {found:?}").into())
}
