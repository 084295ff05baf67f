//! `skep chaos init`.

use std::io::{self, BufRead, IsTerminal, Write};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use serde_json::{Value, json};
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use skep_terminal::print::note;

use crate::files;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct InitArgs {
    /// Output file
    #[arg(long, value_name = "FILE", default_value = "./experiment.json")]
    experiment_path: PathBuf,

    /// Title of the experiment
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,

    /// Fault to inject
    #[arg(long, value_name = "WHAT", value_enum)]
    trouble: Option<Fault>,

    /// Target partition
    #[arg(long, value_name = "NUMBER")]
    partition: Option<u32>,

    /// Use the defaults instead of prompting
    #[arg(long)]
    yes: bool,

    /// Overwrite an existing file
    #[arg(long)]
    force: bool,
}

const AFTER_HELP: &str = "\
On a terminal, the command prompts for missing values. The experiment checks that the cluster is
ready, injects a fault, checks that the partition still accepts new instances, and rolls back.

Examples:
  skep chaos init
  skep chaos init --yes --trouble terminate-leader --partition 2 --title 'Lose a leader'";

/// What a first experiment can break.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Fault {
    /// Kill the leader of the partition
    TerminateLeader,
    /// Restart the leader of the partition gracefully
    RestartLeader,
    /// Disconnect the leader of the partition from a follower
    Disconnect,
}

impl InitArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let path = self.experiment_path.clone();
        if path.exists() && !self.force {
            return Err(Failure::guided(
                5,
                format!("{} already exists", path.display()),
                "Choose another file with --experiment-path, or overwrite it with --force.",
            ));
        }
        let experiment = self.experiment()?;
        files::write(&path, format!("{experiment:#}\n"))?;
        let shown = path.display().to_string();
        format.done(
            &format!(
                "Wrote the experiment to {shown}. Next:\n  skep chaos validate --explain {shown}\n  \
                 skep chaos run {shown}"
            ),
            &json!({"experiment": shown}),
        )
    }

    fn experiment(self) -> Result<Value, Failure> {
        let is_interactive = !self.yes && io::stdin().is_terminal() && io::stderr().is_terminal();
        let partition =
            given_or_prompt(self.partition, is_interactive, "Target partition", "1", |text| {
                text.parse().map_err(|_| "expected a number".to_owned())
            })?;
        let question = "Fault to inject (terminate-leader, restart-leader, disconnect)";
        let trouble =
            given_or_prompt(self.trouble, is_interactive, question, "terminate-leader", |text| {
                Fault::from_str(text, true)
            })?;
        let default = default_title(trouble, partition);
        let title =
            given_or_prompt(self.title, is_interactive, "Title", &default, |it| Ok(it.to_owned()))?;
        Ok(starter(&title, trouble, partition))
    }
}

/// Unless the option is given, prompts until the input is valid; without a terminal, returns the default.
fn given_or_prompt<T>(
    option: Option<T>,
    is_interactive: bool,
    question: &str,
    default: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<T, Failure> {
    if let Some(value) = option {
        return Ok(value);
    }
    loop {
        let mut answer = String::new();
        if is_interactive {
            eprint!("{question} [{default}]: ");
            let _ = io::stderr().flush();
            io::stdin()
                .lock()
                .read_line(&mut answer)
                .map_err(|error| Failure::Usage(format!("cannot read the input: {error}")))?;
        }
        let given = if answer.trim().is_empty() { default } else { answer.trim() };
        match parse(given) {
            Ok(value) => return Ok(value),
            Err(message) if is_interactive => note!("{message}"),
            Err(message) => return Err(Failure::Usage(message)),
        }
    }
}

fn default_title(fault: Fault, partition: u32) -> String {
    let what = match fault {
        Fault::TerminateLeader => "loses its leader",
        Fault::RestartLeader => "has its leader restarted",
        Fault::Disconnect => "has its leader disconnected from a follower",
    };
    format!("Partition {partition} {what}")
}

fn zbchaos(kind: &str, name: &str, command: &str) -> Value {
    let arguments: Vec<&str> = command.split(' ').collect();
    json!({
        "type": kind,
        "name": name,
        "provider": {"type": "process", "path": "zbchaos", "arguments": arguments, "timeout": 900},
    })
}

fn with_tolerance(mut activity: Value) -> Value {
    activity["tolerance"] = json!(0);
    activity
}

fn starter(title: &str, fault: Fault, partition: u32) -> Value {
    let leader = format!("broker --role LEADER --partitionId {partition}");
    let (name, arguments) = match fault {
        Fault::TerminateLeader => ("Terminate the leader", format!("terminate {leader}")),
        Fault::RestartLeader => ("Restart the leader", format!("restart {leader}")),
        Fault::Disconnect => (
            "Disconnect the leader",
            format!(
                "disconnect brokers --broker1PartitionId {partition} --broker1Role LEADER \
                 --broker2PartitionId {partition} --broker2Role FOLLOWER"
            ),
        ),
    };
    let instances = format!("verify instance-creation --partitionId {partition}");
    let mut experiment = json!({
        "version": "0.1.0",
        "title": title,
        "description": "The cluster accepts new instances despite the failure of one node.",
        "tags": ["starter"],
        "steady-state-hypothesis": {
            "title": "The cluster is alive",
            "probes": [with_tolerance(zbchaos("probe", "All nodes are ready", "verify readiness"))],
        },
        "method": [
            zbchaos("action", "Deploy a process", "deploy process"),
            zbchaos("action", name, &arguments),
            with_tolerance(zbchaos("probe", "The partition accepts new instances", &instances)),
        ],
        "rollbacks": [],
    });
    if fault == Fault::Disconnect {
        experiment["rollbacks"] =
            json!([zbchaos("action", "Reconnect the brokers", "connect brokers")]);
        experiment["runtime"] = json!({"rollbacks": {"strategy": "always"}});
    }
    experiment
}

#[cfg(test)]
mod tests {
    use skep_chaos::{Language, RunOptions};

    use super::*;
    use crate::command::chaos::programs::BuiltIn;

    #[test]
    fn every_first_experiment_is_valid() {
        for fault in [Fault::TerminateLeader, Fault::RestartLeader, Fault::Disconnect] {
            let text = starter(&default_title(fault, 2), fault, 2).to_string();
            let document = skep_chaos::read("x.json", &text, Language::Json).expect("JSON");
            let programs = BuiltIn::new("/bin/skep".into(), None);
            let outcome = skep_chaos::validate(
                &document,
                &RunOptions::default(),
                &programs,
                &skep_chaos::Quiet,
            );
            assert!(outcome.is_ok(), "{fault:?}: {outcome:?}");
        }
    }

    #[test]
    fn without_a_terminal_nothing_is_asked() {
        let folder = tempfile::tempdir().expect("a folder");
        let args = |force| InitArgs {
            experiment_path: folder.path().join("x.json"),
            title: None,
            trouble: None,
            partition: Some(3),
            yes: true,
            force,
        };
        args(false).run(Format::Json).expect("written");
        assert_eq!(args(false).run(Format::Json).expect_err("there already").exit_code(), 5);
        args(true).run(Format::Json).expect("replaced");
        let text = std::fs::read_to_string(folder.path().join("x.json")).expect("written");
        let experiment: Value = serde_json::from_str(&text).expect("JSON");
        assert_eq!(experiment["title"], "Partition 3 loses its leader");
    }
}
