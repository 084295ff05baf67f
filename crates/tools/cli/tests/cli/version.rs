//! Every interface reports the same version and commit.

use std::time::Duration;

use serde_json::Value;
use skep_terminal::http;

use crate::server::Server;

#[test]
fn the_flag_the_topology_and_the_console_agree() {
    let server = Server::start(&["--in-memory"]);
    let (version, commit) = (env!("CARGO_PKG_VERSION"), option_env!("SKEP_BUILD_COMMIT"));
    let printed = server.text(&["--version"]).0;
    assert_eq!(printed, format!("skep {version} ({})\n", commit.unwrap_or("unknown")));

    let full = commit.map_or(version.to_owned(), |it| format!("{version}+{it}"));
    let get = |path| {
        let response = http::request(server.rest, "GET", path, None, Duration::from_secs(60));
        serde_json::from_str::<Value>(&response.unwrap().1).unwrap()
    };
    for topology in [get("/v2/topology"), server.json(&["status"])] {
        assert_eq!(topology["brokers"][0]["skepVersion"], full);
        assert_eq!(topology["brokers"][0]["version"], "8.10.0");
    }
    assert!(server.text(&["status"]).0.contains(&full));
    assert_eq!(get("/console/api/cluster")["version"], full);
}
