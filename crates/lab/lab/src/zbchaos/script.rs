//! Translates the legacy shell scripts that preceded zbchaos into zbchaos commands.

use std::ffi::OsString;

use clap::{Args, Parser};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

use super::ZbchaosArgs;
use super::context::Context;

/// Each script, without its extension, and the command that replaces it.
///
/// `$1:x` is the script's first argument, or `x` without one. `$leaders` selects the leaders of two partitions.
pub(crate) const SCRIPTS: [(&str, &str); 26] = [
    ("verify-readiness", "verify readiness"),
    ("verify-steady-state", "verify steady-state --partitionId $1:1"),
    (
        "start-instance-on-partition-with-version",
        "verify instance-creation --bpmnProcessId multiVersion --partitionId $1:1 --version $2:latest-deployed",
    ),
    ("terminate-partition", "terminate broker --role $1:LEADER --partitionId $2:1"),
    ("shutdown-gracefully-partition", "restart broker --role $1:LEADER --partitionId $2:1"),
    ("disconnect-leaders", "disconnect brokers $leaders"),
    ("disconnect-leaders-one-way", "disconnect brokers --one-direction $leaders"),
    ("connect-leaders", "connect brokers"),
    ("disconnect-standalone-gateway", "disconnect gateway --all"),
    ("connect-standalone-gateway", "connect gateway"),
    // No command: it only prints how network partitions are injected.
    ("apply_net_admin", ""),
    ("stress-cpu", "stress $1:broker --cpu"),
    ("deploy-different-versions", "deploy multi-version"),
    ("publish-message", "publish --partitionId 1"),
    (
        "await-message-correlation",
        r#"verify instance-creation --awaitResult --bpmnProcessId oneReceiveMsgEvent --variables {"key":"0"}"#,
    ),
    ("await-processes-with-result", "verify instance-creation --awaitResult"),
    ("capture-and-compare-status", "capture"),
    ("start-many-instances", "verify instance-count --instanceCount $1:100 --timeoutInSec 300"),
    ("complete-instance", "verify job-completion --jobType $1:benchmark-task"),
    ("terminate-workers", "terminate worker --all"),
    ("deploy-model", "deploy process"),
    ("deploy-specific-model", "deploy process --processModelPath $1:"),
    ("restart-leader", "restart broker --partitionId $1:1"),
    ("terminate-leader", "terminate broker --partitionId $1:1"),
    ("start-instance-on-partition", "verify instance-creation --partitionId $1:1"),
    ("verify-instance-count", "verify instance-count --instanceCount $1:1"),
];

#[derive(Debug, Args)]
#[command(
    after_help = "Arguments after the script's own are passed to the equivalent zbchaos command.

Examples:
  skep zbchaos script verify-readiness.sh
  skep zbchaos script start-instance-on-partition-with-version.sh 3 latest-deployed --awaitResult"
)]
pub(super) struct ScriptArgs {
    /// Script name; a leading folder and the `.sh` extension are ignored
    #[arg(value_name = "NAME")]
    name: String,

    /// Arguments of the script
    #[arg(value_name = "ARGUMENT", trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// The script's name, if the path names a known script.
fn known(path: &str) -> Option<(&'static str, &'static str)> {
    let file = path.rsplit('/').next().unwrap_or(path);
    let stem = file.strip_suffix(".sh").unwrap_or(file);
    SCRIPTS.into_iter().find(|(name, _)| *name == stem)
}

/// A command line of its own.
#[derive(Debug, Parser)]
#[command(name = "zbchaos", no_binary_name = true)]
pub(super) struct Line {
    #[command(flatten)]
    pub(super) args: ZbchaosArgs,
    #[command(flatten)]
    connection: ConnectionArgs,
}

impl ScriptArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let partitions = if self.name.contains("disconnect-leaders") {
            context.topology().await?.partitions
        } else {
            0
        };
        if let Some(("apply_net_admin", _)) = known(&self.name) {
            return super::network::check(context);
        }
        let captured = context.store()?.read().captured.is_some();
        let line = translate(&self.name, &self.arguments, partitions, captured)?;
        let words = context.own_globals().into_iter().chain(line.into_iter().map(OsString::from));
        let line = Line::try_parse_from(words)
            .map_err(|error| Failure::Usage(error.to_string().trim().to_owned()))?;
        let connection = context.connection.with_flags_of(&line.connection);
        Box::pin(line.args.run(&connection)).await
    }
}

