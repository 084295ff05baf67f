//! Runs against a temporary git repository, with a shell script in place of Cargo.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use super::job::{Job, Needs};
use super::piece::{Evidence, Piece, Task};
use super::record::{self, Entry, Store, Verdict};
use super::runner::{Runner, Settings};
use super::scope::Scope;
use super::status::{self, State};
use super::table;
use crate::package::files;
use crate::shell;

/// Logs its arguments, and runs the script of its piece if there is one.
const CARGO: &str = r#"echo "$1$2" >> ../calls; if [ -f "../$1.sh" ]; then . "../$1.sh"; fi"#;

struct Fixture {
    folder: tempfile::TempDir,
    root: PathBuf,
    job: fn() -> Job,
}

/// The pieces `a`, `b` and `c`, which cover `src`.
fn three_pieces() -> Job {
    let mut scope = Scope::default();
    scope.include("src");
    let pieces = |seed| {
        ["a", "b", "c"].map(|it| Piece::Cargo(Task::cargo(&format!("{it} {seed}")))).to_vec()
    };
    Job { name: "sim".to_owned(), pieces: Box::new(pieces), scope, needs: Needs::default() }
}

fn sweep() -> Job {
    let piece = |name, seed| Task::cargo(&format!("{name} {seed}")).requiring(Evidence::Unreached);
    let pieces = move |seed| {
        vec![Piece::Cargo(piece("a", seed)), Piece::Cargo(piece("b", seed)), Piece::Coverage]
    };
    Job { pieces: Box::new(pieces), ..three_pieces() }
}

fn seed(new_seed: u64) -> Settings {
    Settings { new_seed, ..Settings::default() }
}

impl Fixture {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let fixture = Self { root: folder.path().join("repository"), folder, job: three_pieces };
        fixture.write(table::PAGE, "<!-- nightly -->\n<!-- /nightly -->\n");
        fixture.write(record::PATH, "");
        fixture.sh("git init -q && git config user.name test && git config user.email test@example.invalid");
        fixture.commit("src/lib.rs");
        fixture
    }

    fn write(&self, path: &str, text: &str) {
        files::write(&self.root.join(path), text).unwrap();
    }

    fn command(&self, script: &str) -> Command {
        let mut command = Command::new("sh");
        command.current_dir(&self.root).args(["-c", script, "sh"]);
        command.env("GIT_CONFIG_GLOBAL", "/dev/null").env_remove("GIT_DIR");
        command
    }

    fn sh(&self, script: &str) {
        shell::run_quietly(&mut self.command(script)).unwrap();
    }

    /// Changes a file, and commits everything.
    fn commit(&self, path: &str) {
        self.sh(&format!(
            "mkdir -p $(dirname {path}) && echo x >> {path} && git add -A && git commit -qm change"
        ));
    }

    fn script(&self, piece: &str, script: &str) {
        self.write(&format!("../{piece}.sh"), script);
    }

    fn store(&self) -> Store {
        Store::Tracked(self.root.clone())
    }

    /// The pieces that ran, each with its seed, and the problems.
    fn run_in(&self, store: &Store, settings: Settings) -> (String, String) {
        self.write("../calls", "");
        let cargo = || self.command(CARGO);
        let mut runner = Runner::new(&self.root, self.folder.path(), store, settings, &cargo);
        let problems = runner.run(&[()], |()| Ok((self.job)())).unwrap();
        let calls = files::read(&self.root.join("../calls")).unwrap();
        (calls.trim().replace('\n', " "), problems.join("\n"))
    }

    fn run(&self, settings: Settings) -> (String, String) {
        self.run_in(&self.store(), settings)
    }

    fn calls(&self, new_seed: u64) -> String {
        self.run(seed(new_seed)).0
    }

    fn state(&self) -> State {
        status::of(&self.root, &(self.job)(), &self.store()).unwrap().state
    }

    fn details(&self) -> String {
        status::of(&self.root, &(self.job)(), &self.store()).unwrap().details.join("\n")
    }

    fn entries(&self) -> Vec<Entry> {
        self.store().entries("sim").unwrap()
    }

    fn page(&self) -> String {
        files::read(&self.root.join(table::PAGE)).unwrap()
    }
}

