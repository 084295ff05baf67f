//! The folder of one server, which a later run may use again without filling it.

use std::path::{Path, PathBuf};

use super::calendar::{self, HOURS};
use super::plan::Plan;
use super::server::{BACKFILL, Server, wait_for};
use crate::package::files;
use crate::shell::{self, Outcome};

/// The file that says which plan the data is of. It exists only while the data is complete and unchanged.
const MARKER: &str = "filled";

pub(super) struct Store {
    folder: PathBuf,
    plan: Plan,
}

impl Store {
    pub(super) fn new(folder: PathBuf, plan: Plan) -> Self {
        Self { folder, plan }
    }

    /// Whether it has the whole history of the plan. One of another plan is an error, because filling it took long.
    pub(super) fn is_filled(&self) -> Result<bool, String> {
        let marker = self.folder.join(MARKER);
        if !marker.exists() {
            return Ok(false);
        }
        let (flags, folder) = (files::read(&marker)?, self.folder.display());
        if flags != self.flags() {
            return Err(format!("{folder} was filled with {flags}; pass those, or delete it"));
        }
        Ok(true)
    }

    /// Starts a server: at the end of a filled history, or else at the start of an empty one.
    pub(super) fn start(&self, binary: &Path) -> Result<Server, String> {
        files::remove(&self.folder.join("backups"))?;
        if !self.is_filled()? {
            files::remove(&self.folder.join("data"))?;
            return Server::start(binary, &self.folder, calendar::epoch_ms(0), &[]);
        }
        eprintln!("using the history in {}", self.folder.display());
        let server = Server::start(binary, &self.folder, calendar::epoch_ms(HOURS), &[])?;
        server.await_view()?;
        // An earlier build may have written it.
        let is_done = |ratio: Option<f64>| ratio.is_none_or(|it| it >= 1.0).then_some(());
        wait_for("the backfill", || server.metric(BACKFILL).map(is_done))?;
        Ok(server)
    }

    pub(super) fn mark_filled(&self) -> Outcome {
        files::write(&self.folder.join(MARKER), self.flags())
    }

    /// Call it before anything is deleted or upgraded.
    pub(super) fn mark_changed(&self) -> Outcome {
        let marker = self.folder.join(MARKER);
        if !marker.exists() {
            return Ok(());
        }
        std::fs::remove_file(&marker).map_err(shell::cannot("remove", &marker))
    }

    /// Removes the data, and leaves the log.
    pub(super) fn clear(&self) -> Outcome {
        self.mark_changed()?;
        ["data", "backups"].iter().try_for_each(|it| files::remove(&self.folder.join(it)))
    }

    fn flags(&self) -> String {
        format!("--instances {} --seed {}", self.plan.instances, self.plan.seed)
    }
}
