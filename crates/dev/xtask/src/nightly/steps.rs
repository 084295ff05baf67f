//! The steps: their pieces, what they cover, and what they need.

use std::path::Path;

use clap::ValueEnum;

use super::job::{Job, Needs, Plan};
use super::names;
use super::piece::{Evidence, Piece, Task};
use super::scope::{self, Scope};
use crate::bench::history::BASELINE;
use crate::package::files;
use crate::upgrade_test::RELEASES;
use crate::workspace::{self, Package};

/// Seeds of a sweep: as many as the simulator needs to reach every pair of operations and faults.
pub(super) const SWEEP_SEEDS: u64 = 10_000;

/// Seeds of one piece of the sweep.
const PIECE_SEEDS: u64 = 500;

/// Random models that are compared with Operaton, and as many that are moved from it; each takes a second or two.
const MODELS: u64 = 500;

/// Models of one piece, which starts an Operaton of its own.
const PIECE_MODELS: u64 = 100;

/// Instances that are imported from Operaton and run to their end.
const IMPORTED: u64 = 10_000;

/// Instances of the long history: what one server writes in a quarter of an hour.
const HISTORY_INSTANCES: u64 = 10_000_000;

/// Makes Cargo run a test binary under Memcheck.
const MEMCHECK: &str = "target.\"cfg(all())\".runner=\"valgrind --error-exitcode=99 --leak-check=full \
                        --show-leak-kinds=definite --errors-for-leak-kinds=definite\"";

const XTASK: &str = "crates/dev/xtask/src";
const SYSTEM_TESTS: &str = "crates/dev/system-tests/tests/system";

/// A step, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Step {
    Verify,
    Advisories,
    Long,
    Valgrind,
    Sim,
    Mutations,
    Size,
    Counts,
    History,
    Crash,
    Cluster,
    Chaos,
    Upgrade,
    S3,
    Login,
    Operaton,
    FeelOracle,
    Placement,
    Kubernetes,
    Runtimes,
    Launchers,
    Libraries,
    Fuzz,
}

