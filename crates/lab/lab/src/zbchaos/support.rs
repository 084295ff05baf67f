//! The commands that cannot work on Kubernetes, and the experiments that use them.

use clap::Parser;
use serde_json::Value;
use skep_terminal::failure::Failure;

use super::Verb;
use super::backup::BackupCommand;
use super::cluster::ClusterCommand;
use super::deploy::DeployCommand;
use super::exporting::ExportingCommand;
use super::lifecycle::{RestartCommand, TerminateCommand};
use super::script::{Line, translate};
use super::verify::VerifyCommand;
use crate::experiments;

/// The error of a command that cannot work on Kubernetes.
pub(super) fn refusal(verb: &Verb) -> Option<Failure> {
    const WORKERS: (&str, &str) =
        ("job workers are local processes", "Run job workers in a Deployment of your own.");
    let (command, (cause, remedy)) = match verb {
        Verb::Stress(_) => (
            "stress",
            ("it would load this machine, not the pod", "Use `skep chaos faults add slow-fsync`."),
        ),
        Verb::Dataloss(_) => (
            "dataloss",
            (
                "it has no access to the volumes",
                "Delete the PersistentVolumeClaim and the pod with kubectl.",
            ),
        ),
        Verb::Verify(VerifyCommand::Fenced(_)) => (
            "verify fenced",
            ("it starts stopped brokers", "Read the logs of the removed brokers' pods."),
        ),
        Verb::Backup(BackupCommand::Setup) => (
            "backup setup",
            ("Helm owns the brokers' settings", "Configure backups in the chart's values."),
        ),
        Verb::Backup(BackupCommand::Restore(_)) => (
            "backup restore",
            ("it has no access to the volumes", "Restore with the chart's restore.backupId."),
        ),
        Verb::Exporting(ExportingCommand::Setup | ExportingCommand::Remove) => (
            "exporting setup|remove",
            ("Helm owns the brokers' settings", "Configure exporters in the chart's values."),
        ),
        Verb::Cluster(ClusterCommand::Scale(scale)) if scale.brokers > 0 => (
            "cluster scale --brokers",
            ("Helm owns the number of pods", "Scale brokers with the chart."),
        ),
        Verb::Deploy(DeployCommand::Worker(_)) => ("deploy worker", WORKERS),
        Verb::Restart(RestartCommand::Worker(_)) => ("restart worker", WORKERS),
        Verb::Terminate(TerminateCommand::Worker(_)) => ("terminate worker", WORKERS),
        Verb::Worker(_) => (
            "worker",
            (
                "it keeps its state in the folder of a local cluster",
                "Use `skep testbench start --namespace`.",
            ),
        ),
        _ => return None,
    };
    let message = format!("`zbchaos {command}` is not available on Kubernetes: {cause}");
    Some(Failure::guided(2, message, &format!("Nothing was changed. {remedy}")))
}

/// Why an experiment cannot run on Kubernetes. A step that cannot be parsed here fails when it runs.
pub(crate) fn kubernetes_obstacle(experiment: &Value) -> Option<String> {
    skep_chaos::activities(experiment).find_map(|(_, step)| {
        let path = step["provider"]["path"].as_str()?;
        let words = experiments::arguments(&step["provider"]);
        let line = match (path.rsplit('/').next(), words.as_slice()) {
            (Some("zbchaos"), [verb, script, rest @ ..]) if verb == "script" => {
                translate(script, rest, 0, false).ok()?
            }
            (Some("zbchaos"), _) => words,
            _ => translate(path, &words, 0, false).ok()?,
        };
        Some(refusal(&Line::try_parse_from(line).ok()?.args.verb)?.text())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn experiments_are_skipped_for_their_commands_and_scripts() {
        let documents = experiments::documents_of("production-s", "8.9.0");
        let obstacle = |name: &str| {
            let path = format!("production-s/{name}");
            kubernetes_obstacle(&documents.iter().find(|(known, _)| *known == path).unwrap().1)
        };
        for name in ["deployment-distribution", "leader-restart", "process-continuation"] {
            assert_eq!(obstacle(name), None, "{name}");
        }
        for (name, command) in [
            ("stress-cpu-on-gateway", "stress"),
            ("broker-dataloss", "dataloss"),
            ("disaster/region-loss", "dataloss"),
            ("disaster/restore", "backup setup"),
            ("scaling/broker-scaling", "cluster scale --brokers"),
            ("worker-restart", "deploy worker"),
            ("exporter-outage", "exporting setup"),
        ] {
            assert!(obstacle(name).unwrap().contains(command), "{name}");
        }
    }
}
