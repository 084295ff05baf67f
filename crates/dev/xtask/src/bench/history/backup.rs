//! The size of a full backup, and what a second one adds.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::json;

use super::background::under_load;
use super::limits::BACKUP_SHARE_MAX;
use super::report::{Report, megabytes};
use super::server::{Server, wait_for};
use crate::package::files;
use crate::shell::{self, Outcome};

pub(super) fn run(report: &mut Report, server: &Server) -> Outcome {
    let measure = || {
        let (first, time) = take(server)?;
        let (data, size) = (server.disk_bytes("data")?, server.disk_bytes("backups")?);
        let share = size as f64 / data as f64;
        let (percent, of) = (share * 100.0, megabytes(data));
        let result = format!("{} in {time:.1?}: {percent:.0} % of {of}", megabytes(size));
        let must = format!("at most {} % of the data folder", BACKUP_SHARE_MAX * 100.0);
        report.must("a full backup", &result, &must, share <= BACKUP_SHARE_MAX)?;
        let (second, time) = take(server)?;
        let added = server.disk_bytes("backups")?.saturating_sub(size);
        report
            .figure("a second full backup", &format!("adds {} in {time:.1?}", megabytes(added)))?;
        Ok((first, second))
    };
    let ((first, second), _) = under_load(server, measure)?;
    // The second backup has to be whole without the first.
    server.management.delete(&format!("/actuator/backups/{first}"))?;
    let (started, scratch) = (Instant::now(), server.folder.join("scratch"));
    files::empty_folder(&scratch)?;
    let mut verify = Command::new(&server.binary);
    verify.args(["backup", "verify", &second.to_string(), "--backup-dir"]);
    shell::run_quietly(verify.arg(server.folder.join("backups")).env("TMPDIR", &scratch))?;
    let result = format!("{:.1?}", started.elapsed());
    report.figure("a trial restore of the second, without the first", &result)?;
    server.management.delete(&format!("/actuator/backups/{second}"))?;
    files::remove(&scratch)
}

/// Takes a full backup, and returns its id and its duration.
fn take(server: &Server) -> Result<(u64, Duration), String> {
    let started = Instant::now();
    let accepted = server.management.post("/actuator/backups/next", &json!({}))?;
    let id = super::server::number(&accepted, "/backupId")?;
    wait_for("the backup", || {
        let backup = server.management.get(&format!("/actuator/backups/{id}"))?;
        match backup["state"].as_str() {
            Some("COMPLETED") => Ok(Some((id, started.elapsed()))),
            Some("IN_PROGRESS") => Ok(None),
            _ => Err(format!("the backup has failed: {backup}")),
        }
    })
}
