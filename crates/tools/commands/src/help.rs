//! Help output: commands grouped by task, and examples that are never wrapped.
//!
//! clap wraps lines at spaces. Example lines get no-break spaces instead, which are turned back when the help is
//! printed, so that they can be copied from a narrow terminal.

use std::ffi::{OsStr, OsString};
use std::io::{IsTerminal, Write};
use std::process::exit;

use clap::{Arg, Command, CommandFactory, FromArgMatches};
use skep_env::build;
use skep_terminal::systemd::Priority;

use crate::Cli;
use crate::connection::SECURITY_HEADING;

const NO_BREAK_SPACE: char = '\u{a0}';

/// A heading with its subcommands. clap has only one heading for all of them.
type Group = (&'static str, &'static [&'static str]);

/// The top-level commands by task, the daily ones first.
const GROUPS: &[Group] = &[
    ("Run processes", &["lint", "deploy", "create", "worker", "publish", "broadcast"]),
    ("Inspect", &["status", "list", "show", "explain", "evaluate", "can"]),
    ("Repair and change", &["resolve", "update", "set", "fire", "modify", "migrate"]),
    ("Stop and resume", &["suspend", "pause", "resume", "cancel", "delete"]),
    ("Work on jobs and user tasks", &["activate", "complete", "fail", "throw", "assign"]),
    ("Run servers", &["demo", "serve", "gateway", "connectors", "config", "health"]),
    ("Operate a cluster", &["cluster", "exporters", "backup", "restore", "recover"]),
    ("Move to or from Skep", &["convert", "import", "export"]),
    ("Test", &["test", "bench", "compat", "chaos", "zbchaos", "testbench"]),
    ("Set up the shell", &["completion", "man"]),
];

/// The subcommands of `skep cluster`.
const CLUSTER_GROUPS: &[Group] = &[
    ("Any cluster", &["scale", "rebalance", "changes", "certificates"]),
    ("Run a local cluster", &["start", "status", "logs", "add", "remove", "stop"]),
    ("Inject faults into it", &["restart", "kill", "pause", "resume", "wipe", "net"]),
];

/// The options of `skep serve -h`. `--help` has all.
const EVERYDAY_SERVE_OPTIONS: &[&str] = &[
    "config",
    "bind",
    "rest-port",
    "grpc-port",
    "management-port",
    "data-dir",
    "memory",
    "partitions",
    "history",
    "connectors",
    "auth",
    "tls-cert",
    "tls-key",
    "backup-dir",
    "log-level",
    "in-memory",
    "virtual-time",
];

const SERVE_SHORT_HELP: &str = "\
`skep serve --help` lists all options. Each is also an environment variable, such as SKEP_REST_PORT.

Examples:
  skep serve
  skep serve --data-dir /var/lib/skep --partitions 3 --memory 2GB
  skep serve --in-memory --virtual-time";

/// Parses the arguments; prints help or a usage error and exits where clap would.
pub(crate) fn parse() -> Cli {
    let version: &str = format!("{} ({})", build::VERSION, build::commit()).leak();
    let root = Cli::command().version(version);
    let root = without_client_flags(root, std::env::args_os().nth(1).as_deref());
    let root = with_short_serve_help(root, &std::env::args_os().skip(1).collect::<Vec<_>>());
    let parsed = with_whole_lines(with_groups(root)).try_get_matches();
    parsed.and_then(|matches| Cli::from_arg_matches(&matches)).unwrap_or_else(|error| {
        let text = error.render();
        let terminal = if error.use_stderr() {
            std::io::stderr().is_terminal()
        } else {
            std::io::stdout().is_terminal()
        };
        let styled = terminal && console::colors_enabled();
        let text = if styled { text.ansi().to_string() } else { text.to_string() };
        let text = text.replace(NO_BREAK_SPACE, " ");
        // A closed pipe is no error here.
        let _ = if error.use_stderr() {
            std::io::stderr().write_all(Priority::Error.for_stderr(text).as_bytes())
        } else {
            std::io::stdout().write_all(text.as_bytes())
        };
        exit(error.exit_code())
    })
}

/// Hides `--tls` and its siblings from commands that connect to nothing, where they would read as server settings.
fn without_client_flags(root: Command, subcommand: Option<&OsStr>) -> Command {
    let offline = [
        "serve",
        "gateway",
        "demo",
        "config",
        "health",
        "lint",
        "convert",
        "restore",
        "completion",
        "man",
    ];
    if !subcommand.is_some_and(|name| offline.iter().any(|it| name == *it)) {
        return root;
    }
    root.mut_args(|arg| {
        let is_client_flag = arg.get_help_heading() == Some(SECURITY_HEADING)
            || matches!(arg.get_long(), Some("host" | "port"));
        if is_client_flag { arg.hide(true) } else { arg }
    })
}

/// Leaves only the everyday options in `skep serve -h`. With `hide_short_help`, clap would double the length of `--help`.
fn with_short_serve_help(root: Command, arguments: &[OsString]) -> Command {
    if arguments.first().is_none_or(|it| it != "serve") || !arguments.iter().any(|it| it == "-h") {
        return root;
    }
    let everyday = |arg: Arg| {
        let is_everyday = arg.get_long().is_some_and(|it| EVERYDAY_SERVE_OPTIONS.contains(&it));
        arg.hide(!is_everyday).help_heading(None::<&str>)
    };
    let serve = |it: Command| it.mut_args(everyday).after_help(SERVE_SHORT_HELP);
    root.mut_args(everyday).mut_subcommand("serve", serve)
}

/// Each heading with those of its subcommands that this build has.
pub(crate) fn groups(parent: &Command) -> impl Iterator<Item = (&'static str, Vec<&Command>)> {
    let groups = if parent.get_name() == "cluster" { CLUSTER_GROUPS } else { GROUPS };
    let find =
        |names: &[&str]| Vec::from_iter(names.iter().filter_map(|it| parent.find_subcommand(it)));
    groups.iter().map(move |(heading, names)| (*heading, find(names))).filter(|it| !it.1.is_empty())
}

fn with_groups(root: Command) -> Command {
    grouped(root).mut_subcommands(|it| if it.get_name() == "cluster" { grouped(it) } else { it })
}

fn grouped(root: Command) -> Command {
    let (header, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let width = root.get_subcommands().map(|it| it.get_name().len()).max().unwrap_or_default();
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, commands) in groups(&root) {
        template.push_str(&format!("\n{header}{heading}:{header:#}\n"));
        for command in commands {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let name = command.get_name();
            template.push_str(&format!("  {literal}{name:width$}{literal:#}  {about}\n"));
        }
    }
    template.push_str(&format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}"));
    root.help_template(template)
}

fn with_whole_lines(command: Command) -> Command {
    let help = command.get_after_help().map(ToString::to_string);
    let command = match help {
        Some(help) => command.after_help(whole_lines(&help)),
        None => command,
    };
    command.mut_subcommands(with_whole_lines)
}

fn whole_lines(help: &str) -> String {
    let whole = |line: &str| match line.trim_start() {
        command if command.starts_with("skep ") => {
            let indent = line.len() - command.len();
            format!("{}{}", " ".repeat(indent), command.replace(' ', &NO_BREAK_SPACE.to_string()))
        }
        _ => line.to_owned(),
    };
    // Prose is joined into paragraphs, which clap wraps to the width of the terminal.
    let is_prose =
        |line: &str| !line.is_empty() && !line.starts_with(' ') && !line.starts_with("Example");
    let lines: Vec<String> = help.lines().map(whole).collect();
    let paragraphs = lines.chunk_by(|a, b| is_prose(a) && is_prose(b));
    paragraphs.map(|lines| lines.join(" ")).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_not_broken_across_lines() {
        let command = with_whole_lines(Cli::command()).term_width(40);
        let help = command.try_get_matches_from(["skep", "deploy", "--help"]).unwrap_err();
        let text = help.render().to_string().replace(NO_BREAK_SPACE, " ");
        assert!(text.contains("  skep deploy resource order.bpmn --insecure\n"), "{text}");
    }

    #[test]
    fn the_short_help_of_serve_fits_a_screen() {
        let root = with_short_serve_help(Cli::command(), &["serve".into(), "-h".into()]);
        let help = root.try_get_matches_from(["skep", "serve", "-h"]).unwrap_err().to_string();
        assert!(help.lines().count() <= 50, "{help}");
        for option in EVERYDAY_SERVE_OPTIONS {
            assert!(help.contains(&format!("  --{option} ")), "{option} is missing:\n{help}");
        }
    }

    #[test]
    fn the_help_lists_every_command_once() {
        let root = with_groups(Cli::command());
        for parent in [root.find_subcommand("cluster").unwrap().clone(), root] {
            let help = parent.clone().render_help().to_string();
            for command in parent.get_subcommands() {
                let name = command.get_name();
                let lines = help.lines().filter(|line| line.starts_with(&format!("  {name} ")));
                assert_eq!(
                    lines.count(),
                    usize::from(!command.is_hide_set()),
                    "add {name} to one of GROUPS"
                );
            }
        }
    }
}