/// What a step covers, besides the modules of its tasks.
enum Input {
    Everything,
    Crate(&'static str),
    /// A crate with the dependencies of its tests.
    Tests(&'static str),
    /// The crates that have a long test.
    LongTests,
    Server,
    /// A module of the system tests.
    SystemTest(&'static str),
    /// A path that neither Cargo nor a relative path in a source reveals.
    Path(&'static str),
}

impl Step {
    pub(super) fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    /// Resolves it against the checkout.
    pub(super) fn job(self, root: &Path) -> Result<Job, String> {
        let mut packages = workspace::metadata_at(root)?.packages;
        if self == Self::Fuzz {
            packages.extend(workspace::metadata_at(&root.join("fuzz"))?.packages);
        }
        let pieces = self.plan(root, &packages)?;
        if pieces(0).is_empty() {
            return Err(format!("the step {} has nothing to run", self.name()));
        }
        let scope = self.scope(root, &packages, &pieces(0))?;
        Ok(Job { name: self.name(), pieces, scope, needs: self.needs() })
    }

    fn plan(self, root: &Path, packages: &[Package]) -> Result<Plan, String> {
        let only = |task: &str, names: Vec<String>| {
            fixed(names.iter().map(|name| xtask(task).with("--only").with(name)))
        };
        Ok(match self {
            // Its tests may skip the public data that is kept outside the repository.
            Self::Verify => fixed([Task { may_skip: true, ..xtask("verify") }]),
            Self::Advisories => fixed([xtask("deny --advisories")]),
            Self::Long => fixed(long_tests(root, packages)?.into_iter().map(|(_, task)| task)),
            Self::Valgrind => fixed([memcheck()]),
            Self::Sim => Box::new(sweep),
            // The seed budget of the mutations is measured from the default seed.
            Self::Mutations => fixed(names::mutations(root)?.into_iter().map(|name| {
                xtask("sim --mutations --only").with(&name).requiring(Evidence::Text(name))
            })),
            Self::Size => fixed([xtask("size")]),
            // It measures the binary of `size`: another setting would repeat the link-time optimisation.
            Self::Counts => {
                fixed([Task { needs_console: true, ..xtask("bench --counts --check") }])
            }
            // One piece, because all parts share the fill. The console is there for the same reason as above.
            Self::History => {
                let task = xtask(&format!("bench --view --instances {HISTORY_INSTANCES}"));
                fixed([Task { needs_console: true, ..task }])
            }
            Self::Crash => seeded("crash-test --rounds 50"),
            Self::Cluster => {
                let names = names::cluster_scenarios(root)?;
                Box::new(move |seed| {
                    let task = |name| xtask(&format!("cluster-test --seed {seed} --only {name}"));
                    names.iter().map(task).map(Piece::Cargo).collect()
                })
            }
            Self::Chaos => only("chaos-test", names::experiments(root)?),
            Self::Upgrade => fixed(RELEASES.map(|it| xtask("upgrade-test --from").with(it))),
            Self::S3 => only("backup-test", crate::backup_test::parts()),
            Self::Login => fixed([xtask("login-test")]),
            Self::Operaton => Box::new(operaton),
            Self::FeelOracle => seeded("feel-oracle"),
            Self::Placement => fixed([xtask("placement-test")]),
            Self::Kubernetes => only("kube-test", names::kubernetes_scenarios(root)?),
            Self::Runtimes => only("runtime-test", names::runtime_scenarios(root)?),
            Self::Launchers => fixed([xtask("launcher-test --build")]),
            Self::Libraries => fixed([xtask("library-test").requiring(Evidence::PassedTest)]),
            Self::Fuzz => only("fuzz", names::fuzz_targets(root)?),
        })
    }

    fn inputs(self) -> &'static [Input] {
        use Input::{Crate, Everything, LongTests, Path, Server, SystemTest, Tests};
        match self {
            Self::Verify => &[Everything],
            Self::Advisories => &[Path("Cargo.lock"), Path("deny.toml")],
            Self::Long => &[LongTests],
            Self::Valgrind => &[Tests("skep-view")],
            Self::Sim | Self::Mutations => &[Crate("skep-sim")],
            Self::Size | Self::Counts => &[Server, Path(crate::size::PAGE)],
            Self::Crash => &[Server, SystemTest("crash")],
            Self::Cluster | Self::Upgrade => &[Server, SystemTest("cluster")],
            Self::Chaos | Self::History => &[Server],
            Self::S3 => &[Server, SystemTest("backup")],
            Self::Login => &[Server, Path("examples")],
            Self::Operaton => {
                &[Server, Path("tests/compat/operaton"), Path("docs/migrating-from-camunda-7.md")]
            }
            Self::FeelOracle => &[
                Tests("skep-random"),
                Crate("skep-dmn"),
                Path("crates/dev/random/examples"),
                Path("tests/compat/feel-scala"),
                Path("docs/reference/feel.md"),
            ],
            Self::Placement => &[
                Server,
                Path("tests/compat/placement"),
                Path("tests/compat/contract"),
                Path("tests/compat/camunda8"),
            ],
            Self::Kubernetes => {
                &[Server, SystemTest("kube"), Path("deploy/helm"), Path("docs/chaos/kubernetes.md")]
            }
            Self::Runtimes => &[
                Server,
                Path("tests/runtimes"),
                Path("deploy"),
                Path("docs/operating/installing.md"),
            ],
            Self::Launchers => &[
                Server,
                Path("tests/launchers"),
                Path("packages"),
                Path("examples/testing"),
                Path("docs/testing.md"),
                Path("docs/operating/exporters.md"),
            ],
            Self::Libraries => &[
                Tests("skep-feel"),
                Tests("skep-dmn"),
                Tests("skep-client"),
                Path("crates/feel/tests"),
                Path("crates/dmn/tests"),
                Path("crates/client/tests"),
                Path("crates/runtime/http/tests"),
            ],
            Self::Fuzz => &[Crate("skep-fuzz"), Path("fuzz/examples")],
        }
    }

    fn needs(self) -> Needs {
        let programs = |programs| Needs { programs, probes: &[] };
        match self {
            Self::Verify => {
                programs(&["node", "npm", "python3", "go", "java", "mvn", "helm", "promtool"])
            }
            Self::Advisories => Needs {
                programs: &["cargo-deny"],
                probes: &[(
                    &["cargo", "deny", "--locked", "fetch", "db"],
                    "the advisory database cannot be fetched",
                )],
            },
            Self::Valgrind => programs(&["valgrind"]),
            Self::Counts => programs(&["node", "npm", "valgrind"]),
            Self::Size => programs(&["node", "npm", "strip"]),
            Self::History => Needs {
                programs: &["node", "npm"],
                probes: &[(&["git", "cat-file", "-e", BASELINE], "needs the git history")],
            },
            Self::Upgrade => Needs {
                programs: &[],
                probes: &[(
                    &["git", "cat-file", "-e", "11899db^{commit}"],
                    "needs the git history",
                )],
            },
            Self::S3 => programs(&["weed"]),
            Self::Login => programs(&["java", "mvn", "curl", "node", "npm", "python3", "go"]),
            Self::Operaton => programs(&["java", "mvn", "curl", "python3"]),
            Self::FeelOracle => programs(&["java", "mvn"]),
            Self::Placement => programs(&["python3"]),
            Self::Kubernetes => Needs {
                programs: &[
                    "etcd",
                    "kube-apiserver",
                    "kube-controller-manager",
                    "kube-scheduler",
                    "kubectl",
                    "helm",
                    "bwrap",
                ],
                probes: &[(&["unshare", "--net", "true"], "needs network namespaces")],
            },
            Self::Runtimes => Needs {
                programs: &[
                    "qemu-system-x86_64",
                    "mmdebstrap",
                    "docker-compose",
                    "kubelet",
                    "helm",
                ],
                probes: &[(&["unshare", "--net", "true"], "needs network namespaces")],
            },
            Self::Launchers => programs(&["python3", "node", "npm", "java", "mvn"]),
            Self::Fuzz => programs(&["cargo-fuzz"]),
            Self::Long
            | Self::Sim
            | Self::Mutations
            | Self::Crash
            | Self::Cluster
            | Self::Chaos
            | Self::Libraries => Needs::default(),
        }
    }

    fn scope(self, root: &Path, packages: &[Package], pieces: &[Piece]) -> Result<Scope, String> {
        let mut scope = Scope::default();
        for input in self.inputs() {
            match input {
                Input::Everything => return Ok(Scope::everything()),
                Input::Crate(name) => scope.add_crate(root, packages, name, false)?,
                Input::Tests(name) => scope.add_crate(root, packages, name, true)?,
                Input::LongTests => {
                    for (package, _) in long_tests(root, packages)? {
                        scope.add_crate(root, packages, &package.name, true)?;
                        scope.include(scope::folder_of(root, package)?.join("tests"));
                    }
                }
                Input::Server => {
                    scope.add_crate(root, packages, "skep-cli", false)?;
                    // The tasks start servers with it.
                    scope.add_crate(root, packages, "skep-system-tests", false)?;
                    // The lab embeds models by their path from the root.
                    scope.include("models");
                    scope.exclude("console/test");
                }
                Input::SystemTest(module) => {
                    scope.add_crate(root, packages, "skep-system-tests", true)?;
                    scope.add_module(root, SYSTEM_TESTS, module)?;
                    scope.include(Path::new(SYSTEM_TESTS).join("main.rs"));
                }
                Input::Path(path) if root.join(path).exists() => scope.include(path),
                Input::Path(path) => return Err(format!("{path} is gone; adapt {}", file!())),
            }
        }
        let main = files::read(&root.join(XTASK).join("main.rs"))?;
        for task in super::table::distinct(pieces.iter().filter_map(task_name)) {
            let module = module_of(&main, &task);
            let module =
                module.ok_or_else(|| format!("cannot find the module of the task {task}"))?;
            scope.add_module(root, XTASK, module)?;
        }
        scope.add_references(root)?;
        Ok(scope)
    }
}

fn xtask(words: &str) -> Task {
    Task::cargo(&format!("xtask {words}"))
}

fn fixed(tasks: impl IntoIterator<Item = Task>) -> Plan {
    let pieces: Vec<_> = tasks.into_iter().map(Piece::Cargo).collect();
    Box::new(move |_| pieces.clone())
}

fn seeded(task: &'static str) -> Plan {
    Box::new(move |seed| vec![Piece::Cargo(xtask(&format!("{task} --seed {seed}")))])
}

/// A piece is too small for the simulator's own coverage check, so the last one makes it for all.
fn sweep(seed: u64) -> Vec<Piece> {
    let firsts = (0..SWEEP_SEEDS / PIECE_SEEDS).map(|number| seed + number * PIECE_SEEDS);
    let task = |first| xtask(&format!("sim --seed {first} --seeds {PIECE_SEEDS} --coverage"));
    let pieces = firsts.map(|first| Piece::Cargo(task(first).requiring(Evidence::Unreached)));
    pieces.chain([Piece::Coverage]).collect()
}

fn operaton(seed: u64) -> Vec<Piece> {
    let firsts = (0..MODELS / PIECE_MODELS).map(|number| seed + number * PIECE_MODELS);
    let random = |first| {
        xtask(&format!("operaton-test --seed {first} --models {PIECE_MODELS} --only random"))
    };
    let moved =
        |first| xtask(&format!("operaton-test --seed {first} --moves {PIECE_MODELS} --only move:"));
    let others = xtask("operaton-test --models 0 --moves 0");
    let import = xtask(&format!("operaton-test --imported {IMPORTED} --only population"));
    firsts
        .clone()
        .map(random)
        .chain(firsts.map(moved))
        .chain([others, import])
        .map(Piece::Cargo)
        .collect()
}

/// The tests of the view's VFS and virtual tables under Valgrind.
fn memcheck() -> Task {
    Task::cargo("test --locked --package skep-view --lib --config")
        .with(MEMCHECK)
        .with("--")
        .with("checksum::")
        .with("packed::tests::every_plan")
        .requiring(Evidence::Text("test packed::tests::every_plan".to_owned()))
        .requiring(Evidence::PassedTest)
        .requiring(Evidence::Text("test files::checksum::vfs::".to_owned()))
        .requiring(Evidence::Text("ERROR SUMMARY: 0 errors".to_owned()))
}

/// The crate and the command of each long test.
fn long_tests<'a>(
    root: &Path,
    packages: &'a [Package],
) -> Result<Vec<(&'a Package, Task)>, String> {
    let mut tests = Vec::new();
    for (file, name) in names::long_tests(root)? {
        let is_owner =
            |it: &&Package| it.manifest_path.parent().is_some_and(|it| file.starts_with(it));
        let package = packages.iter().find(is_owner);
        let package = package.ok_or_else(|| format!("{} is in no crate", file.display()))?;
        let words = format!("test --locked --package {} --tests -- --ignored {name}", package.name);
        let task = Task::cargo(&words).requiring(Evidence::PassedTest);
        // One filter runs all tests of a crate that share a name.
        if tests.iter().all(|(_, other)| *other != task) {
            tests.push((package, task));
        }
    }
    Ok(tests)
}

/// The task of a piece that runs `cargo xtask`.
fn task_name(piece: &Piece) -> Option<String> {
    let Piece::Cargo(Task { arguments, .. }) = piece else { return None };
    arguments.get(1).filter(|_| arguments[0] == "xtask").cloned()
}

/// The module that `main.rs` calls for a task, as in `Task::KubeTest(options) => kube_test::run`.
fn module_of<'a>(main: &'a str, task: &str) -> Option<&'a str> {
    let variant = task.replace('-', "");
    let is_task =
        |arm: &&str| scope::identifier(arm).is_some_and(|it| it.eq_ignore_ascii_case(&variant));
    let call = main.split(" Task::").skip(1).find(is_task)?.split_once("=>")?.1;
    scope::identifier(call.trim_start().trim_start_matches('{'))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn every_piece_is_a_distinct_and_valid_task() {
        let root = workspace::root();
        let packages = workspace::metadata().unwrap().packages;
        for step in Step::value_variants() {
            let pieces = step.plan(&root, &packages).unwrap()(7);
            let labels = super::super::table::distinct(pieces.iter().map(Piece::label));
            assert!(!labels.is_empty() && labels.len() == pieces.len(), "{step:?}");
            for piece in pieces.iter().filter(|piece| task_name(piece).is_some()) {
                let Piece::Cargo(task) = piece else { continue };
                assert!(crate::Arguments::try_parse_from(&task.arguments).is_ok(), "{piece:?}");
            }
        }
    }

