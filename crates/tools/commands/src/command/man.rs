//! `skep man FOLDER`: one man page for each command.

use std::io;
use std::path::PathBuf;

use clap::{Arg, Args, Command, CommandFactory};
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};
use serde_json::json;

use crate::Cli;
use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep man ~/.local/share/man/man1")]
pub(crate) struct ManArgs {
    /// Folder for the pages; created if missing
    folder: PathBuf,
}

impl ManArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let folder = &self.folder;
        std::fs::create_dir_all(folder).map_err(|error| Failure::file("create", folder, error))?;
        let pages = pages().map_err(|error| Failure::Local(error.to_string()))?;
        for (name, page) in &pages {
            let path = folder.join(name);
            std::fs::write(&path, page).map_err(|error| Failure::file("write", &path, error))?;
        }
        let sentence = format!("Wrote {} man pages to {}", pages.len(), folder.display());
        format.done(&sentence, &json!({"pages": pages.len()}))
    }
}

/// The file name and content of each page.
fn pages() -> io::Result<Vec<(String, Vec<u8>)>> {
    let mut root = Cli::command().disable_help_subcommand(true);
    root.build();
    let mut pages = Vec::new();
    let mut open = vec![(&root, None)];
    while let Some((command, parent)) = open.pop() {
        let name = command.get_display_name().unwrap_or(command.get_name());
        pages.push((format!("{name}.1"), render(&root, command, name, parent)?));
        let visible = command.get_subcommands().filter(|it| !it.is_hide_set());
        open.extend(visible.map(|it| (it, Some(name))));
    }
    Ok(pages)
}

fn render(
    root: &Command,
    command: &Command,
    name: &str,
    parent: Option<&str>,
) -> io::Result<Vec<u8>> {
    // The global options are described once, in skep(1).
    let is_global = |arg: &Arg| parent.is_some() && root.get_arguments().any(|it| is_same(it, arg));
    let own = command.clone().after_help(None::<&str>);
    let own = own.mut_args(|arg| if is_global(&arg) { arg.hide(true) } else { arg });
    let version = concat!("Skep ", env!("CARGO_PKG_VERSION"));
    // An empty date would shift the other arguments of the title.
    let man = Man::new(own).title(name.to_uppercase()).date("\"\"").source(version);
    let mut page = Vec::new();
    man.manual("Skep Manual").render(&mut page)?;
    let mut roff = Roff::new();
    notes(&mut roff, &command.get_after_help().map(ToString::to_string).unwrap_or_default());
    if let Some(parent) = parent {
        roff.control("SH", ["SEE ALSO"]);
        if parent != "skep" {
            roff.text([bold(parent), roman("(1),")]);
        }
        roff.text([bold("skep"), roman("(1) for the global options and the exit codes")]);
    }
    roff.to_writer(&mut page)?;
    Ok(page)
}

/// A command may redefine a global option.
fn is_same(global: &Arg, arg: &Arg) -> bool {
    global.is_global_set() && global.get_id() == arg.get_id() && global.get_help() == arg.get_help()
}

/// The text after the options. `clap_mangen` would run its examples together in one paragraph.
fn notes(roff: &mut Roff, help: &str) {
    let lines: Vec<&str> = help.lines().collect();
    if lines.first().is_some_and(|line| !is_examples_heading(line)) {
        roff.control("SH", ["NOTES"]);
    }
    for line in lines {
        if is_examples_heading(line) {
            roff.control("SH", ["EXAMPLES"]);
        } else if line.is_empty() {
            roff.control("PP", []);
        } else if let Some(code) = line.strip_prefix("  ") {
            // Without hyphenation or adjustment, but long lines still wrap.
            roff.control("br", []).control("nh", []).control("na", []).text([roman(code)]);
            roff.control("br", []);
        } else {
            roff.text([roman(line)]);
        }
    }
}

fn is_examples_heading(line: &str) -> bool {
    matches!(line, "Example:" | "Examples:")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_a_page_with_its_own_options_and_examples() {
        let pages = pages().unwrap();
        let page = |name: &str| {
            let found = pages.iter().find(|(file, _)| file == name);
            String::from_utf8(found.unwrap_or_else(|| panic!("no {name}")).1.clone()).unwrap()
        };
        for command in Cli::command().get_subcommands().filter(|it| !it.is_hide_set()) {
            assert!(page(&format!("skep-{}.1", command.get_name())).contains(".SH NAME"));
        }
        let (root, create) = (page("skep.1"), page("skep-create-instance.1"));
        assert!(root.contains(r"\-\-password\-file") && !create.contains(r"\-\-password\-file"));
        for part in [r"\-\-variables", ".SH EXAMPLES", r"\fBskep\-create\fR(1)"] {
            assert!(create.contains(part), "{part}: {create}");
        }
    }
}
