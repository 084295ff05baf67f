//! Every command that the documentation or a message names must parse. They include those of the `lab` feature.

use clap::Parser;

use super::shell_words;
use crate::Cli;

/// A command that the documentation or a message of the program names.
struct Recommended {
    place: String,
    command: String,
    /// A line of a code block, to be typed as it stands. Otherwise a part of a sentence, which may leave out values.
    is_whole: bool,
}

/// The commands in the documentation and, between backquotes, in the texts of all crates.
fn recommended() -> Vec<Recommended> {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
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

/// `command` with sample values for the shell's arithmetic and for the variables of the disaster recovery drill.
fn expanded(command: &str) -> String {
    let mut command =
        command.replace("$PEERS", "0=127.0.0.1:1").replace(" $n ", " 0 ").replace("$task", "1");
    while let Some((before, rest)) = command.split_once("$((")
        && let Some((_, after)) = rest.split_once("))")
    {
        command = format!("{before}1{after}");
    }
    command
}

#[test]
fn every_recommended_command_parses() {
    use clap::error::ErrorKind::{DisplayHelp, DisplayVersion, InvalidSubcommand, UnknownArgument};
    let all = recommended();
    assert!(all.iter().filter(|it| it.is_whole).count() > 30, "code blocks are not found");
    assert!(all.iter().filter(|it| !it.is_whole).count() > 100, "sentences are not read");
    let mut wrong = Vec::new();
    for Recommended { place, command, is_whole } in all {
        let command = expanded(&command);
        // A sentence may name alternatives (`pause|resume`) and placeholders (`<KEY>`).
        let line =
            if is_whole { &command } else { command.split(['|', '<']).next().unwrap_or_default() };
        // Quotes stay open where a command continues on the next line.
        let closed = || ["'", "\""].iter().find_map(|quote| shell_words(&format!("{line}{quote}")));
        let mut words = shell_words(line).or_else(closed).unwrap_or_default();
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
