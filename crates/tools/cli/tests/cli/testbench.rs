//! `skep testbench start --once`: processes test a build on a real cluster, and leave nothing behind.
#![allow(clippy::disallowed_methods, reason = "starts real processes and waits for them")]

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

fn testbench(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
    command.args(["testbench", "start", "--once", "--output", "json", "--dir"]).arg(folder);
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Processes with this text in their command line.
fn processes(text: &str) -> Vec<u32> {
    let entries = fs::read_dir("/proc").expect("a Linux").flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let own = std::process::id();
    ids.filter(|id| *id != own)
        .filter(|id| {
            let line = fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default();
            String::from_utf8_lossy(&line).contains(text)
        })
        .collect()
}

#[test]
fn a_build_is_tested_though_the_engine_that_does_it_is_killed() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut child =
        testbench(folder.path(), &["--only", "*/leader-terminate"]).spawn().expect("started");
    let errors = BufReader::new(child.stderr.take().expect("piped"));
    let engine = folder.path().join("engine").display().to_string();
    let mut told = Vec::new();
    for line in errors.lines().map_while(Result::ok) {
        // The cluster is there: the processes are under way.
        if line.contains("the cluster is") {
            for id in processes(&engine) {
                let killed = Command::new("kill").args(["-9", &id.to_string()]).status();
                assert!(killed.expect("kill is there").success());
            }
        }
        told.push(line);
    }
    let output = child.wait_with_output().expect("ended");
    let told = told.join("\n");
    assert!(output.status.success(), "{told}");
    assert!(told.contains("is started again"), "{told}");
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!(report["result"], "PASSED", "{report:#}");
    assert_eq!(report["experiments"].as_array().map(Vec::len), Some(1));
    assert!(report["experiments"][0]["witness"]["acknowledged"].as_u64() > Some(0));
    let text = folder.path().display().to_string();
    assert_eq!(processes(&text), [0; 0], "processes are left");
    let left: Vec<_> = fs::read_dir(folder.path()).expect("there").flatten().collect();
    assert_eq!(left.len(), 1, "only the reports stay: {left:?}");
}

#[test]
fn a_cluster_that_is_there_is_tested_and_stays() {
    let folder = tempfile::tempdir().expect("a folder");
    let skep = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
        command.arg("--output").arg("json").args(arguments);
        let output = command.env("SKEP_CLUSTER_DIR", folder.path().join("cluster")).output();
        let output = output.expect("ended");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice::<Value>(&output.stdout).expect("JSON")
    };
    let started = skep(&["cluster", "start", "--chaos"]);
    let nodes = started["cluster"]["nodes"].as_array().expect("nodes");
    let of = |field: &str, name: &str| {
        let nodes = nodes.iter().filter(|node| node["name"].to_string().contains(name));
        nodes.filter_map(|node| node[field].as_str()).collect::<Vec<_>>().join(",")
    };
    let token = folder.path().join("cluster/chaos.token").display().to_string();
    let (gateways, management) = (of("grpc", "gateway"), of("management", ""));
    let existing = ["--cluster", &gateways, "--cluster-management", &management];
    let more = ["--cluster-token-file", &token, "--only", "*/view-outage", "--only", "*/leader-*"];
    let bench = folder.path().join("bench");
    let output = testbench(&bench, &[&existing[..], &more].concat()).output().expect("ended");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let experiments = report["experiments"].as_array().expect("a list");
    assert_eq!(experiments.len(), 1, "no process of the cluster is ended: {experiments:?}");
    assert_eq!(experiments[0]["path"], "production-s/view-outage");
    let status = skep(&["cluster", "status"]);
    assert!(!status.to_string().contains("down"), "{status}");
    skep(&["cluster", "stop", "--wipe"]);
}

#[test]
fn what_cannot_be_tested_ends_in_a_report_that_says_why() {
    let folder = tempfile::tempdir().expect("a folder");
    let image = folder.path().join("no-skep");
    fs::write(&image, "#!/bin/sh\necho 'bad build' >&2\nexit 1\n").expect("written");
    let image = image.display().to_string();
    let bench = folder.path().join("bench");
    let output = testbench(&bench, &["--image", &image]).output().expect("ended");
    assert_eq!(output.status.code(), Some(8), "{}", String::from_utf8_lossy(&output.stderr));
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!(report["result"], "FAILED");
    let reason = report["failures"][0].as_str().expect("a reason");
    assert!(reason.contains("no skep that runs here: bad build"), "{reason}");

    fs::write(&image, "#!/bin/sh\necho 'worse build' >&2\nexit 1\n").expect("written");
    let output = testbench(&bench, &["--image", &image]).output().expect("ended");
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let reason = report["failures"][0].as_str().expect("a reason");
    assert!(reason.contains("worse build"), "the first run's report: {reason}");
    assert_eq!(fs::read_dir(bench.join("runs")).expect("there").count(), 2);
}

#[test]
fn an_experiment_with_a_step_that_times_out_is_reported_as_failed() {
    let folder = tempfile::tempdir().expect("a folder");
    // Its rollback step keeps a broker down for longer than this.
    let arguments = ["--only", "*/disaster/snapshot", "--step-max", "5s"];
    let output = testbench(folder.path(), &arguments).output().expect("ended");
    assert_eq!(output.status.code(), Some(8), "{}", String::from_utf8_lossy(&output.stderr));
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert!(report["failures"][0].to_string().contains("timed out"), "{report:#}");
    assert_eq!(report["experiments"][0]["passed"], false, "{report:#}");
}

#[test]
fn an_empty_selection_is_rejected_and_an_unused_pattern_is_reported() {
    let folder = tempfile::tempdir().expect("a folder");
    let unused = ["--only", "*/laeder-*", "--image", "/bin/false"];
    // Exit code 8: the run has begun, and the image has failed it.
    for (others, code) in [(&[][..], 2), (&["--only", "*/leader-*"], 8)] {
        let output = testbench(folder.path(), &unused).args(others).output().expect("ended");
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{message}");
        assert!(
            message.contains("no experiment of production-s matches '*/laeder-*'"),
            "{message}"
        );
    }
}
