//! Checks of the command definitions and of the examples in their help.

mod aliases;
mod deployed;
#[cfg(all(feature = "lab", target_os = "linux"))]
mod documented;

use clap::CommandFactory;

use super::*;

#[test]
fn the_arguments_are_consistent() {
    Cli::command().debug_assert();
}

fn every_leaf(command: &clap::Command, path: &str, visit: &mut impl FnMut(&str, &clap::Command)) {
    let path = format!("{path} {}", command.get_name());
    if command.get_subcommands().next().is_none() {
        visit(path.trim(), command);
    }
    // The aliases refer to the commands that have the examples.
    for inner in command.get_subcommands().filter(|it| path != " skep" || !it.is_hide_set()) {
        every_leaf(inner, &path, visit);
    }
}

#[test]
fn every_command_shows_an_example() {
    let mut without = Vec::new();
    every_leaf(&Cli::command(), "", &mut |path, command| {
        let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        if !format!("{} ", help.replace('\n', " ")).contains(&format!("{path} ")) {
            without.push(path.to_owned());
        }
    });
    assert!(without.is_empty(), "no example begins with the command's own name: {without:?}");
}

#[test]
fn every_example_parses() {
    every_leaf(&Cli::command(), "", &mut |path, command| {
        let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        for line in help.lines().filter(|line| line.trim_start().starts_with("skep ")) {
            let words =
                shell_words(line.trim()).unwrap_or_else(|| panic!("unbalanced quotes: {line}"));
            if let Err(error) = Cli::try_parse_from(&words) {
                panic!("the example of {path} does not parse: {line}\n{error}");
            }
        }
    });
}

/// The words of the first command of a shell line; `None` if its quotes are unbalanced.
fn shell_words(line: &str) -> Option<Vec<String>> {
    // A word with a space was quoted, so it is no operator.
    let is_operator = |word: &String| {
        (word.starts_with(['|', '&', ';', '<', '>']) || word.starts_with("2>"))
            && !word.contains(' ')
    };
    Some(shlex::split(line)?.into_iter().take_while(|word| !is_operator(word)).collect())
}
