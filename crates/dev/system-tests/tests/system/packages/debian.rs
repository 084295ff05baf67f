//! The Debian package. dpkg installs it into a temporary root folder, and the unit's command runs there without systemd.

use std::collections::BTreeSet;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::packages::container::bind;
use crate::packages::support::{Process, Scratch, follow_readme, has_tools, package, run};

const UNIT: &str = "usr/lib/systemd/system/skep.service";

/// The highest exposure of `systemd-analyze security`, in tenths of its scale from 0 to 10: the limit of its grade "OK"
/// is 50, and a unit without a sandbox has about 96.
const EXPOSURE_MAX: u32 = 20;

/// A root folder with an empty package database.
struct System {
    scratch: Scratch,
    root: PathBuf,
}

impl System {
    fn with_package() -> Self {
        let scratch = Scratch::new("debian");
        let root = scratch.0.join("root");
        for folder in ["etc", "proc", "var/lib/dpkg/info", "var/lib/dpkg/updates"] {
            std::fs::create_dir_all(root.join(folder)).unwrap();
        }
        std::fs::write(root.join("var/lib/dpkg/status"), "").unwrap();
        let system = Self { scratch, root };
        run(system.dpkg("--install").arg(package(".deb")));
        system
    }

    fn dpkg(&self, action: &str) -> Command {
        let mut dpkg = Command::new("dpkg");
        dpkg.arg("--root").arg(&self.root).arg("--log").arg(self.scratch.0.join("dpkg.log"));
        // The scripts follow DPKG_ROOT. Container images configure dpkg to leave out documentation.
        dpkg.args(["--force-script-chrootless", "--force-depends", "--path-include=*", action]);
        dpkg
    }

    fn read(&self, path: &str) -> String {
        std::fs::read_to_string(self.root.join(path)).expect(path)
    }

    /// The values of a directive of the unit.
    fn directive(&self, name: &str) -> Vec<String> {
        let (unit, prefix) = (self.read(UNIT), format!("{name}="));
        unit.lines().filter_map(|line| line.strip_prefix(&prefix)).map(str::to_owned).collect()
    }

    /// The user and group ID of the unit's user.
    fn user(&self) -> (u32, u32) {
        let (users, prefix) = (self.read("etc/passwd"), format!("{}:", self.directive("User")[0]));
        let user = users.lines().find(|line| line.starts_with(&prefix)).expect("the user exists");
        let id = |field| user.split(':').nth(field).unwrap().parse().unwrap();
        (id(2), id(3))
    }

    /// A read-only view of the root with this machine's libraries, as under `ProtectSystem=strict`.
    fn sandbox(&self) -> PathBuf {
        let view = self.scratch.0.join("view");
        let shared = ["bin", "lib", "lib64", "dev", "proc"].map(|it| (Path::new("/").join(it), it));
        let shared = Vec::from_iter(shared.into_iter().filter(|(source, _)| source.exists()));
        for (_, name) in &shared {
            std::fs::create_dir_all(self.root.join(name)).unwrap();
        }
        bind(&self.root, &view, true);
        for (source, name) in &shared {
            bind(source, &view.join(name), true);
        }
        // Some of the links in /lib64 and /bin lead through /usr/lib.
        let libraries = format!("usr/lib/{}-linux-gnu", std::env::consts::ARCH);
        symlink(libraries.trim_start_matches("usr"), self.root.join(&libraries)).unwrap();
        let state = format!("var/lib/{}", self.directive("StateDirectory")[0]);
        bind(&self.root.join(&state), &view.join(&state), false);
        view
    }

    /// A command line as the unit's user.
    fn command(&self, view: &Path, line: &str) -> Command {
        let (user, group) = self.user();
        let mut command = Command::new("/usr/bin/unshare");
        command.arg("--root").arg(view).args(["--wd", "/usr/share/doc/skep/examples"]);
        command.args(["--setgid", &group.to_string(), "--setuid", &user.to_string()]);
        command.args(["/bin/sh", "-c", &format!("exec {line}")]);
        command.env_clear().env("PATH", "/usr/bin:/bin");
        command
    }
}

#[test]
#[ignore = "cargo xtask package-test"]
fn passes_lintian() {
    if has_tools(&["lintian", "shellcheck"]) {
        run(Command::new("lintian").args(["--fail-on", "error,warning"]).arg(package(".deb")));
        let scripts = Scratch::new("scripts");
        run(Command::new("dpkg-deb").arg("--control").arg(package(".deb")).arg(&scripts.0));
        run(Command::new("shellcheck")
            .args(["postinst", "prerm", "postrm"])
            .current_dir(&scripts.0));
    }
}

#[test]
#[ignore = "cargo xtask package-test"]
fn unit_is_valid_and_hardened() {
    if !has_tools(&["systemd-analyze"]) {
        return;
    }
    let system = System::with_package();
    let analyze = |arguments: &[&str]| {
        let mut command = Command::new("systemd-analyze");
        command.arg("--root").arg(&system.root).args(arguments).arg(system.root.join(UNIT));
        command
    };
    for target in ["sysinit", "basic", "network-online"] {
        let path = system.root.join(UNIT).with_file_name(format!("{target}.target"));
        std::fs::write(path, "[Unit]\n").unwrap();
    }
    // An unknown directive is only a warning.
    let verified = analyze(&["verify", "--man=no"]).output().unwrap();
    assert!(verified.status.success() && verified.stderr.is_empty(), "{verified:?}");
    run(&mut analyze(&["security", "--offline=true", &format!("--threshold={EXPOSURE_MAX}")]));
}

