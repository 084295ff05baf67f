//! A server with a virtual clock, and what the benchmark reads about it.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use skep_system_tests::http::Http;
use skep_system_tests::poll;
use skep_system_tests::server::Ports;

use super::limits::{BACKGROUND_TIMEOUT, POLL_PAUSE, REQUEST_TIMEOUT};
use crate::bench::system::Instance;
use crate::package::files;
use crate::shell::{self, Outcome};

/// The gauge of the view's backfill, from 0 to 1.
pub(super) const BACKFILL: &str = "skep_view_backfill_ratio";

/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;

/// A server with one partition. Without `--history`, nothing expires by a virtual clock.
pub(super) struct Server {
    pub(super) process: Instance,
    pub(super) binary: PathBuf,
    /// Has `data`, `backups` and `server.log`.
    pub(super) folder: PathBuf,
    pub(super) ports: Ports,
    pub(super) rest: Http,
    pub(super) management: Http,
}

impl Server {
    /// Starts it on the data in `folder`, and sets its clock.
    pub(super) fn start(
        binary: &Path,
        folder: &Path,
        now_ms: u64,
        flags: &[&str],
    ) -> Result<Self, String> {
        let (ports, backups) = (Ports::reserve()?, folder.join("backups"));
        files::create_folder(&backups)?;
        let backups = backups.to_string_lossy();
        let flags = [&["--virtual-time", "--backup-dir", &backups], flags].concat();
        let (data, log) = (folder.join("data"), folder.join("server.log"));
        let server = Self {
            process: Instance::launch(Command::new(binary), &data, &log, ports, &flags)?,
            binary: binary.to_owned(),
            folder: folder.to_owned(),
            ports,
            rest: Http::to(ports.rest, REQUEST_TIMEOUT),
            management: Http::to(ports.management, REQUEST_TIMEOUT),
        };
        server.set_clock(now_ms)?;
        Ok(server)
    }

    /// Starts it again, at the same time of its clock.
    pub(super) fn restart(&mut self, flags: &[&str]) -> Outcome {
        let now_ms = self.now_ms()?;
        self.process.stop()?;
        *self = Self::start(&self.binary, &self.folder, now_ms, flags)?;
        Ok(())
    }

    pub(super) fn now_ms(&self) -> Result<u64, String> {
        number(&self.management.get("/actuator/clock")?, "/epochMilli")
    }

    /// Moves the clock to this time or just after it. It keeps running, so that dates differ as real ones do.
    pub(super) fn set_clock(&self, now_ms: u64) -> Outcome {
        let offset = now_ms.cast_signed() - self.now_ms()?.cast_signed();
        // Only the management API goes back. Forward, it would wait for jobs that stay open for days.
        let (api, path, body) = if offset < 0 {
            (&self.management, "/actuator/clock/add", json!({"offsetMilli": offset}))
        } else {
            let offset = format!("PT{}.{:03}S", offset / 1000, offset % 1000);
            (&self.rest, "/v2/clock/add", json!({"offset": offset}))
        };
        api.succeed("POST", path, &body.to_string()).map(drop)
    }

    /// Returns when the view has applied the whole log.
    pub(super) fn await_view(&self) -> Outcome {
        wait_for("the view to catch up", || {
            let report = self.management.get("/actuator/view")?;
            let is_searchable = report["view"][0]["state"] == "searchable";
            Ok((is_searchable && number(&report, "/view/0/lagRecords")? == 0).then_some(()))
        })
    }

    /// The first series of a metric.
    pub(super) fn metric(&self, name: &str) -> Result<Option<f64>, String> {
        let text = self.management.succeed("GET", "/metrics", "")?;
        let is_series =
            |line: &&str| line.strip_prefix(name).is_some_and(|it| it.starts_with([' ', '{']));
        let Some(line) = text.lines().find(is_series) else { return Ok(None) };
        let value = line.rsplit(' ').next().and_then(|it| it.parse().ok());
        value.map(Some).ok_or_else(|| format!("no number in `{line}`"))
    }

    /// A counter of `/proc/PID/io`.
    pub(super) fn io_bytes(&self, name: &str) -> Result<u64, String> {
        let path = self.process.in_proc("io")?;
        let text = files::read(Path::new(&path))?;
        let value = text.lines().find_map(|it| it.strip_prefix(name)?.strip_prefix(": "));
        value.and_then(|it| it.parse().ok()).ok_or_else(|| format!("{path} has no {name}"))
    }

    /// The disk space of a path in its folder.
    pub(super) fn disk_bytes(&self, path: &str) -> Result<u64, String> {
        let path = self.folder.join(path);
        path.metadata().and_then(|_| allocated(&path)).map_err(shell::cannot("measure", &path))
    }

    /// The first row of a search, or null.
    pub(super) fn first(&self, entity: &str, filter: Value) -> Result<Value, String> {
        let body = json!({"filter": filter, "page": {"limit": 1}});
        let found = self.rest.post(&format!("/v2/{entity}/search"), &body)?;
        let items = found["items"].as_array().ok_or_else(|| format!("no items in {found}"))?;
        Ok(items.first().cloned().unwrap_or_default())
    }

    /// A key of the first row of a search.
    pub(super) fn key(&self, entity: &str, filter: Value, field: &str) -> Result<String, String> {
        let key = self.first(entity, filter.clone())?[field].as_str().map(str::to_owned);
        key.ok_or_else(|| format!("the search of {entity} by {filter} finds no {field}"))
    }
}

/// Allocated bytes, which hard links share. A running server removes files, which then count as empty.
fn allocated(path: &Path) -> std::io::Result<u64> {
    let measure = || {
        let metadata = path.symlink_metadata()?;
        if !metadata.is_dir() {
            return Ok(metadata.blocks() * BLOCK_BYTES / metadata.nlink().max(1));
        }
        std::fs::read_dir(path)?.map(|entry| allocated(&entry?.path())).sum()
    };
    match measure() {
        Err::<_, std::io::Error>(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(0),
        bytes => bytes,
    }
}

/// The number at a JSON pointer.
pub(super) fn number(value: &Value, pointer: &str) -> Result<u64, String> {
    let number = value.pointer(pointer).and_then(Value::as_u64);
    number.ok_or_else(|| format!("no number at {pointer} in {value}"))
}

/// Polls background work until it has a result.
pub(super) fn wait_for<T>(
    what: &str,
    look: impl FnMut() -> Result<Option<T>, String>,
) -> Result<T, String> {
    poll::until(BACKGROUND_TIMEOUT, POLL_PAUSE, look)?
        .ok_or_else(|| format!("waited {BACKGROUND_TIMEOUT:?} for {what}"))
}
