//! `COMPAT.md` has a row for every endpoint and call that is served, and names nothing that is not there. Each of them is
//! called by a test, or by the official clients of `tests/compat`; behind what it says of BPMN stand golden scripts.

use std::collections::BTreeSet;
use std::path::Path;

use super::Tree;

const PAGE: &str = "COMPAT.md";
const ROUTES: &str = "crates/surface/gateway/src/transport/rest";
const CALLS: &str = "proto/gateway.proto";
const SCRIPTS: &str = "crates/pure/engine/tests/scripts";

/// A table of the page: its heading, where it is said what there is, and that.
type Table = (&'static str, &'static str, BTreeSet<String>);

fn tables(tree: &Tree) -> [Table; 2] {
    // The table of routes includes those of the modules beside it.
    let is_module = |path: &Path| path.parent() == Some(Path::new(ROUTES));
    let modules = tree.sources.iter().filter(|it| is_module(&it.path) && !it.is_test());
    let endpoints = modules.filter_map(|it| it.text()).flat_map(endpoints).collect();
    [("REST v2", ROUTES, endpoints), ("gRPC", CALLS, calls(tree.text(CALLS)))]
}

pub(super) fn check(tree: &Tree, offences: &mut Vec<String>) {
    let page = tree.text(PAGE);
    let tests = tree.sources.iter().filter(|source| source.is_test());
    let tests: String = tests.filter_map(|source| source.text()).collect();
    let names = plain(&tests);
    for (heading, source, there) in tables(tree) {
        let is_called = |name: &&String| {
            if name.contains(' ') {
                tests.contains(&address(name))
            } else {
                names.contains(&plain(name))
            }
        };
        let uncalled = there.iter().filter(|name| !is_called(name));
        offences.extend(uncalled.map(|it| format!("{source}: no test calls `{it}`; write one")));
        compare(&there, &told(page, heading, 1), offences);
    }
    for folder in told(page, "BPMN", 3) {
        let inside = format!("{SCRIPTS}/{folder}");
        if !tree.sources.iter().any(|source| source.path.starts_with(&inside)) {
            offences.push(format!("{PAGE}: there are no golden scripts in `{folder}`"));
        }
    }
}

/// Gives what has no row one of its own, at the end of its table; people put it where it belongs and say more.
pub(super) fn fix(tree: &Tree) -> Result<(), String> {
    let mut page = tree.text(PAGE).to_owned();
    for (heading, _, there) in tables(tree) {
        let told = told(&page, heading, 1);
        let rows = there.difference(&told).map(|name| format!("| `{name}` | |\n"));
        page = with_rows(&page, heading, &rows.collect::<String>());
    }
    std::fs::write(tree.root.join(PAGE), page)
        .map_err(|error| format!("cannot write {PAGE}: {error}"))
}

fn with_rows(page: &str, heading: &str, rows: &str) -> String {
    let table = page.find(&format!("\n## {heading}")).unwrap_or(page.len());
    let (before, table) = page.split_at(table);
    match table.split_once("|\n\n") {
        Some((table, behind)) => format!("{before}{table}|\n{rows}\n{behind}"),
        None => page.to_owned(),
    }
}

fn compare(there: &BTreeSet<String>, told: &BTreeSet<String>, offences: &mut Vec<String>) {
    for name in there.difference(told) {
        offences.push(format!(
            "{PAGE}: `{name}` is served and has no row. Let `cargo xtask tidy --fix` write one, then say what there is to know"
        ));
    }
    for name in told.difference(there) {
        offences.push(format!("{PAGE}: `{name}` is not served; take it out"));
    }
}

/// What stands between backticks in a column of the table under a heading. A path without a method has that of the path
/// before it.
fn told(page: &str, heading: &str, column: usize) -> BTreeSet<String> {
    let section = page.split("\n## ").find(|section| section.starts_with(heading));
    let rows = section.unwrap_or("").lines().filter(|line| line.starts_with('|'));
    let mut told = BTreeSet::new();
    for row in rows {
        let mut method = "";
        for name in row.split('|').nth(column).unwrap_or("").split('`').skip(1).step_by(2) {
            if name.starts_with('/') {
                told.insert(format!("{method} {name}"));
            } else {
                told.insert(name.to_owned());
                method = name.split(' ').next().unwrap_or("");
            }
        }
    }
    told
}

