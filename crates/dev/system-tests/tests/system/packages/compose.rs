//! The Compose file: its services run from the image with the commands, environment and volumes that Compose renders.

use std::process::Command;

use serde_json::Value;

use crate::packages::container::{Container, Image, Settings, TOOLS};
use crate::packages::network::Network;
use crate::packages::support::{follow_readme, has_tools, json, repository, run, strings};

const PASSWORD: &str = "choose a long password";
const BROKERS: [&str; 3] = ["broker-0", "broker-1", "broker-2"];

#[test]
#[ignore = "cargo xtask package-test"]
fn three_brokers_serve_and_survive_the_loss_of_one() {
    if !has_tools(&TOOLS) || !has_tools(&["docker-compose"]) {
        return;
    }
    let image = Image::unpack();
    let services = json(
        Command::new("docker-compose")
            .args(["--file", "deploy/docker/compose.yaml", "config", "--format", "json"])
            .current_dir(repository())
            // Rendering needs no engine, and must not find one.
            .env("DOCKER_HOST", format!("unix://{}/none", image.scratch.0.display()))
            .env("DOCKER_CONFIG", &image.scratch.0)
            .env("SKEP_ADMIN_PASSWORD", PASSWORD),
    )["services"]
        .take();
    let network = Network::new(&image.scratch.0, BROKERS.map(str::to_owned).into());
    let create =
        |name: &str| image.create(name, &settings(&image, &network, name, &services[name]));
    let up = |brokers: &mut [Container<'_>]| {
        for broker in brokers.iter_mut() {
            broker.start();
        }
        for (broker, name) in brokers.iter().zip(BROKERS) {
            broker.wait_until_healthy(&services[name]["healthcheck"]["test"]);
        }
    };
    let mut certificates = create("certificates");
    certificates.start().wait_for_success();
    let mut brokers = BROKERS.map(create);
    up(&mut brokers);

    brokers[0].process().wait_until(|| as_admin(&brokers[0], "skep status"));
    let anonymous = brokers[0].shell("skep status").output().unwrap();
    assert_eq!(anonymous.status.code(), Some(3), "{anonymous:?}");
    let topology = json(&mut as_admin(&brokers[0], "skep status --output json"));
    for field in ["clusterSize", "partitionsCount", "replicationFactor"] {
        assert_eq!(topology[field], 3, "{topology}");
    }
    follow_readme(|line| as_admin(&brokers[0], line));

    brokers[0].stop();
    for _ in 0..3 {
        run(&mut as_admin(&brokers[1], "skep create instance checkout"));
    }

    // `down` and `up` again, which renews the certificate.
    brokers[1..].iter_mut().for_each(Container::stop);
    certificates.start().wait_for_success();
    up(&mut brokers);
    brokers[2].process().wait_until(|| as_admin(&brokers[2], "skep status"));
    let instances = json(&mut as_admin(&brokers[2], "skep list instances --output json"));
    assert_eq!(instances.as_array().map(Vec::len), Some(4), "{instances}");
    brokers.iter_mut().for_each(Container::stop);
}

fn as_admin(container: &Container<'_>, line: &str) -> Command {
    container.shell(&format!("export SKEP_USERNAME=admin SKEP_PASSWORD='{PASSWORD}'; {line}"))
}

fn settings(image: &Image, network: &Network, name: &str, service: &Value) -> Settings {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let items = |field: &str| service[field].as_array().into_iter().flatten();
    assert_eq!(service["read_only"], true);
    for port in items("ports") {
        assert_eq!(port["host_ip"], "127.0.0.1", "{name} publishes a plaintext port");
        assert!(image.config["ExposedPorts"][format!("{}/tcp", port["target"])].is_object());
    }
    let volumes = items("volumes").map(|it| {
        let target = text(&it["target"]);
        (image.volume(&text(&it["source"]), &target), target, it["read_only"] == true)
    });
    let resolver = (network.resolv_conf.clone(), "/etc/resolv.conf".to_owned(), true);
    let environment = service["environment"].as_object().into_iter().flatten();
    Settings {
        command: strings(&service["command"]),
        environment: environment.map(|(name, value)| format!("{name}={}", text(value))).collect(),
        mounts: volumes.chain([resolver]).collect(),
        tmpfs: strings(&service["tmpfs"]),
        network: (service["network_mode"] != "none").then(|| network.namespace(name)),
    }
}