    #[test]
    fn every_step_is_a_job_of_the_workflow() {
        let workflow =
            files::read(&workspace::root().join(".github/workflows/nightly.yml")).unwrap();
        // `verify` is a job of its own, with the set-up of the CI workflow.
        let steps = Step::value_variants().iter().filter(|step| **step != Step::Verify);
        let names: Vec<_> = steps.map(|step| step.name()).collect();
        let matrix = format!("step: [{}]", names.join(", "));
        assert!(workflow.contains(&matrix) && workflow.contains("full: true"), "{matrix}");
        assert!(workflow.contains("cargo xtask nightly --no-record"));
    }

    #[test]
    fn the_pieces_of_the_sweep_add_up_to_full_coverage() {
        let read = |path| files::read(&workspace::root().join("crates/dev/sim/src").join(path));
        let constant = format!("SEEDS_FOR_FULL_COVERAGE: u64 = {SWEEP_SEEDS};");
        assert!(read("coverage/mod.rs").unwrap().replace("0_0", "00").contains(&constant));
        assert!(read("command.rs").unwrap().contains(super::super::piece::UNREACHED));
        let labels: Vec<_> = sweep(1).iter().map(Piece::label).collect();
        assert_eq!(labels.len(), 21);
        assert_eq!(labels[0], "cargo xtask sim --seed 1 --seeds 500 --coverage");
        assert_eq!(labels[19], "cargo xtask sim --seed 9501 --seeds 500 --coverage");
    }

