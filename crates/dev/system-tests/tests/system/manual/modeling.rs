//! Checks `docs/modeling.md` against the files in `examples/modeling`, and runs their scenarios.

use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use skep_system_tests::http::Http;
use skep_system_tests::server::{Ports, Server};

use super::root;

/// Stands for omitted lines in an excerpt.
const OMISSION: &str = "<!-- ... -->";

#[test]
fn excerpts() {
    let page = read("docs/modeling.md");
    let mut sources = Vec::new();
    for file in files(&["bpmn", "dmn", "form"]) {
        let path = format!("examples/modeling/{file}");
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
    for (index, part) in page.split("```").enumerate() {
        if index.is_multiple_of(2) {
            let linked = sources.iter().filter_map(|it| Some((part.rfind(it.0.as_str())?, it)));
            source = linked.max().map(|(_, it)| it).or(source);
        } else if let Some(("xml" | "json", block)) = part.split_once('\n') {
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

#[test]
fn scenarios() {
    let _exclusive = skep_system_tests::exclusive();
    let binary = skep_system_tests::binary("SKEP_MANUAL_BINARY").canonicalize().expect("a binary");
    let temporary = tempfile::tempdir().expect("a temporary directory");
    let directory = temporary.path();
    symlink(&binary, directory.join("skep")).expect("the directory is writable");
    let ports = Ports::reserve().expect("free ports");
    let ledger = format!("localhost:{}", ports.rest);
    let flags = ["--in-memory", "--virtual-time", "--connectors", "--connectors-allow", &ledger];
    let (data, log) = (directory.join("data"), directory.join("serve.log"));
    let server = Server::start(&binary, &data, &log, ports, &flags).expect("the server starts");
    let management = Http::to(ports.management, Duration::from_secs(60));
    for model in files(&["bpmn"]) {
        let output = Command::new("/bin/sh")
            .arg(examples().join(&model).with_extension("sh"))
            .env_clear()
            .env("PATH", format!("{}:/usr/bin:/bin", directory.display()))
            .env("SKEP_ADDRESS", server.grpc_address())
            .env("SKEP_REST_ADDRESS", server.rest_address())
            .env("SKEP_MANAGEMENT", format!("127.0.0.1:{}", ports.management))
            .output()
            .expect("sh starts");
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "the scenario of {model} failed:\n{printed}");
        assert!(!printed.contains("warning:"), "{model} has a warning:\n{printed}");
        management.succeed("POST", "/actuator/cluster/purge", "").expect("the server is purged");
        management.delete("/actuator/clock").expect("the clock is reset");
    }
}

fn examples() -> PathBuf {
    root().join("examples/modeling")
}

/// The names of the examples with these extensions.
fn files(extensions: &[&str]) -> Vec<String> {
    let entries = std::fs::read_dir(examples()).expect("the examples exist");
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
