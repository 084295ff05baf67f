//! Generated certificates.

use std::os::unix::fs::PermissionsExt;

use super::*;

fn node(name: &str) -> Subject {
    Subject::Node(name.into())
}

#[test]
fn openssl_accepts_them_also_from_a_reloaded_ca() {
    if !has_openssl() {
        return;
    }
    let folder = Folder::generated();
    folder.request(vec![node("c")]).issue().unwrap();
    for arguments in [
        "cluster-ca.crt -purpose sslserver node-a.crt node-c.crt",
        "cluster-ca.crt -purpose sslclient node-a.crt node-c.crt",
        "api-ca.crt -purpose sslserver -verify_hostname localhost -verify_ip 127.0.0.1 server.crt",
        "api-ca.crt -purpose sslclient client-worker.crt",
    ] {
        folder.openssl(&format!("verify -x509_strict -CAfile {arguments}"));
    }
}

#[test]
fn only_a_renewal_replaces_files_and_never_the_ca() {
    let folder = Folder::generated();
    let (ca, first) = (folder.read("cluster-ca.key"), folder.read("node-a.crt"));
    let request = folder.request(vec![node("c"), node("a")]);
    assert_error(request.issue(), "node-a.crt exists; replace it with --renew");
    assert!(!folder.path("node-c.crt").exists());

    let issued = Request { renews: true, days: u32::MAX, ..request }.issue().unwrap();
    assert_eq!(issued.iter().map(|it| it.kind).collect::<Vec<_>>(), ["node", "node"]);
    assert!(folder.read("cluster-ca.key") == ca && folder.read("node-a.crt") != first);
    let expiry = |stem| folder.pair(stem).load().unwrap().chain[0].not_after;
    assert_eq!(expiry("node-a"), expiry("cluster-ca"));
    for key in ["cluster-ca.key", "api-ca.key", "node-a.key", "server.key"] {
        assert_eq!(fs::metadata(folder.path(key)).unwrap().permissions().mode() & 0o777, 0o600);
    }
}

#[test]
fn a_lost_ca_is_not_replaced_silently() {
    let folder = Folder::generated();
    let request = folder.request(vec![node("c")]);
    fs::remove_file(folder.path("cluster-ca.key")).unwrap();
    assert_error(request.issue(), "cluster-ca.key is missing");
    fs::remove_file(folder.path("cluster-ca.crt")).unwrap();
    assert_error(request.issue(), "a new CA would not match node-a.crt");
    folder.write("cluster-ca.crt", folder.read("api-ca.crt"));
    folder.write("cluster-ca.key", folder.read("api-ca.key"));
    assert_error(request.issue(), "was not created by this command");
}

#[test]
fn invalid_names_write_nothing() {
    let folder = Folder::empty();
    for (subject, expected) in [
        (node("../a"), "not a valid node name"),
        (node(""), "not a valid node name"),
        (node("a"), "node-a is named twice"),
        (Subject::Server(vec!["https://skep:8080".into()]), "leave out the scheme and the port"),
    ] {
        assert_error(folder.request(vec![node("a"), subject]).issue(), expected);
    }
    assert_eq!(fs::read_dir(folder.0.path()).unwrap().count(), 0);
}
