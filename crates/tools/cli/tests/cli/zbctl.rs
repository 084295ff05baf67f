//! Command lines from zbctl's public documentation, with `skep` in place of `zbctl`.

use std::process::Stdio;

use serde_json::{Value, json};

use crate::server::{Server, task};

fn run(server: &Server, line: &str) -> Value {
    let words = shlex::split(line).unwrap();
    server.json(&words.iter().map(String::as_str).collect::<Vec<_>>())
}

#[test]
fn documented_command_lines_work() {
    let server = Server::start(&[]);
    server.write_process("order-process", &task("start", "test-worker"));
    assert_eq!(run(&server, "--insecure status")["clusterSize"], 1);
    let deployed = run(&server, "deploy resource order-process.bpmn --insecure");
    assert_eq!(deployed["resources"][0]["id"], "order-process");

    let worker = r#"create worker test-worker --handler "echo {\"result\":\"Pong\"}""#;
    let mut worker = server
        .command(&[])
        .args(shlex::split(worker).unwrap())
        .args(["--exit-after", "1"])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let create =
        r#"create instance "order-process" --withResult --variables '{"orderId": "1234"}'"#;
    let result = server.command(&["--output", "json"]).args(shlex::split(create).unwrap()).output();
    let _ = worker.kill();
    worker.wait().unwrap();
    let result: Value = serde_json::from_slice(&result.unwrap().stdout).unwrap();
    assert_eq!(result["variables"], json!({"orderId": "1234", "result": "Pong"}));

    let publish = r#"publish message "Money collected" --correlationKey "order-123" --ttl 1h --messageId "tracking-12345""#;
    run(&server, publish);
    let again = server.command(&[]).args(shlex::split(publish).unwrap()).output().unwrap();
    assert_eq!(again.status.code(), Some(5), "the message ID is taken");
}

#[test]
fn a_file_or_folder_named_resource_is_deployed() {
    let server = Server::start(&[]);
    let model = server.write_process("a", "");
    let deployed = |line: &str| {
        let resources = run(&server, line)["resources"].as_array().unwrap().clone();
        let mut names: Vec<_> =
            resources.iter().map(|it| it["resource"].as_str().unwrap().to_owned()).collect();
        names.sort();
        names
    };
    assert_eq!(server.exit_code(&["deploy", "resource"]), 2);

    let resource = server.folder().join("resource");
    std::fs::write(&resource, "some text").unwrap();
    assert_eq!(deployed("deploy resource"), ["resource"]);
    assert_eq!(deployed("deploy resource resource"), ["resource"]);
    assert_eq!(deployed("deploy resource a.bpmn"), ["a.bpmn", "resource"]);
    assert!(server.text(&["deploy", "resource", &model]).1.contains("./resource exists"));

    std::fs::remove_file(&resource).unwrap();
    std::fs::create_dir(&resource).unwrap();
    for file in [model, server.write_process("b", "")] {
        std::fs::rename(server.folder().join(&file), resource.join(&file)).unwrap();
    }
    assert_eq!(deployed("deploy resource"), ["a.bpmn", "b.bpmn"]);
    assert_eq!(deployed("deploy resource resource/b.bpmn"), ["b.bpmn"]);
}
