//! Checks `docs/modeling.md` against the files in `examples/modeling`, and runs their scenarios.

use super::page::Page;
use super::terminal::Terminal;
use super::{binary, root};

const PAGE: &str = "docs/modeling.md";
const EXAMPLES: &str = "examples/modeling";
const FENCE: &str = "```";

/// Stands for omitted lines in an excerpt.
const OMISSION: &str = "<!-- ... -->";

#[test]
fn excerpts() {
    let page = read(PAGE);
    let mut sources = Vec::new();
    for file in files(&["bpmn", "dmn", "form"]) {
        let path = format!("{EXAMPLES}/{file}");
        assert!(page.contains(&format!("(../{path})")), "the page does not link to {path}");
        if let Some(name) = file.strip_suffix(".bpmn") {
            let picture = format!("images/modeling/{name}.svg");
            assert!(page.contains(&picture), "the page does not show {picture}");
            assert!(root().join("docs").join(&picture).exists(), "run `npm run pictures`");
        }
        sources.push((path.clone(), unindented(&read(&path))));
    }
    // A block is an excerpt of the file that the page has linked to last.
    let mut source = None;
    for (index, part) in page.split(FENCE).enumerate() {
        if index.is_multiple_of(2) {
            let linked = sources.iter().filter_map(|it| Some((part.rfind(it.0.as_str())?, it)));
            source = linked.max().map(|(_, it)| it).or(source);
        } else if let Some(block) = excerpt(part) {
            let (path, text) = source.expect("a link precedes the block");
            let mut rest = text.as_str();
            for piece in block.split(OMISSION).map(unindented) {
                let Some((_, after)) = rest.split_once(piece.as_str()) else {
                    panic!("{path} does not have:\n{piece}");
                };
                rest = after;
            }
        }
    }
}

#[tokio::test]
async fn scenarios() {
    let _exclusive = skep_system_tests::exclusive();
    let page = without_excerpts(&read(PAGE));
    let page = Page::parse(&page).unwrap_or_else(|error| panic!("{PAGE}: {error}"));
    let links = [(binary(), "tools/bin/skep"), (root().join(EXAMPLES), EXAMPLES)];
    let mut terminal = Terminal::new("modeling", &links);
    terminal.run(r#"export PATH="$PWD/tools/bin:$PATH""#).await;
    // The page's first command starts the server.
    for command in page.commands() {
        terminal.run(command).await;
    }
    for command in &page.mentions {
        terminal.check_usage(command).await;
    }
    for model in files(&["bpmn"]) {
        terminal.run("curl -fsS -X POST localhost:9600/actuator/cluster/purge").await;
        terminal.run("curl -fsS -X DELETE localhost:9600/actuator/clock").await;
        terminal.run(&format!("sh {EXAMPLES}/{}", model.replace(".bpmn", ".sh"))).await;
    }
    terminal.close().await;
}

/// The content of a fenced block, if it quotes a file.
fn excerpt(block: &str) -> Option<&str> {
    block.strip_prefix("xml\n").or_else(|| block.strip_prefix("json\n"))
}

/// [`Page`] accepts only commands and their output.
fn without_excerpts(page: &str) -> String {
    let kept = |(index, part): (usize, &str)| match excerpt(part) {
        Some(_) => String::new(),
        None if index.is_multiple_of(2) => part.to_owned(),
        None => format!("{FENCE}{part}{FENCE}"),
    };
    page.split(FENCE).enumerate().map(kept).collect()
}

/// The names of the examples with these extensions.
fn files(extensions: &[&str]) -> Vec<String> {
    let entries = std::fs::read_dir(root().join(EXAMPLES)).expect("the examples exist");
    let mut names: Vec<String> = entries
        .map(|entry| entry.expect("the folder is readable").file_name().display().to_string())
        .filter(|name| name.rsplit_once('.').is_some_and(|(_, it)| extensions.contains(&it)))
        .collect();
    names.sort();
    names
}

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).expect("the file is readable")
}

fn unindented(text: &str) -> String {
    text.trim().lines().map(str::trim).collect::<Vec<_>>().join("\n")
}
