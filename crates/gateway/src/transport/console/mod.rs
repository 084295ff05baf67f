//! The console: pages for people, and the few things that they ask besides the API.
//!
//! Its files are built apart from this crate, and whoever starts a server hands them in.

mod changes;
mod cluster;
mod download;
mod files;
mod instance;
mod pack;
mod rates;
mod redirects;

use std::sync::Arc;

use axum::middleware::{from_fn, map_response};
use axum::routing::{any, get};
use axum::{Extension, Router};
use bytes::Bytes;

use crate::service::Gateway;
use crate::service::query::changes::ChangeFeed;
use crate::service::query::workers::OpenJobsCache;
use crate::transport::http::problem;
use files::PLACE;
use pack::Pack;

/// The files of the console; by default there are none, and a page says how to get them.
#[derive(Clone, Debug, Default)]
pub struct Console {
    pack: Arc<Pack>,
}

impl Console {
    /// Reads what `cargo xtask console` made.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn read(pack: &'static [u8]) -> Result<Self, String> {
        Ok(Self { pack: Arc::new(Pack::read(Bytes::from_static(pack))?) })
    }

    /// Whether there is anything to see.
    #[must_use]
    pub fn is_there(&self) -> bool {
        !self.pack.is_empty()
    }
}

/// The routes of the console. What it has beside the API stands under `/console/api`.
pub(crate) fn router(gateway: Gateway, console: Console, api: Router) -> Router {
    let own = Router::new()
        .route("/console/api/instances/{processInstanceKey}", get(instance::page))
        .route("/console/api/rates", get(rates::rates))
        .route(
            "/console/api/cluster",
            get(cluster::cluster).layer(Extension(OpenJobsCache::default())),
        )
        .route("/console/api/changes", get(changes::changes).layer(Extension(ChangeFeed::new())))
        .route("/console/api/csv/{*list}", get(download::csv).with_state(api))
        .with_state(gateway);
    pages(console)
        .merge(own)
        .route("/console/api/{*path}", any(problem::not_found))
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(map_response(files::protect))
        .layer(from_fn(problem::complete_any))
}

fn pages(console: Console) -> Router {
    let mut router = Router::new()
        .route("/", get(redirects::root).fallback(problem::not_found))
        .route(PLACE, get(files::file))
        .route(&format!("{PLACE}/"), get(files::file))
        .route(&format!("{PLACE}/{{*path}}"), get(files::file));
    for old in ["/operate", "/tasklist"] {
        router = router
            .route(old, get(redirects::follow))
            .route(&format!("{old}/"), get(redirects::follow))
            .route(&format!("{old}/{{*path}}"), get(redirects::follow));
    }
    router.with_state(console)
}

#[cfg(test)]
mod tests;
