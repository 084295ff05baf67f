//! `skep import --from camunda8`: instances with their definitions, or identity data.

use std::fs::File;
use std::io::Write;

use clap::Args;
use serde_json::json;
use skep_import::{
    Camunda8Source, Counts, IdentityMode, IdentityOutcome, Remote, Selection, Status,
};

use super::display::{counts_text, warn};
use super::from::Engine;
use super::{ImportArgs, cluster};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, print_line, printable};

#[derive(Debug, Args)]
#[command(next_help_heading = "Importing identity data")]
pub(super) struct IdentityArgs {
    /// Import users, groups, roles, tenants, mapping rules, authorizations, cluster variables and global listeners, and
    /// no instances; from Camunda 7, users, groups and tenants
    #[arg(long, requires = "from", conflicts_with_all = ["process", "from_tenant", "ignore_suspension"])]
    pub(super) identity: bool,

    /// Let this entity of the cluster, such as role:admin, give and get access although it differs from the source's;
    /// repeatable
    #[arg(long, value_name = "TYPE:ID", requires = "identity", value_parser = entity)]
    merge: Vec<String>,
}

fn entity(text: &str) -> Result<String, String> {
    let types = ["user", "client", "group", "role", "tenant", "mapping-rule"];
    match text.split_once(':') {
        Some((kind, id)) if types.contains(&kind) && !id.is_empty() => Ok(text.to_owned()),
        _ => Err(format!("write TYPE:ID, where TYPE is one of {}", types.join(", "))),
    }
}

/// Counts an outcome, and returns how a change or a failure is introduced.
fn count(counts: &mut Counts, status: Status) -> Option<&'static str> {
    let (counter, verb) = match status {
        Status::Imported => (&mut counts.imported, Some("imported")),
        Status::Valid => (&mut counts.valid, Some("would import")),
        Status::Rejected => (&mut counts.rejected, Some("rejected")),
        Status::Different => (&mut counts.different, Some("differs")),
        Status::Equal => (&mut counts.equal, None),
        Status::Duplicate | Status::Exported => (&mut counts.duplicate, None),
    };
    *counter += 1;
    verb
}

impl ImportArgs {
    pub(super) fn read_camunda8(
        &self,
        url: &str,
        name: String,
        selection: Selection,
        cx: &Context,
    ) -> Result<(), Failure> {
        let url = url.trim().trim_end_matches('/');
        let remote = self.remote.remote(url.strip_suffix("/v2").unwrap_or(url), &cx.connection)?;
        if self.identity.identity {
            return self.read_identity(remote, cx);
        }
        let mut source = Camunda8Source::open(remote, name, &selection, self.ignore_suspension)?;
        warn(source.warnings());
        self.read(&mut source, cx)
    }

    /// Every change is printed, so that a dry run shows who gets which access.
    pub(super) fn read_identity(&self, remote: Remote, cx: &Context) -> Result<(), Failure> {
        let mode = match (self.verify, self.dry_run) {
            (true, _) => IdentityMode::Verify,
            (false, true) => IdentityMode::DryRun,
            (false, false) => IdentityMode::Import,
        };
        let mut report = match &self.report {
            Some(path) => {
                Some((File::create(path).map_err(|it| Failure::file("write", path, it))?, path))
            }
            None => None,
        };
        let (mut counts, mut changes) = (Counts::default(), Vec::new());
        let mut observe = |outcome: &IdentityOutcome| -> Result<(), Failure> {
            if let Some((file, path)) = &mut report {
                writeln!(file, "{}", json!(outcome))
                    .map_err(|it| Failure::file("write", path, it))?;
            }
            let Some(verb) = count(&mut counts, outcome.status) else { return Ok(()) };
            if cx.format == Format::Json {
                changes.push(outcome.clone());
                return Ok(());
            }
            let note = outcome.note.as_ref().map(|it| format!(": {it}")).unwrap_or_default();
            print_line(&printable(&format!("{verb:<12} {}{note}", outcome.subject)))
        };
        let (cluster, merged) =
            (cluster(&self.rest, &cx.connection)?, self.identity.merge.as_slice());
        let import = match self.remote.from {
            Some(Engine::Camunda7) => skep_import::import_camunda7_identity,
            _ => skep_import::import_identity,
        };
        let warnings = import(&cluster, remote, (mode, merged), &mut observe)?;
        warn(&warnings);
        let json = json!({"identity": counts, "items": changes, "warnings": warnings});
        cx.format.done(&counts_text("identity data", &counts), &json)?;
        match (counts.failed(), mode) {
            (0, _) => Ok(()),
            (failed, IdentityMode::Verify) => {
                Err(Failure::guided(8, format!("{failed} items differ"), "Each is listed above."))
            }
            (failed, _) => Err(Failure::guided(
                3,
                format!("{failed} items were rejected"),
                "They give no access here. Correct the causes above, and run the command again.",
            )),
        }
    }
}
