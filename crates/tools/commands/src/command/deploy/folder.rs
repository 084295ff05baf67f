//! `skep deploy FOLDER...`: deploys the valid files, and reports the outcome of each.

use skep_client::{Client, ErrorKind};

use super::parts::{Parts, Piece, parts};
use super::refused::Refused;
use super::report::Report;
use super::{DeployArgs, resources_of};
use crate::context::Context;
use crate::failure::Failure;
use crate::limits::DEPLOYMENT_BYTES_MAX;
use crate::models::{self, ModelFile};

pub(super) async fn deploy(args: &DeployArgs, cx: &Context) -> Result<(), Failure> {
    let mut files = models::read(&args.files)?;
    let mut refused = Refused::by_trial(&files);
    let mut report = Report::default();
    let parts = divided(&files, &mut refused);
    let mut outcome = Ok(());
    if !parts.is_empty() {
        let client = cx.connect().await?;
        for part in parts {
            outcome = deploy_part(args, &client, &files, part, &mut refused, &mut report).await;
            if outcome.is_err() {
                break;
            }
        }
        models::connectors::warn_unserved(&client, &mut files, &report.resources()).await;
    }
    report.print(&files, &refused, cx.format)?;
    outcome?;
    // The exit code of a rejected deployment.
    if refused.0.is_empty() { Ok(()) } else { Err(Failure::Said(3)) }
}

/// Splits the valid files into deployments.
fn divided(files: &[ModelFile], refused: &mut Refused) -> Vec<Vec<usize>> {
    let valid = files.iter().enumerate().filter(|(at, _)| !refused.has(*at));
    let pieces: Vec<Piece> = valid
        .map(|(file, it)| Piece {
            file,
            bytes: it.resource.content.len(),
            needs: it.trial.needs.clone(),
        })
        .collect();
    let Parts { parts, too_large } = parts(&pieces);
    for (together, bytes) in too_large {
        let files = together.len();
        for file in together {
            refused.add(
                file,
                format!(
                    "{files} file(s) that must be deployed together total {bytes} bytes; the limit of a \
                     deployment is {DEPLOYMENT_BYTES_MAX}"
                ),
            );
        }
    }
    parts
}

/// Deploys files. After a rejection, retries without the files that the server has named.
async fn deploy_part(
    args: &DeployArgs,
    client: &Client,
    files: &[ModelFile],
    mut part: Vec<usize>,
    refused: &mut Refused,
    report: &mut Report,
) -> Result<(), Failure> {
    while !part.is_empty() {
        let sent: Vec<&ModelFile> = part.iter().filter_map(|at| files.get(*at)).collect();
        match args.send(client, &sent).await {
            Ok(response) => {
                report.add(&response, resources_of(&response), &part, files);
                return Ok(());
            }
            Err(error)
                if error.kind() == ErrorKind::Invalid
                    && refused.by_server(error.message(), files, &part) =>
            {
                part.retain(|at| !refused.has(*at));
            }
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
