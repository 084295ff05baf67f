//! `--address` alone reaches the right cluster, also where a port mapping hides the other ports.

use std::process::Output;

use crate::proxy::Proxy;
use crate::server::Server;

fn run(server: &Server, address: &str, line: &str) -> Output {
    let mut command = server.command(&line.split_whitespace().collect::<Vec<_>>());
    command.env_remove("SKEP_MANAGEMENT").env("SKEP_PASSWORD", "open sesame");
    command.env_remove("SKEP_ADDRESS").args(["--address", address]).output().unwrap()
}

#[test]
fn a_command_does_not_reach_another_cluster_on_the_reported_ports() {
    let [meant, other] = [(); 2].map(|()| Server::start(&["--in-memory"]));
    let [proxy, other_proxy] = [&meant, &other].map(Proxy::start);
    let certificates =
        [&meant, &other].map(|it| std::fs::read(it.folder().join("ca.pem")).unwrap());
    std::fs::write(meant.folder().join("ca.pem"), certificates.concat()).unwrap();
    proxy.state.lock().ports = other_proxy.state.lock().ports.clone();
    let address = format!("127.0.0.1:{}", proxy.grpc);
    let flags = "--ca-cert ca.pem --username Aladdin";

    let paused = run(&meant, &address, &format!("job-limits pause pay {flags}"));
    assert!(paused.status.success(), "{paused:?}");
    assert_eq!(meant.json(&["job-limits", "show", "pay"])["paused"], true);
    assert_eq!(other.exit_code(&["job-limits", "show", "pay"]), 4);

    let refused = run(&meant, &address, &format!("exporters pause archive {flags}"));
    let message = String::from_utf8_lossy(&refused.stderr);
    assert!(message.contains("set --management"), "{refused:?}");
}

#[test]
fn the_management_port_is_that_of_the_node_at_the_address() {
    let server = Server::start(&["--in-memory"]);
    let output = run(&server, &server.grpc, "exporters");
    assert!(output.status.success(), "{output:?}");
}
