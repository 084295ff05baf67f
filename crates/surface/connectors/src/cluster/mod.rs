//! The client of the cluster's REST API, in this process or over HTTP.

pub(crate) mod api;
pub(crate) mod documents;
pub(crate) mod remote;
pub(crate) mod state;