    #[test]
    fn steps_cover_what_they_build_and_read() {
        use Step::*;
        let job = |step: &Step| (*step, step.job(&workspace::root()).unwrap());
        let jobs: Vec<_> = Step::value_variants().iter().map(job).collect();
        let covering = |path: &str| -> Vec<Step> {
            jobs.iter().filter(|(_, job)| job.scope.covers(path)).map(|(step, _)| *step).collect()
        };
        assert_eq!(covering("Cargo.lock"), Step::value_variants());
        for (path, steps) in [
            (super::super::record::PATH, &[][..]),
            (super::super::table::PAGE, &[]),
            ("README.md", &[Verify]),
            ("crates/feel/README.md", &[Verify]),
            ("docs/reference/cli.md", &[Verify]),
            ("console/test/editor.test.ts", &[Verify]),
            ("crates/pure/engine/tests/costs/new.rs", &[Verify]),
            ("crates/dev/xtask/src/nightly/runner.rs", &[Verify]),
            ("docs/benchmarks.md", &[Verify, Size, Counts]),
            ("crates/dev/sim/src/new.rs", &[Verify, Sim, Mutations]),
            ("crates/dev/xtask/src/sim.rs", &[Verify, Sim, Mutations]),
            ("crates/dev/system-tests/tests/system/cluster/load.rs", &[Verify, Cluster, Upgrade]),
            ("tests/compat/feel-scala/known-differences.txt", &[Verify, FeelOracle]),
            ("tests/compat/placement/main.py", &[Verify, Placement]),
            ("deploy/helm/skep/values.yaml", &[Verify, Kubernetes, Runtimes]),
            ("packages/python/new.py", &[Verify, Launchers]),
            ("crates/client/tests/worker.rs", &[Verify, Libraries]),
            ("fuzz/fuzz_targets/new.rs", &[Verify, Fuzz]),
        ] {
            assert_eq!(covering(path), steps, "{path}");
        }
        for (path, step, other) in [
            ("crates/pure/engine/src/lib.rs", Sim, Valgrind),
            ("crates/runtime/view/src/files/checksum/vfs.rs", Valgrind, Fuzz),
            ("crates/broker/raft/src/lib.rs", Long, Advisories),
            ("proto/gateway.proto", Sim, Valgrind),
            ("console/src/main.tsx", Size, Sim),
            ("experiments/manifest.yml", Chaos, Sim),
            ("crates/dev/xtask/src/profile.rs", Crash, Valgrind),
        ] {
            assert!(covering(path).contains(&step) && !covering(path).contains(&other), "{path}");
        }
    }
}