#[test]
#[ignore = "cargo xtask package-test"]
fn runs_the_readme_and_keeps_its_data() {
    if !has_tools(&["systemd-analyze", "strace"]) {
        return;
    }
    let system = System::with_package();
    let (user, group) = system.user();
    assert!((1..1000).contains(&user), "{user} is no system user");
    let assert_permissions = || {
        for (path, expected) in
            [("var/lib/skep", (user, group, 0o700)), ("etc/skep", (0, group, 0o750))]
        {
            let found = system.root.join(path).metadata().unwrap();
            assert_eq!((found.uid(), found.gid(), found.mode() & 0o7777), expected, "{path}");
        }
    };
    assert_permissions();
    assert!(!system.root.join("etc/systemd").exists(), "the unit must not be enabled");
    assert_eq!(run(system.dpkg("--verify").arg("skep")), "");

    let view = system.sandbox();
    let shell = |line: &str| system.command(&view, line);
    let (start, log) = (&system.directive("ExecStart")[0], system.scratch.0.join("log"));
    let (trace, unit) = (system.scratch.0.join("trace"), shell(start));
    let mut traced = Command::new("strace");
    traced.args(["--follow-forks", "--output"]).arg(&trace).args(["env", "--ignore-environment"]);
    traced.arg(unit.get_program()).args(unit.get_args());
    let server = Process::start(traced, &log);
    server.wait_until(|| shell("skep health --config /etc/skep/skep.yaml"));
    follow_readme(shell);
    server.stop(server.skep_id(), "TERM");
    check_system_calls(&system, &std::fs::read_to_string(trace).unwrap());

    let settings = system.read("etc/skep/skep.yaml") + "history: 90d\n";
    std::fs::write(system.root.join("etc/skep/skep.yaml"), &settings).unwrap();
    // Installing a package over itself runs the scripts of an upgrade.
    run(system.dpkg("--install").arg(package(".deb")));
    assert_eq!(system.read("etc/skep/skep.yaml"), settings);
    assert_permissions();
    run(system.dpkg("--remove").arg("skep"));
    assert!(!system.root.join("usr/bin/skep").exists());
    assert_eq!(system.read("etc/skep/skep.yaml"), settings);
    assert!(run(system.dpkg("--purge").arg("skep")).contains("/var/lib/skep"));
    assert!(!system.root.join("etc/skep").exists());

    run(system.dpkg("--install").arg(package(".deb")));
    assert_permissions();
    let server = Process::start(shell(start), &log);
    server.wait_until(|| shell("skep health"));
    assert!(run(&mut shell("skep list instances")).contains("COMPLETED"));
    server.stop(server.id(), "TERM");
}

/// Checks a trace against the filters that systemd would apply.
fn check_system_calls(system: &System, trace: &str) {
    let mut allowed = BTreeSet::<String>::new();
    for filter in system.directive("SystemCallFilter") {
        match filter.strip_prefix('~') {
            Some(denied) => allowed = &allowed - &expand(denied),
            None => allowed.extend(expand(&filter)),
        }
    }
    let families = system.directive("RestrictAddressFamilies").join(" ");
    let lines = trace.lines().skip_while(|line| !line.contains("execve(\"/usr/bin/skep\""));
    let calls = lines.filter_map(|line| line.split_once(' ')?.1.trim_start().split_once('('));
    let is_name = |name: &str| name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
    let mut seen = BTreeSet::new();
    for (name, arguments) in calls.filter(|(name, _)| is_name(name)) {
        seen.insert(name.to_owned());
        let first = arguments.split(',').next().unwrap();
        assert!(name != "socket" || families.contains(first), "socket({arguments}");
        let is_refused = match name {
            "mmap" => arguments.contains("PROT_WRITE|PROT_EXEC"),
            "mprotect" => arguments.contains("PROT_EXEC"),
            _ => false,
        };
        assert!(!is_refused, "MemoryDenyWriteExecute refuses {name}({arguments}");
    }
    assert!(seen.contains("fdatasync"), "the trace is incomplete: {seen:?}");
    assert_eq!(&seen - &allowed, BTreeSet::new(), "SystemCallFilter refuses these");
}

/// The system calls of a list that may include groups.
fn expand(names: &str) -> BTreeSet<String> {
    let members = |name: &str| {
        if !name.starts_with('@') {
            return BTreeSet::from([name.to_owned()]);
        }
        let listed = run(Command::new("systemd-analyze").args(["syscall-filter", name]));
        let lines = listed.lines().skip(1).map(str::trim).filter(|line| !line.starts_with('#'));
        lines.flat_map(expand).collect()
    };
    names.split_whitespace().flat_map(members).collect()
}