#[test]
fn a_result_counts_until_covered_code_changes() {
    let fixture = Fixture::new();
    assert_eq!(fixture.state(), State::Incomplete);
    assert_eq!(fixture.run(seed(1)), ("a1 b1 c1".to_owned(), String::new()));
    assert!(fixture.page().contains("| `sim` | passed, 3 pieces |"));
    assert!(fixture.page().contains("| `fuzz` | no result |"));
    fixture.commit("docs/other.txt");
    fixture.commit("src/README.md");
    assert_eq!((fixture.state(), fixture.calls(2)), (State::Passed, String::new()));

    fixture.sh("git mv src/lib.rs moved.rs && git commit -qm move");
    assert_eq!(fixture.state(), State::Outdated);
    assert!(fixture.details().contains("src/lib.rs changed since"));
    assert_eq!((fixture.calls(3), fixture.state()), ("a3 b3 c3".to_owned(), State::Passed));
    assert_eq!(fixture.run(Settings { again: true, ..seed(4) }).0, "a4 b4 c4");
    assert_eq!(fixture.run(Settings { seed: Some(9), ..seed(5) }).0, "a9 b9 c9");
    assert_eq!(fixture.entries().len(), 3);
}

#[test]
fn an_interrupted_piece_is_no_result_and_a_new_clone_resumes() {
    let mut fixture = Fixture::new();
    fixture.script("b", "kill -9 $$");
    let (calls, problems) = fixture.run(seed(1));
    assert!(calls == "a1 b1" && problems.contains("interrupted"), "{calls}: {problems}");
    assert_eq!((fixture.state(), fixture.entries().len()), (State::Incomplete, 1));
    assert!(fixture.page().contains("incomplete (1 of 3 pieces passed)"));

    fixture.script("b", "");
    fixture.commit("unrelated");
    fixture.sh("git clone -q . ../clone");
    fixture.root.set_file_name("clone");
    assert_eq!((fixture.calls(2), fixture.state()), ("b1 c1".to_owned(), State::Passed));
}

#[test]
fn pieces_of_different_code_do_not_add_up() {
    let fixture = Fixture::new();
    fixture.script("c", "kill $$");
    assert_eq!(fixture.calls(1), "a1 b1 c1");
    fixture.commit("src/lib.rs");
    fixture.script("b", "kill $$");
    assert_eq!(fixture.run(Settings { seed: Some(1), ..seed(2) }).0, "a1 b1");
    assert_eq!((fixture.state(), fixture.entries().len()), (State::Incomplete, 1));
}

#[test]
fn a_failure_stays_until_it_passes_with_its_seed() {
    let fixture = Fixture::new();
    fixture.script("b", "exit 3");
    assert_eq!((fixture.calls(1), fixture.state()), ("a1 b1 c1".to_owned(), State::Failed));
    assert!(fixture.page().contains("FAILED (2 of 3 pieces passed)"));
    assert!(fixture.page().contains("cargo b 1 (exit status: 3)"));
    let (store, cargo) = (fixture.store(), || fixture.command(CARGO));
    let runner = Runner::new(&fixture.root, fixture.folder.path(), &store, seed(2), &cargo);
    assert_eq!(runner.plan(&(fixture.job)()).unwrap()[1].label(), "cargo b 1");
    assert_eq!(fixture.calls(2), "b1");
    assert_eq!(fixture.run(Settings { again: true, ..seed(2) }).0, "a1 c1 b1");
    let (calls, problems) = fixture.run(Settings { seed: Some(5), ..seed(2) });
    assert!(calls.is_empty() && problems.contains("--seed 1"), "{calls}: {problems}");

    fixture.commit("src/lib.rs");
    assert_eq!(fixture.state(), State::Failed);
    fixture.script("b", "echo SKIPPED b: no root");
    assert_eq!((fixture.calls(3), fixture.state()), ("b1 a1 c1".to_owned(), State::Failed));
    fixture.script("b", "");
    assert_eq!((fixture.calls(4), fixture.state()), ("b1".to_owned(), State::Passed));
}

