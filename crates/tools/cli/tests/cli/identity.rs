//! `skep can`.

use crate::server::Server;

#[test]
fn can_explains_its_result() {
    let server = Server::start(&["--in-memory"]);
    let (text, _) = server.text(&["can", "--client", "billing", "message:create", "paid"]);
    assert!(text.starts_with("yes\n  authorization checks are off"), "{text}");
    assert!(text.contains("no authorization grants MESSAGE:CREATE on 'paid' or '*'"), "{text}");
    let result = server.json(&["can", "ada", "CANCEL_PROCESS_INSTANCE"]);
    assert_eq!(result["permission"], "PROCESS_DEFINITION:CANCEL_PROCESS_INSTANCE");
    assert_eq!(server.exit_code(&["can", "ada", "READ"]), 3);
}
