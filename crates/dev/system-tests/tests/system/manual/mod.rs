//! Runs every command of the README and the tutorials against a real `skep`, straight from the Markdown.
//!
//! A command must succeed and print no warning. A `text` block after an `sh` block is that block's output, compared by
//! [`facts`]. Pass `--nocapture` to see the transcript.
//!
//! | variable | effect |
//! |---|---|
//! | `SKEP_MANUAL_BINARY` | tests this binary instead of a debug build |
//! | `SKEP_MANUAL_MODELS` | uses this directory as the README's `models/` |
//! | `SKEP_MANUAL_CONSOLE` | if set, the server must serve the console |

pub(crate) mod facts;
pub(crate) mod page;
mod server;
mod terminal;

use std::path::{Path, PathBuf};

use facts::Facts;
use page::Page;
use skep_system_tests::readme;
use terminal::Terminal;

/// The commands that this test cannot run, and what runs each instead. Any other command must be `skep`, `curl`,
/// `sh`, an `export PATH` or a here-document.
const RUN_ELSEWHERE: [(&str, &str); 5] = [
    (readme::DEMO, "cargo xtask install-test"),
    (readme::RELEASE, "cargo xtask install-test"),
    (readme::INSTALL, "cargo xtask install-test"),
    (readme::DIST, "cargo xtask install-test"),
    ("cargo xtask test", ".ci/run"),
];

#[tokio::test]
async fn readme() {
    let _exclusive = skep_system_tests::exclusive();
    let page = read("README.md");
    for (command, runner) in RUN_ELSEWHERE {
        let is_shown = page.commands().any(|shown| shown == command);
        assert!(is_shown, "{runner} runs `{command}`, which the README no longer shows");
    }
    let clone = [(binary(), "target/debug/skep"), (models(), "models")];
    follow("readme", &page, &clone).await;
}

#[tokio::test]
async fn tutorial() {
    let _exclusive = skep_system_tests::exclusive();
    follow_tutorial("tutorial").await;
}

#[tokio::test]
async fn tutorial_expenses() {
    let _exclusive = skep_system_tests::exclusive();
    follow_tutorial("tutorial-expenses").await;
}

/// The folder has only the binary. `tests/launchers/test_tutorials.py` installs the packages instead.
async fn follow_tutorial(name: &str) {
    follow(name, &read(&format!("docs/{name}.md")), &[(binary(), "tools/bin/skep")]).await;
}

async fn follow(name: &str, page: &Page, files: &[(PathBuf, &str)]) {
    let mut terminal = Terminal::new(name, files);
    let mut facts = Facts::new(page, &models());
    for block in &page.blocks {
        let mut output = String::new();
        for command in block.commands.iter().filter(|command| !is_run_elsewhere(command)) {
            output += &terminal.run(&facts.with_actual_keys(command)).await;
        }
        if let Err(line) = facts.compare(&block.output, &output) {
            panic!(
                "{name}, block at line {}: the page shows\n{line}\nbut the output is\n{output}",
                block.line
            );
        }
    }
    // Commands in running text have placeholders, so only their subcommands and flags are checked.
    for command in page.mentions.iter().filter(|command| !is_run_elsewhere(command)) {
        terminal.check_usage(command).await;
    }
    terminal.close().await;
}

fn is_run_elsewhere(command: &str) -> bool {
    RUN_ELSEWHERE.iter().any(|(known, _)| *known == command)
}

fn read(path: &str) -> Page {
    let text = std::fs::read_to_string(root().join(path)).expect("the page is readable");
    Page::parse(&text).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn binary() -> PathBuf {
    skep_system_tests::binary("SKEP_MANUAL_BINARY")
}

fn models() -> PathBuf {
    std::env::var_os("SKEP_MANUAL_MODELS").map_or_else(|| root().join("models"), PathBuf::from)
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}