#[test]
fn a_failure_outlives_its_piece() {
    let mut fixture = Fixture::new();
    fixture.script("b", "exit 3");
    fixture.calls(1);
    fixture.job = || Job {
        pieces: Box::new(|it| (three_pieces().pieces)(it)[..1].to_vec()),
        ..three_pieces()
    };
    assert_eq!((fixture.calls(2), fixture.state()), (String::new(), State::Failed));
    assert!(fixture.details().contains("no longer a piece: cargo b 1"));
}

#[test]
fn uncommitted_code_is_not_recorded() {
    for change in ["echo y >> src/lib.rs", "touch src/new.rs", "git rm -q src/lib.rs"] {
        let fixture = Fixture::new();
        fixture.sh(change);
        let (calls, problems) = fixture.run(seed(1));
        assert!(calls.is_empty() && problems.contains("uncommitted"), "{change}: {problems}");
        assert_eq!(fixture.run_in(&Store::in_memory(), seed(1)).0, "a1 b1 c1");
        assert_eq!(fixture.entries(), []);
    }
}

#[test]
fn an_edit_outdates_a_result_and_a_run_without_the_record_runs_everything() {
    let fixture = Fixture::new();
    fixture.calls(1);
    assert_eq!(fixture.run_in(&Store::in_memory(), seed(2)).0, "a2 b2 c2");
    fixture.write("src/lib.rs", "edited");
    assert_eq!(fixture.state(), State::Outdated);
}

#[test]
fn a_piece_during_which_covered_code_changes_is_discarded() {
    for change in [
        "echo y >> src/lib.rs",
        "echo y >> src/lib.rs && git commit -qam change",
        "git commit -q --amend -m rebased",
        // An edit that is undone; `touch` makes the test independent of the clock's resolution.
        "echo y >> src/lib.rs && git checkout -q src && touch -t 200001010000 src/lib.rs",
    ] {
        let fixture = Fixture::new();
        fixture.script("b", change);
        let (calls, problems) = fixture.run(seed(1));
        assert!(calls == "a1 b1" && problems.contains("code changed"), "{change}: {problems}");
        assert_eq!(fixture.entries().len(), 1, "{change}");
    }
    let fixture = Fixture::new();
    fixture.script("b", "echo y > other && git add -A && git commit -qm other");
    assert_eq!((fixture.calls(1), fixture.state()), ("a1 b1 c1".to_owned(), State::Passed));
}

#[test]
fn a_commit_that_is_not_in_the_history_is_outdated() {
    let mut fixture = Fixture::new();
    fixture.calls(1);
    fixture.commit("unrelated");
    fixture.sh("git clone -q --depth 1 \"file://$PWD\" ../shallow");
    fixture.sh("git checkout -q --orphan rebased && git commit -qm rebased");
    for clone in ["repository", "shallow"] {
        fixture.root.set_file_name(clone);
        assert_eq!(fixture.state(), State::Outdated, "{clone}");
        assert!(fixture.details().contains("is not in the history"), "{clone}");
    }
}

#[test]
fn the_budget_defers_pieces_that_are_not_expected_to_fit() {
    const HOUR: u64 = 3600;
    let fixture = Fixture::new();
    let within = |seconds| Settings { budget: Some(Duration::from_secs(seconds)), ..seed(1) };
    let (calls, problems) = fixture.run(within(0));
    assert!(calls.is_empty() && problems.contains("3 pieces did not fit"), "{problems}");

    assert_eq!(fixture.run(within(HOUR)).0, "a1 b1 c1");
    let mut entries = fixture.entries();
    entries[1].seconds = 10 * HOUR;
    fixture.store().replace("sim", entries).unwrap();
    fixture.commit("src/lib.rs");
    let (calls, problems) = fixture.run(within(HOUR));
    assert!(calls == "a1 c1" && problems.contains("600 min"), "{calls}: {problems}");
    assert_eq!(fixture.state(), State::Incomplete);
    assert_eq!((fixture.calls(2), fixture.state()), ("b1".to_owned(), State::Passed));
}

