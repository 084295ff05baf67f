//! Every command that the files in `deploy/` run must parse without the `lab` feature.
//!
//! `cargo xtask portable` runs this test in such a build. With the feature, it rejects the lab's commands instead.

use std::path::Path;

use clap::Parser;

use crate::Cli;

/// How a line begins that runs `skep` in Kubernetes, Compose, Docker or systemd.
const KEYS: [&str; 6] = ["args:", "command:", "test:", "CMD", "HEALTHCHECK", "ExecStart="];

/// The commands of the templates that compute their arguments, with sample values.
const RENDERED: [(&str, &[&str]); 2] = [
    (
        "scaling.yaml",
        &[
            "cluster scale --timeout=60s --remove-from=3 --replication-factor=3",
            "cluster scale --timeout=60s --brokers=3 --replication-factor=3 --partitions=3",
        ],
    ),
    (
        "restore.yaml",
        &[
            "restore --backup-id 1 --node-id 0 --data-dir /data",
            "restore --at 2026-03-04T09:13:00Z --lineage 1 --node-id 0 --data-dir /data",
        ],
    ),
];

/// The arguments of the commands in a file.
fn commands(name: &str, text: &str) -> Vec<String> {
    if let Some((_, commands)) = RENDERED.iter().find(|it| it.0 == name) {
        let words = text.split(|it: char| !it.is_ascii_alphabetic() && it != '-');
        for flag in words.filter(|it| it.starts_with("--") && !it.ends_with('-')) {
            assert!(commands.concat().contains(flag), "add {flag} of {name} to RENDERED");
        }
        return commands.iter().map(ToString::to_string).collect();
    }
    let lines = text.lines().filter_map(|line| {
        let line = line.trim_start().trim_start_matches("- ");
        KEYS.iter().find_map(|key| line.strip_prefix(key))
    });
    let arguments = |line: &str| {
        let arguments = line.split_once("/bin/skep").map_or(line, |it| it.1);
        arguments.replace(['[', ']', ',', '"'], " ")
    };
    lines.map(arguments).collect()
}

#[cfg(all(feature = "lab", target_os = "linux"))]
fn needs_lab(cli: &Cli) -> bool {
    use crate::command::cluster::ClusterCommand;
    use crate::command::tree::Command;
    matches!(cli.command, Command::Lab(_) | Command::Cluster(ClusterCommand::Local(_)))
}

#[cfg(not(all(feature = "lab", target_os = "linux")))]
fn needs_lab(_: &Cli) -> bool {
    false
}

#[test]
fn the_deployments_need_no_lab() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join("deploy");
    let mut all = Vec::new();
    for file in walkdir::WalkDir::new(folder).into_iter().map(Result::unwrap) {
        let text = std::fs::read_to_string(file.path()).unwrap_or_default();
        for command in commands(&file.file_name().to_string_lossy(), &text) {
            let place = format!("{}: skep {command}", file.path().display());
            let cli = Cli::try_parse_from(["skep"].into_iter().chain(command.split_whitespace()));
            assert!(!needs_lab(&cli.unwrap_or_else(|error| panic!("{place}\n{error}"))), "{place}");
            all.push(command);
        }
    }
    for expected in ["serve", "gateway", "health", "restore", "scale", "certificates"] {
        assert!(all.iter().any(|it| it.contains(expected)), "`{expected}` was not found: {all:?}");
    }
}
