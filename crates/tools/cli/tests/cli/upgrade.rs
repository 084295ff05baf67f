//! The feature level, as an operator checks it during an upgrade.

use crate::server::Server;

#[test]
fn status_shows_a_held_feature_level() {
    let server = Server::start(&["--max-feature-level", "1"]);
    let status = ["status", "--management", &server.management.to_string()];
    let (text, _) = server.text(&status);
    assert!(text.contains("feature level 1 of 5; a rollback is possible"), "{text}");
    assert_eq!(server.json(&status)["upgrade"]["featureLevel"], 1);
}