#[test]
fn a_step_that_cannot_run_is_recorded_with_the_reason_and_tried_again() {
    let mut fixture = Fixture::new();
    fixture.job =
        || Job { needs: Needs { programs: &["no-such-program"], probes: &[] }, ..three_pieces() };
    assert_eq!((fixture.calls(1), fixture.state()), (String::new(), State::CannotRun));
    assert!(fixture.page().contains("cannot run: needs no-such-program on PATH (0 of 3"));

    fixture.job = || Job {
        needs: Needs { programs: &["sh"], probes: &[(&["false"], "no database")] },
        ..three_pieces()
    };
    assert_eq!((fixture.calls(1), fixture.state()), (String::new(), State::CannotRun));
    assert!(fixture.page().contains("cannot run: no database"));

    fixture.job = three_pieces;
    fixture.script("c", &format!("echo 'SKIPPED c: no {}/a|b' >&2", fixture.root.display()));
    assert_eq!((fixture.calls(1), fixture.state()), ("a1 b1 c1".to_owned(), State::CannotRun));
    assert!(fixture.page().contains(r"| cannot run: c: no a\|b (2 of 3 pieces passed) |"));
    fixture.script("c", "");
    assert_eq!((fixture.calls(1), fixture.state()), ("c1".to_owned(), State::Passed));
}

#[test]
fn the_table_names_skipped_tests() {
    let mut fixture = Fixture::new();
    fixture.job = || {
        let pieces = |_| vec![Piece::Cargo(Task { may_skip: true, ..Task::cargo("a") })];
        Job { pieces: Box::new(pieces), scope: Scope::everything(), ..three_pieces() }
    };
    fixture.script("a", "echo SKIPPED tck::tck: needs the TCK");
    assert_eq!((fixture.calls(1), fixture.state()), ("a".to_owned(), State::Passed));
    assert!(fixture.page().contains("| `sim` | passed, 1 skipped |"));
    assert!(fixture.page().contains("- `sim` skipped tck::tck: needs the TCK\n"));
}

#[test]
fn a_sweep_fails_if_all_its_pieces_miss_the_same_pair() {
    let fixture = Fixture { job: sweep, ..Fixture::new() };
    fixture.script("a", r#"echo 'not reached: ["kill", "pause"]'"#);
    fixture.script("b", "exit 1");
    fixture.calls(1);
    assert_eq!(fixture.entries().len(), 2);
    fixture.script("b", r#"echo 'not reached: ["pause", "skew"]'"#);
    assert_eq!((fixture.calls(2), fixture.state()), ("b1".to_owned(), State::Failed));
    let last = fixture.entries().pop().unwrap();
    assert_eq!((last.result, last.notes), (Verdict::Failed, vec!["never reached: pause".into()]));

    fixture.commit("src/lib.rs");
    fixture.script("b", r#"echo 'not reached: ["skew"]'"#);
    assert_eq!((fixture.calls(3), fixture.state()), ("a1 b1".to_owned(), State::Passed));
}

#[test]
fn a_run_repairs_the_table_and_rejects_a_damaged_record() {
    let fixture = Fixture::new();
    fixture.calls(1);
    let (page, text) = (fixture.page(), files::read(&fixture.root.join(record::PATH)).unwrap());
    fixture.sh("git checkout -q docs/reliability.md");
    assert_eq!((fixture.calls(2), fixture.page()), (String::new(), page.clone()));

    let entries = fixture.entries();
    let commit = entries[0].commit.as_str();
    for (from, to) in [("passed", "fine"), (commit, "HEAD"), ("\"sim\"", "\"x\""), ("}\n", "\n")] {
        let error = table::render(&page, &text.replace(from, to)).unwrap_err();
        assert!(error.starts_with(record::PATH), "{error}");
    }
}

#[test]
fn a_second_run_is_locked_out() {
    let folder = tempfile::tempdir().unwrap();
    let _first = super::lock(folder.path()).unwrap();
    assert!(super::lock(folder.path()).unwrap_err().contains("another nightly run"));
}