/// The command line that replaces a script. Arguments after the script's own are appended.
pub(super) fn translate(
    name: &str,
    arguments: &[String],
    partitions: u32,
    captured: bool,
) -> Result<Vec<String>, Failure> {
    let (script, mut template) = known(name).ok_or_else(|| {
        let names = SCRIPTS.map(|(name, _)| name).join(", ");
        Failure::Usage(format!("unknown script {name}; there are {names}"))
    })?;
    // How many arguments are the script's own.
    let mut own = 0;
    match script {
        "capture-and-compare-status" if captured => template = "verify unchanged",
        // Its arguments were a role and a partition, which it never used.
        "deploy-different-versions" => {
            own = arguments.iter().take_while(|word| !word.starts_with('-')).count()
        }
        "stress-cpu" if arguments.first().is_none_or(|it| it != "gateway") => {
            (template, own) = ("stress broker --cpu", 1)
        }
        _ => {}
    }
    // Partitions 1 and 3, or 1 and 2 if there is no third.
    let other = partitions.clamp(2, 3);
    let leaders = format!("--broker1PartitionId 1 --broker2PartitionId {other} --separate");
    let mut words = Vec::new();
    for word in template.replace("$leaders", &leaders).split(' ') {
        let (index, default) = match word.split_once(':') {
            Some(("$1", default)) => (0, default),
            Some(("$2", default)) => (1, default),
            _ => {
                words.push(word.to_owned());
                continue;
            }
        };
        own = index + 1;
        let given = arguments.get(index).filter(|word| !word.is_empty());
        words.push(given.map_or(default, String::as_str).to_owned());
    }
    words.extend(arguments.iter().skip(own).cloned());
    Ok(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(name: &str, arguments: &[&str]) -> Vec<String> {
        let arguments: Vec<String> = arguments.iter().map(|word| (*word).to_owned()).collect();
        vec![translate(name, &arguments, 3, false).unwrap().join(" ")]
    }

    #[test]
    fn scripts_are_known_with_and_without_folder_and_ending() {
        for path in ["scripts/verify-readiness.sh", "verify-readiness.sh", "verify-readiness"] {
            assert_eq!(known(path).map(|(name, _)| name), Some("verify-readiness"));
        }
        assert!(translate("rm.sh", &[], 3, false).is_err());
    }

    #[test]
    fn arguments_have_their_places_and_the_rest_goes_on() {
        assert_eq!(
            lines("start-instance-on-partition-with-version.sh", &["3", "10", "--awaitResult"]),
            [
                "verify instance-creation --bpmnProcessId multiVersion --partitionId 3 --version 10 --awaitResult"
            ]
        );
        assert_eq!(
            lines("deploy-different-versions.sh", &["Follower", "3", "--models", "task"]),
            ["deploy multi-version --models task"]
        );
        assert_eq!(
            lines("terminate-partition.sh", &["Leader", "2"]),
            ["terminate broker --role Leader --partitionId 2"]
        );
    }

    #[test]
    fn every_script_is_a_line_that_parses() {
        for (name, _) in SCRIPTS.into_iter().filter(|(name, _)| *name != "apply_net_admin") {
            let line = translate(name, &[], 3, true).unwrap();
            if let Err(error) = Line::try_parse_from(&line) {
                panic!("{name}: {line:?}: {error}");
            }
        }
    }

    #[test]
    fn leaders_are_those_that_there_are() {
        let line = translate("disconnect-leaders.sh", &[], 2, false).unwrap().join(" ");
        assert!(line.contains("--broker2PartitionId 2"), "{line}");
        let line = translate("disconnect-leaders.sh", &[], 12, false).unwrap().join(" ");
        assert!(line.contains("--broker2PartitionId 3"), "{line}");
    }
}
