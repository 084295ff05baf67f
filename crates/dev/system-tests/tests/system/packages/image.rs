//! The container image.

use std::process::Command;

use crate::packages::container::{Image, Settings, TOOLS};
use crate::packages::support::{Scratch, follow_readme, has_tools, json, package, run};

const DATA: &str = "/var/lib/skep";
const TLS: &str = "/etc/skep";

fn with_data(image: &Image) -> Settings {
    assert!(image.config["Volumes"][DATA].is_object(), "{}", image.config);
    Settings {
        mounts: vec![(image.volume("data", DATA), DATA.into(), false)],
        ..Settings::default()
    }
}

#[test]
#[ignore = "cargo xtask package-test"]
fn is_an_oci_archive_and_a_docker_archive() {
    if !has_tools(&["skopeo"]) {
        return;
    }
    let (scratch, archive) = (Scratch::new("formats"), package(".oci.tar"));
    let version = env!("CARGO_PKG_VERSION");
    for (transport, name) in [("oci", version.to_owned()), ("docker", format!("skep:{version}"))] {
        let source = format!("{transport}-archive:{}:{name}", archive.display());
        // Copying verifies the digests.
        let copy = format!("dir:{}", scratch.0.join(transport).display());
        run(Command::new("skopeo").args(["copy", &source, &copy]));
        let labels = &json(Command::new("skopeo").args(["inspect", &copy]))["Labels"];
        assert_eq!(labels["org.opencontainers.image.version"], version);
    }
}

#[test]
#[ignore = "cargo xtask package-test"]
fn runs_the_readme_and_keeps_its_data() {
    if !has_tools(&TOOLS) {
        return;
    }
    let image = Image::unpack();
    let health = &image.config["Healthcheck"]["Test"];
    let mut container = image.create("skep", &with_data(&image));
    assert_eq!(container.shell("skep health").output().unwrap().status.code(), Some(1));
    let id = container.start().skep_id();
    container.wait_until_healthy(health);

    let status = std::fs::read_to_string(format!("/proc/{id}/status")).unwrap();
    for line in ["Uid:\t10001\t10001", "Gid:\t10001\t10001", "CapEff:\t0000000000000000"] {
        assert!(status.contains(line), "{line}: {status}");
    }
    let write = container.shell("echo > /tmp/file").output().unwrap();
    assert!(String::from_utf8_lossy(&write.stderr).contains("Read-only"), "{write:?}");
    // Not 127.0.0.1: a published port does not arrive there.
    let mut console =
        ureq::get("http://127.0.0.2:8080/console").config().proxy(None).build().call().unwrap();
    assert!(console.body_mut().read_to_string().unwrap().contains("<script"));

    follow_readme(|line| container.shell(line));
    container.stop();
    container.start();
    container.wait_until_healthy(health);
    assert!(run(&mut container.shell("skep list instances")).contains("COMPLETED"));
    container.stop();
}

#[test]
#[ignore = "cargo xtask package-test"]
fn is_healthy_with_tls_and_a_generated_password() {
    if !has_tools(&TOOLS) {
        return;
    }
    let image = Image::unpack();
    let mut settings = with_data(&image);
    settings.mounts.push((image.volume("tls", DATA), TLS.into(), false));
    settings.environment = vec![
        "SKEP_AUTH=basic".into(),
        "SKEP_MANAGEMENT_PORT=9700".into(),
        format!("SKEP_TLS_CERT={TLS}/server.crt"),
        format!("SKEP_TLS_KEY={TLS}/server.key"),
    ];
    let mut container = image.create("skep", &settings);
    run(&mut container.shell(&format!("skep cluster certificates --hosts skep.test --out {TLS}")));
    container.start();
    container.wait_until_healthy(&image.config["Healthcheck"]["Test"]);
    let status = format!(
        "SKEP_PASSWORD=$(cat {DATA}/admin-password) skep status --username admin \
         --ca-cert {TLS}/api-ca.crt --server-name skep.test"
    );
    container.process().wait_until(|| container.shell(&status));
    container.stop();
}

#[test]
#[ignore = "cargo xtask package-test"]
fn has_public_cas_and_the_licences_of_its_libraries() {
    if !has_tools(&TOOLS) {
        return;
    }
    let image = Image::unpack();
    let read = |path: &str| std::fs::read_to_string(image.rootfs.join(path)).expect(path);
    let public = std::fs::read_dir("/usr/share/ca-certificates/mozilla").unwrap().count();
    let bundle = read("etc/ssl/certs/ca-certificates.crt");
    assert_eq!(bundle.matches("-----BEGIN CERTIFICATE-----").count(), public);
    for package in ["libc6", "libgcc-s1", "dash", "ca-certificates"] {
        assert!(read(&format!("usr/share/doc/{package}/copyright")).contains("Copyright"));
        assert!(read(&format!("var/lib/dpkg/status.d/{package}")).contains("\nVersion: "));
        assert!(read("usr/share/doc/skep/SOURCES.txt").contains(&format!("\n{package}: ")));
    }
}
