//! The web console: its static files, and the few endpoints that it needs besides the REST API.
//!
//! The files are built outside this crate and passed in when a server starts.

mod changes;
mod cluster;
mod corrections;
mod download;
mod files;
mod forms;
mod instance;
mod lint;
mod pack;
mod rates;
mod redirects;
mod rights;
mod routes;
mod tasks;

use std::sync::Arc;

use axum::middleware::{from_fn, map_response};
use axum::routing::{MethodRouter, any};
use axum::{Extension, Router};
use bytes::Bytes;
pub use skep_rest_model::console::{LintFinding, LintRequest};

pub use self::lint::Linter;
use self::pack::Pack;
pub(crate) use self::routes::routes;
use crate::service::Gateway;
use crate::service::query::changes::ChangeFeed;
use crate::service::query::workers::OpenJobsCache;
use crate::transport::http::{problem, route};

/// The files of the console. The default has none, and serves a page on how to build them.
#[derive(Clone, Debug, Default)]
pub struct Console {
    pack: Arc<Pack>,
    linter: Option<Linter>,
}

impl Console {
    /// Reads the pack that the console's build writes.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn read(pack: &'static [u8]) -> Result<Self, String> {
        Ok(Self { pack: Arc::new(Pack::read(Bytes::from_static(pack))?), linter: None })
    }

    /// Sets the linter of the editor.
    #[must_use]
    pub fn with_linter(self, linter: Linter) -> Self {
        Self { linter: Some(linter), ..self }
    }

    /// Whether the console has any files.
    #[must_use]
    pub fn is_there(&self) -> bool {
        !self.pack.is_empty()
    }
}

/// The router of the console. `searches` is the layered router of the REST API, which CSV downloads are forwarded to.
pub(crate) fn router(gateway: Gateway, console: Console, searches: Router) -> Router {
    route::router(routes())
        .route("/", MethodRouter::new().fallback(problem::not_found))
        .route("/console/api/{*path}", any(problem::not_found))
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer((
            Extension(console),
            Extension(searches),
            Extension(OpenJobsCache::default()),
            Extension(ChangeFeed::new()),
        ))
        .layer(from_fn(crate::transport::http::caveats::disclose))
        .layer(map_response(files::protect))
        .layer(from_fn(problem::complete_any))
        .with_state(gateway)
}

#[cfg(test)]
mod tests;