/// The routes of the second version, as `METHOD /path/{key}`.
fn endpoints(routes: &str) -> BTreeSet<String> {
    let endpoint = |literal: &str| {
        let (method, path) = literal.split_once(" /v2")?;
        method.bytes().all(|it| it.is_ascii_uppercase()).then_some(())?;
        let parts = path.split('/').map(|part| if part.starts_with('{') { "{key}" } else { part });
        Some(format!("{method} {}", parts.collect::<Vec<_>>().join("/")))
    };
    routes.split('"').skip(1).step_by(2).filter_map(endpoint).collect()
}

/// The part of an endpoint that whoever calls it has to write: all of it, or what stands beside its last key.
fn address(endpoint: &str) -> String {
    let path = endpoint.split(' ').nth(1).unwrap_or("");
    match path.rsplit_once("{key}") {
        None => format!("/v2{path}"),
        Some((before, "")) => before.rsplit("{key}").next().unwrap_or("").to_owned(),
        Some((_, behind)) => behind.to_owned(),
    }
}

fn calls(proto: &str) -> BTreeSet<String> {
    let calls = proto.lines().filter_map(|line| line.trim().strip_prefix("rpc "));
    calls.filter_map(|call| Some(call.split_once('(')?.0.to_owned())).collect()
}

/// The same for `CompleteJob`, `completeJob` and `complete_job`.
fn plain(name: &str) -> String {
    name.replace('_', "").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(names: &[&str]) -> BTreeSet<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn routes_and_rows_say_the_same() {
        let routes = r#"route("GET /v1/topology", "Old", cluster::topology),
            route("PATCH /v2/jobs/{jobKey}", "Update", jobs::update),
            lookup("GET /v2/forms/{id}/x", "Get", Op::Get), route("PUT /v2/forms/{id}/x", "", put),
            route("DELETE /v2/user-tasks/{userTaskKey}/assignee", "Unassign", tasks::unassign)"#;
        let page = "## REST v2\n\n| endpoint | |\n|---|---|\n| `GET /forms/{key}/x`, `PUT /forms/{key}/x` | `no` |\n\
            | `PATCH /jobs/{key}`, `DELETE /user-tasks/{key}/assignee` | |\n## gRPC\n| `Topology` |";
        assert_eq!(endpoints(routes), told(&format!("\n{page}"), "REST v2", 1));
        assert_eq!(told(page, "gRPC", 1), set(&["Topology"]));
        let page = "\n## REST v2\n| `POST /a`, `/b` |";
        assert_eq!(told(page, "REST v2", 1), set(&["POST /a", "POST /b"]));
    }

    #[test]
    fn a_row_comes_to_the_end_of_its_table() {
        let page =
            "# A\n\n## BPMN\n| x |\n\n## gRPC (a)\n\n| call | |\n|---|---|\n| `A` | |\n\nMore.\n";
        let longer = with_rows(page, "gRPC", "| `B` | |\n");
        assert_eq!(longer, page.replace("| `A` | |\n", "| `A` | |\n| `B` | |\n"));
        assert_eq!(with_rows(page, "gRPC", ""), page);
        assert_eq!(with_rows(page, "REST", "| `B` | |\n"), page);
    }

    #[test]
    fn a_call_is_known_by_what_stands_beside_its_key() {
        let known = ["GET /topology", "GET /forms/{key}", "POST /jobs/{key}/error"].map(address);
        assert_eq!(known, ["/v2/topology", "/forms/", "/error"]);
        assert_eq!(calls("  rpc CompleteJob(A) returns (B) {}\n"), set(&["CompleteJob"]));
        assert_eq!(
            (plain("CompleteJob"), plain("complete_job")),
            ("completejob".into(), "completejob".into())
        );
    }
}
