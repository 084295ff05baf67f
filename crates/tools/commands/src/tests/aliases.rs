//! The spellings of earlier releases are hidden, and parse to the same commands as the current ones.

use clap::{CommandFactory, Parser};

use crate::Cli;
use crate::command::tree::Command;

/// The command that a line runs, with all its arguments.
fn resolved(line: &str) -> String {
    let cli = Cli::try_parse_from(format!("skep {line}").split(' '));
    let Cli { connection, output, command } = cli.unwrap_or_else(|error| panic!("{line}: {error}"));
    let command = match command {
        Command::JobLimits(alias) => format!("{:?}", alias.command()),
        Command::Exporters(args) => format!("{:?}", args.command()),
        command => format!("{command:?}"),
    };
    format!("{command} {connection:?} {output:?}")
}

#[test]
fn each_alias_runs_its_command() {
    for (alias, command, arguments) in [
        ("job-limits list", "list job-limits", "--rest-address a:1"),
        ("job-limits show", "explain job-limit", "pay --rest-address a:1"),
        ("job-limits set", "set job-limit", "pay --max-active 1 --rate 9/h --per-header x"),
        ("job-limits pause", "pause jobs", "pay"),
        ("job-limits resume", "resume jobs", "pay"),
        ("job-limits delete", "delete job-limit", "pay"),
        ("exporters", "exporters list", "--watch --management a:1"),
    ] {
        let line = |name| format!("{name} {arguments} --address b:2 --output json");
        assert_eq!(resolved(&line(alias)), resolved(&line(command)));
    }
}

#[test]
fn the_aliases_are_hidden() {
    let root = Cli::command();
    assert!(root.find_subcommand("job-limits").unwrap().is_hide_set());
    assert!(root.find_subcommand("exporters").unwrap().get_arguments().all(|it| it.is_hide_set()));
}
