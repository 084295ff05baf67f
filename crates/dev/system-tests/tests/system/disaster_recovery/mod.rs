//! Runs the drill of the page "Disaster recovery": its `sh` blocks in one shell, and each `text` block as their output.
#![cfg(target_os = "linux")]

use std::path::Path;
use std::process::{Command, Stdio};

const PAGE: &str = include_str!("../../../../../../docs/operating/disaster-recovery.md");

/// Ports that the drill uses, from its first on.
const PORTS: u16 = 50;

/// Ends the brokers that are left, also when the drill fails or times out.
const PROLOGUE: &str = "trap 'for pid in *.pid; do [ ! -e $pid ] || kill -9 $(cat $pid) || true; done' EXIT\n\
                        trap 'exit 1' TERM\n";

/// Printed after each `sh` block.
const END_OF_BLOCK: &str = "--- end of block ---";

/// Each `sh` block, with the lines of the `text` block after it.
fn blocks() -> Vec<(&'static str, Vec<&'static str>)> {
    let mut blocks: Vec<(&str, Vec<&str>)> = Vec::new();
    for fenced in PAGE.split("```").skip(1).step_by(2) {
        match (fenced.split_once('\n'), blocks.last_mut()) {
            (Some(("sh", commands)), _) => blocks.push((commands, Vec::new())),
            (Some(("text", output)), Some((_, expected))) => expected.extend(output.lines()),
            _ => panic!("a block that this test does not run: {fenced}"),
        }
    }
    blocks
}

#[test]
fn the_drill_does_what_the_page_says() {
    let _exclusive = skep_system_tests::exclusive();
    let folder =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("drill-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    let models = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../models");
    std::os::unix::fs::symlink(models, folder.join("models")).expect("a link");
    let binary = skep_system_tests::binary("SKEP_CLUSTER_TEST_BINARY");
    let path = format!("{}:/usr/bin:/bin", binary.parent().expect("it is in a folder").display());

    let blocks = blocks();
    let commands = blocks.iter().map(|(commands, _)| format!("{commands}echo '{END_OF_BLOCK}'\n"));
    let script: String = [PROLOGUE.to_owned()].into_iter().chain(commands).collect();
    let output = Command::new("timeout")
        .args(["600", "sh", "-ec", &script])
        .current_dir(&folder)
        .env_clear()
        .envs([
            ("PATH", path),
            ("PORT", skep_ports::reserve(PORTS).expect("free ports").to_string()),
        ])
        .stdin(Stdio::null())
        .output()
        .expect("a shell");

    let (stdout, stderr) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{stdout}\n{stderr}\nThe logs are in {}", folder.display());
    for ((commands, expected), printed) in blocks.iter().zip(stdout.split(END_OF_BLOCK)) {
        for line in expected {
            assert!(
                printed.lines().any(|it| it.starts_with(line)),
                "{commands}does not print `{line}`:{printed}"
            );
        }
    }
    std::fs::remove_dir_all(&folder).expect("the brokers have ended");
}
