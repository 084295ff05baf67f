//! Generates `docs/reference/cli.md` from the clap definitions, and tests that it is current.
//!
//! `clap-markdown` renders every option of every command. It cannot list a shared option once, merge commands with the
//! same options, or link to the server settings, which is what keeps this page short.

use std::collections::BTreeMap;
use std::path::Path;

use clap::{Arg, Command, CommandFactory};

use crate::Cli;
use crate::help::groups;

const REGENERATE: &str = "UPDATE_REFERENCE=1 cargo test -p skep-commands --all-features reference";

/// An option that this many commands define identically is described once.
const COMMON_USES_MIN: usize = 3;

/// A command that has this many options of `serve` or `gateway` takes server settings.
const SETTINGS_MIN: usize = 10;

struct Page {
    text: String,
    /// List items of the options of `serve` and `gateway`.
    settings: Vec<String>,
    /// List items of the common options.
    common: Vec<String>,
}

fn render() -> String {
    let root = Cli::command();
    let servers = ["serve", "gateway"].iter().filter_map(|name| root.find_subcommand(name));
    let settings = servers.flat_map(arguments).filter(|arg| arg.get_long() != Some("config"));
    let mut page =
        Page { text: String::new(), settings: settings.map(item).collect(), common: Vec::new() };
    let mut uses = BTreeMap::new();
    page.count_uses(&root, &mut uses);
    // Commands refer to a common option by name, so only its most frequent definition qualifies.
    let mut frequent: Vec<_> = uses.into_iter().filter(|(_, n)| *n >= COMMON_USES_MIN).collect();
    frequent.sort_by_key(|(_, uses)| *uses);
    let by_name: BTreeMap<_, _> = frequent.into_iter().map(|(option, _)| option).collect();
    page.common = by_name.into_values().collect();
    page.introduction(&root);
    for (heading, commands) in groups(&root) {
        page.text += &format!("\n## {heading}\n");
        for command in commands {
            page.command("skep", command);
        }
    }
    page.text
}

impl Page {
    /// Counts for each option the commands that define it; siblings with identical options count once.
    fn count_uses(&self, parent: &Command, uses: &mut BTreeMap<(String, String), usize>) {
        for siblings in merged(parent).iter().filter(|it| it[0].get_name() != "zbchaos") {
            let options = arguments(siblings[0]).filter(|arg| !arg.is_positional());
            for arg in options.filter(|arg| !self.settings.contains(&item(arg))) {
                *uses.entry((flags([arg]), item(arg))).or_default() += 1;
            }
            self.count_uses(siblings[0], uses);
        }
    }

    fn introduction(&mut self, root: &Command) {
        self.text += &format!(
            "# Command-line reference\n\n<!-- Generated; do not edit. Regenerate with: {REGENERATE} -->\n\n\
             `--help` shows more examples for each command.\n\n| task | commands |\n|---|---|\n"
        );
        for (heading, commands) in groups(root) {
            let names: Vec<_> = commands.iter().map(|it| format!("`{}`", it.get_name())).collect();
            let anchor = heading.to_lowercase().replace(' ', "-");
            self.text += &format!("| [{heading}](#{anchor}) | {} |\n", names.join(", "));
        }
        self.text += "\n## Grammar and exit codes\n";
        self.notes(root);
        self.text += "\n## Global options\n";
        self.list(&arguments(root).map(item).collect::<Vec<_>>());
        self.text += "\n## Common options\n\nEach command below lists those that it takes.\n";
        self.list(&self.common.clone());
    }

    fn command(&mut self, parent: &str, command: &Command) {
        let path = format!("{parent} {}", command.get_name());
        let is_group = !merged(command).is_empty();
        if !is_group || arguments(command).next().is_some() {
            self.section(parent, &[command]);
        }
        if path == "skep zbchaos" {
            self.text += "\n| command | description | options |\n|---|---|---|\n";
            return self.zbchaos_rows("", command);
        }
        for siblings in merged(command) {
            match siblings.as_slice() {
                [one] => self.command(&path, one),
                several => self.section(&path, several),
            }
        }
    }

    /// One section for commands that have the same arguments.
    fn section(&mut self, parent: &str, commands: &[&Command]) {
        let names: Vec<_> = commands.iter().map(|it| it.get_name()).collect();
        self.text += &format!("\n### {parent} {}\n\n", names.join(", "));
        for command in commands {
            let bullet = format!("- `{}`: ", command.get_name());
            let bullet = if commands.len() > 1 { bullet.as_str() } else { "" };
            let example = example(&format!("{parent} {}", command.get_name()), command);
            self.text += &format!("{bullet}{}.{example}\n", about(command));
        }
        if commands.len() > 1 {
            self.text += "\n";
        }
        let mut own: Vec<&Arg> = arguments(commands[0]).collect();
        own.sort_by_key(|arg| !arg.is_positional());
        let is_setting = |arg: &&Arg| self.settings.contains(&item(arg));
        if own.iter().copied().filter(is_setting).count() >= SETTINGS_MIN {
            own.retain(|arg| !is_setting(arg));
            self.text += "Takes the [server settings](settings.md) as options.\n";
        }
        let (common, own): (Vec<&Arg>, Vec<&Arg>) =
            own.into_iter().partition(|arg| self.common.contains(&item(arg)));
        if !common.is_empty() {
            self.text += &format!("[Common options](#common-options): {}.\n", flags(common));
        }
        self.list(&own.into_iter().map(item).collect::<Vec<_>>());
        self.notes(commands[0]);
    }

