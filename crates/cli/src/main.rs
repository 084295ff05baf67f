//! The skep binary: arguments and output. The server is `skep-server`, the load generator
//! `skep-bench`, and local clusters and chaos experiments are `skep-lab` (feature `lab`, Linux only).
//!
//! `main` only parses, runs one command and turns its outcome into an exit code.
// This surface talks to a person at a terminal: it may look at the clock and the environment,
// which the rest of Skep takes as inputs.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

mod command;
mod compat;
mod help;
mod hints;
mod limits;
mod models;
mod output;
mod rest;
mod search;

use std::process::ExitCode;

use clap::Parser;
use skep_terminal::{connection, duration, failure, signals, variables};

use command::Command;
use connection::ConnectionArgs;
use output::Format;

/// The engine makes many small, short-lived allocations: this allocator takes a fifth off an instance
/// (docs/benchmarks.md). Without huge pages, which would hold tens of idle megabytes.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// What the user typed: the options of every command, and one command.
#[derive(Debug, Parser)]
#[command(
    name = "skep",
    version,
    about = "Skep, a process engine for BPMN, and a client for every Zeebe-compatible cluster",
    after_help = AFTER_HELP,
    max_term_width = 100
)]
struct Cli {
    #[command(flatten)]
    connection: ConnectionArgs,

    /// How results are printed; json is stable for programs
    #[arg(long, global = true, value_enum, default_value_t = Format::Table)]
    output: Format,

    #[command(subcommand)]
    command: Command,
}

const AFTER_HELP: &str = "\
Exit codes: 0 done; 1 internal fault, or findings of lint; 2 wrong usage or unreadable input; 3 refused as invalid;
4 not found; 5 conflict with the current state; 6 no capacity, nothing was accepted; 7 unavailable,
or the outcome is not known; 8 compared, and different. Errors go to stderr and say what to do next.

Examples:
  skep status
  skep deploy order.bpmn && skep create instance order --variables '{\"items\": 3}'
  skep --output json create instance order | jq -r .processInstanceKey";

fn main() -> ExitCode {
    let cli = help::parse();
    match cli.command.run(&cli.connection, cli.output) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => cli.output.failed(&failure),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_arguments_are_consistent() {
        Cli::command().debug_assert();
    }

    fn every_leaf(
        command: &clap::Command,
        path: &str,
        visit: &mut impl FnMut(&str, &clap::Command),
    ) {
        let path = format!("{path} {}", command.get_name());
        if command.get_subcommands().next().is_none() {
            visit(path.trim(), command);
        }
        for inner in command.get_subcommands() {
            every_leaf(inner, &path, visit);
        }
    }

    #[test]
    fn every_command_shows_an_example() {
        every_leaf(&Cli::command(), "", &mut |path, command| {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            assert!(
                help.contains(&format!("{path} "))
                    || help.contains(&format!("{path}\n"))
                    || help.ends_with(path),
                "{path} has no example that begins with its own name: {help:?}"
            );
        });
    }

    #[test]
    fn every_example_parses() {
        every_leaf(&Cli::command(), "", &mut |path, command| {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            for line in help.lines().filter(|line| line.trim_start().starts_with("skep ")) {
                let words = shell_words(line.trim());
                if let Err(error) = Cli::try_parse_from(&words) {
                    panic!("the example of {path} does not parse: {line}\n{error}");
                }
            }
        });
    }

    /// A command that the documentation or a message of the program names.
    struct Recommended {
        place: String,
        command: String,
        /// A line of a code block, to be typed as it stands. Otherwise a part of a sentence, which may leave out values.
        is_whole: bool,
    }

    /// The commands in the documentation and, between backquotes, in the texts of all crates.
    fn recommended() -> Vec<Recommended> {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let mut files: Vec<_> =
            ["README.md", "CONTRIBUTING.md", "COMPAT.md"].map(|it| root.join(it)).into();
        let mut folders = vec![root.join("crates"), root.join("docs"), root.join("experiments")];
        while let Some(folder) = folders.pop() {
            for entry in std::fs::read_dir(folder).expect("a folder").flatten() {
                let path = entry.path();
                if path.is_dir() {
                    folders.push(path);
                } else if path.extension().is_some_and(|ending| ending == "rs" || ending == "md") {
                    files.push(path);
                }
            }
        }
        let mut found = Vec::new();
        for path in files {
            let text = std::fs::read_to_string(&path).expect("a text");
            let is_code = path.extension().is_some_and(|ending| ending == "rs");
            let mut in_block = false;
            // What goes on behind a backslash is one line; in a table of Markdown a pipe has one, too.
            let text = text.replace("\\\n", " ").replace("\\|", "|");
            for line in text.lines().map(str::trim_start) {
                in_block ^= !is_code && line.starts_with("```");
                let mut add = |command: &str, is_whole| {
                    let rest = command.strip_prefix("skep ").unwrap_or_default();
                    if rest.starts_with(|first: char| first.is_ascii_lowercase()) {
                        let place = path.display().to_string();
                        found.push(Recommended { place, command: command.to_owned(), is_whole });
                    }
                };
                if in_block {
                    add(line.trim_start_matches("$ "), true);
                } else if !(is_code && line.starts_with("//")) {
                    line.split('`').skip(1).step_by(2).for_each(|part| add(part, false));
                }
            }
        }
        found
    }

    #[test]
    fn every_recommended_command_parses() {
        use clap::error::ErrorKind::{
            DisplayHelp, DisplayVersion, InvalidSubcommand, UnknownArgument,
        };
        let all = recommended();
        assert!(all.iter().filter(|it| it.is_whole).count() > 30, "code blocks are not found");
        assert!(all.iter().filter(|it| !it.is_whole).count() > 100, "sentences are not read");
        let mut wrong = Vec::new();
        for Recommended { place, command, is_whole } in all {
            let mut words = shell_words(&command);
            if !is_whole {
                words.retain(|word| !word.starts_with(['[', '.', '{']));
            }
            let Err(error) = Cli::try_parse_from(&words) else { continue };
            let is_wrong = match error.kind() {
                DisplayHelp | DisplayVersion => false,
                InvalidSubcommand | UnknownArgument => true,
                _ => is_whole,
            };
            if is_wrong {
                wrong.push(format!("{place}: {command}\n  {error}"));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }

    /// Splits as a shell would, as far as the examples need it: single quotes, pipes and comments.
    fn shell_words(line: &str) -> Vec<String> {
        let mut words = vec![String::new()];
        let mut quoted = false;
        for character in line.chars() {
            match character {
                '\'' => quoted = !quoted,
                '|' | '<' | '>' | '&' if !quoted => break,
                '#' if !quoted && words.last().is_some_and(String::is_empty) => break,
                ' ' if !quoted => words.push(String::new()),
                other => words.last_mut().expect("one word at least").push(other),
            }
        }
        words.retain(|word| !word.is_empty());
        words
    }
}