    /// One row for each command: their options are zbchaos's own.
    fn zbchaos_rows(&mut self, parent: &str, command: &Command) {
        for inner in command.get_subcommands().filter(|it| !it.is_hide_set()) {
            let path = format!("{parent}{}", inner.get_name());
            if inner.has_subcommands() {
                self.zbchaos_rows(&format!("{path} "), inner);
            } else {
                let cells = [format!("`{path}`"), about(inner), flags(arguments(inner))];
                self.text += &table_row(&cells);
            }
        }
    }

    fn list(&mut self, items: &[String]) {
        if !items.is_empty() {
            self.text += &format!("\n{}", items.concat());
        }
    }

    /// The text after the options: prose as paragraphs, and indented lines other than examples as code blocks.
    fn notes(&mut self, command: &Command) {
        let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        let lines: Vec<&str> = help.lines().collect();
        for block in lines.chunk_by(|a, b| a.starts_with("  ") == b.starts_with("  ")) {
            if block[0].starts_with("  skep ") {
                continue;
            }
            if block[0].starts_with("  ") {
                let code: Vec<_> = block.iter().map(|line| &line[2..]).collect();
                self.text += &format!("\n```text\n{}\n```\n", code.join("\n"));
                continue;
            }
            let prose = block.iter().filter(|line| !line.starts_with("Example"));
            let prose = prose.copied().collect::<Vec<_>>().join("\n");
            if !prose.trim().is_empty() {
                self.text += &format!("\n{}\n", escaped(prose.trim()));
            }
        }
    }
}

/// The visible subcommands; neighbours with the same arguments and notes form one group.
fn merged(parent: &Command) -> Vec<Vec<&Command>> {
    let shape = |command: &Command| {
        let notes = command.get_after_help().map(ToString::to_string);
        (arguments(command).map(item).collect::<Vec<_>>(), notes)
    };
    let visible: Vec<_> = parent.get_subcommands().filter(|it| !it.is_hide_set()).collect();
    let is_alike = |a: &&Command, b: &&Command| {
        !a.has_subcommands() && !b.has_subcommands() && shape(a) == shape(b)
    };
    visible.chunk_by(is_alike).map(<[_]>::to_vec).collect()
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|arg| !arg.is_hide_set())
}

fn about(command: &Command) -> String {
    escaped(&command.get_about().map(ToString::to_string).unwrap_or_default())
}

/// The first example of a command, as a sentence.
fn example(path: &str, command: &Command) -> String {
    let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    let first =
        help.lines().filter_map(|line| line.strip_prefix("  ")).find(|it| it.starts_with(path));
    first.map(|line| format!(" Example: `{line}`.")).unwrap_or_default()
}

fn flags<'a>(arguments: impl IntoIterator<Item = &'a Arg>) -> String {
    let flag = |arg: &Arg| match arg.get_long() {
        Some(long) => format!("`--{long}`"),
        None => format!("`{}`", value_name(arg)),
    };
    arguments.into_iter().map(flag).collect::<Vec<_>>().join(", ")
}

fn value_name(arg: &Arg) -> String {
    let name = arg.get_value_names().and_then(<[_]>::first).map(ToString::to_string);
    name.unwrap_or_else(|| arg.get_id().as_str().to_uppercase())
}

/// The list item of an argument. It names an environment variable, never its value.
fn item(arg: &Arg) -> String {
    let takes_value = arg.get_action().takes_values();
    let name = match arg.get_long() {
        Some(long) if takes_value => format!("--{long} {}", value_name(arg)),
        Some(long) => format!("--{long}"),
        None if arg.is_last_set() => format!("-- {}", value_name(arg)),
        None if arg.is_required_set() => value_name(arg),
        None => format!("[{}]", value_name(arg)),
    };
    let short = arg.get_short().map(|short| format!("-{short}, ")).unwrap_or_default();
    let mut text = escaped(&arg.get_help().map(ToString::to_string).unwrap_or_default());
    let mut add = |label: &str, values: Vec<String>| {
        if !values.is_empty() {
            text += &format!(". {label}: `{}`", values.join("`, `"));
        }
    };
    if takes_value {
        let values = arg.get_possible_values().into_iter().filter(|it| !it.is_hide_set());
        add("Values", values.map(|value| value.get_name().to_owned()).collect());
        let defaults = arg.get_default_values().iter().filter(|it| !it.is_empty());
        add("Default", defaults.map(|value| value.to_string_lossy().into_owned()).collect());
    }
    add("Environment", arg.get_env().iter().map(|it| it.to_string_lossy().into_owned()).collect());
    if arg.is_required_set() && !arg.is_positional() {
        text += ". Required";
    }
    format!("- `{short}{name}`: {text}\n")
}

fn table_row(cells: &[String]) -> String {
    let cells: Vec<_> = cells.iter().map(|it| it.replace('|', "\\|").replace('\n', " ")).collect();
    format!("| {} |\n", cells.join(" | "))
}

/// Escapes Markdown outside of code spans.
fn escaped(text: &str) -> String {
    let escape = |(index, part): (usize, &str)| match index % 2 {
        0 => part.replace('*', "\\*").replace('<', "\\<"),
        _ => part.to_owned(),
    };
    text.split('`').enumerate().map(escape).collect::<Vec<_>>().join("`")
}

#[test]
fn the_reference_is_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/cli.md");
    let page = render();
    if std::env::var_os("UPDATE_REFERENCE").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    let current = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(current == page, "docs/reference/cli.md is stale; regenerate it with: {REGENERATE}");
}
