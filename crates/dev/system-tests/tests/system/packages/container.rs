//! Runs the unpacked image as a container engine would: as its user, as PID 1, without capabilities, on a read-only root.

use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::packages::support::{Process, Scratch, json, package, run, strings};

pub(crate) const TOOLS: [&str; 4] = ["umoci", "skopeo", "setpriv", "nsenter"];

/// The image, unpacked by umoci.
pub(crate) struct Image {
    pub(crate) scratch: Scratch,
    pub(crate) rootfs: PathBuf,
    /// The `config` object of the image configuration.
    pub(crate) config: Value,
    /// The `process` object of the runtime configuration that umoci derives from it.
    process: Value,
}

impl Image {
    pub(crate) fn unpack() -> Self {
        let scratch = Scratch::new("image");
        let (layout, bundle) = (scratch.0.join("layout"), scratch.0.join("bundle"));
        std::fs::create_dir(&layout).unwrap();
        run(Command::new("tar").arg("-xf").arg(package(".oci.tar")).current_dir(&layout));
        let image = format!("{}:{}", layout.display(), env!("CARGO_PKG_VERSION"));
        run(Command::new("umoci").args(["unpack", "--image", &image]).arg(&bundle));
        let inspect = ["inspect", "--config", "--raw", &format!("oci:{image}")];
        let config = json(Command::new("skopeo").args(inspect))["config"].take();
        let runtime = std::fs::read(bundle.join("config.json")).unwrap();
        let process = serde_json::from_slice::<Value>(&runtime).unwrap()["process"].take();
        Self { scratch, rootfs: bundle.join("rootfs"), config, process }
    }

    /// A named volume. A new one gets the owner and the mode of its first mount point.
    pub(crate) fn volume(&self, name: &str, target: &str) -> PathBuf {
        let volume = self.scratch.0.join(format!("volume-{name}"));
        if !volume.exists() {
            std::fs::create_dir(&volume).unwrap();
            if let Ok(original) = below(&self.rootfs, target).metadata() {
                chown(&volume, Some(original.uid()), Some(original.gid())).unwrap();
                std::fs::set_permissions(&volume, original.permissions()).unwrap();
            }
        }
        volume
    }

    pub(crate) fn create(&self, name: &str, settings: &Settings) -> Container<'_> {
        let root = self.scratch.0.join(format!("root-{name}"));
        bind(&self.rootfs, &root, true);
        bind(Path::new("/dev"), &root.join("dev"), false);
        for (source, target, is_read_only) in &settings.mounts {
            // The mount point may be missing in the image.
            if source.is_dir() {
                std::fs::create_dir_all(below(&self.rootfs, target)).unwrap();
            }
            bind(source, &below(&root, target), *is_read_only);
        }
        for target in &settings.tmpfs {
            run(Command::new("mount").args(["-t", "tmpfs", "tmpfs"]).arg(below(&root, target)));
        }
        Container { image: self, root, settings: settings.clone(), process: None }
    }
}

/// The options of `docker run`.
#[derive(Clone, Default)]
pub(crate) struct Settings {
    /// Replaces the image's command unless it is empty.
    pub(crate) command: Vec<String>,
    pub(crate) environment: Vec<String>,
    /// Source, target, and whether it is read-only.
    pub(crate) mounts: Vec<(PathBuf, String, bool)>,
    pub(crate) tmpfs: Vec<String>,
    /// A network namespace; the default is that of the test.
    pub(crate) network: Option<PathBuf>,
}

pub(crate) struct Container<'a> {
    image: &'a Image,
    root: PathBuf,
    settings: Settings,
    process: Option<Process>,
}

impl Container<'_> {
    pub(crate) fn start(&mut self) -> &Process {
        let arguments = match self.settings.command.as_slice() {
            [] => strings(&self.image.process["args"]),
            command => [strings(&self.image.config["Entrypoint"]).as_slice(), command].concat(),
        };
        let command = self.command(&["--pid", "--kill-child", "--mount-proc"], &arguments);
        self.process.insert(Process::start(command, &self.root.with_extension("log")))
    }

    /// Like `docker exec`, but outside the PID namespace.
    pub(crate) fn exec(&self, arguments: &[String]) -> Command {
        self.command(&[], arguments)
    }

    pub(crate) fn shell(&self, line: &str) -> Command {
        self.exec(&["sh", "-c", line].map(str::to_owned))
    }

    pub(crate) fn process(&self) -> &Process {
        self.process.as_ref().expect("the container is running")
    }

    /// Waits until a health check in Docker's notation passes.
    pub(crate) fn wait_until_healthy(&self, test: &Value) {
        let test = strings(test);
        assert_eq!(test[0], "CMD", "the health check must not need a shell");
        self.process().wait_until(|| self.exec(&test[1..]));
    }

    pub(crate) fn stop(&mut self) {
        let signal = self.image.config["StopSignal"].as_str().unwrap().trim_start_matches("SIG");
        let process = self.process.take().expect("the container is running");
        process.stop(process.skep_id(), signal);
    }

    fn command(&self, namespaces: &[&str], arguments: &[String]) -> Command {
        let Value::Object(process) = &self.image.process else { panic!("no process") };
        let network = self.settings.network.as_deref().unwrap_or(Path::new("/proc/self/ns/net"));
        let unshare = run(Command::new("sh").args(["-c", "command -v unshare"]));
        let mut command = Command::new("nsenter");
        command.arg(format!("--net={}", network.display()));
        command.args(["setpriv", "--no-new-privs", "env", "--ignore-environment"]);
        command.args(strings(&process["env"])).args(&self.settings.environment);
        // Changing to a user other than root drops all capabilities.
        command.arg(unshare.trim()).args(namespaces).arg("--root").arg(&self.root);
        command.args(["--wd", process["cwd"].as_str().unwrap()]);
        command.args(["--setgid", &process["user"]["gid"].to_string()]);
        command.args(["--setuid", &process["user"]["uid"].to_string()]).args(arguments);
        command
    }
}

fn below(root: &Path, absolute: &str) -> PathBuf {
    root.join(absolute.trim_start_matches('/'))
}

/// Mounts `source` at `target`, which is created as a folder if it is missing.
pub(crate) fn bind(source: &Path, target: &Path, is_read_only: bool) {
    if !target.exists() {
        std::fs::create_dir_all(target).unwrap();
    }
    let options = if is_read_only { "bind,ro" } else { "rbind" };
    run(Command::new("mount").args(["-o", options]).arg(source).arg(target));
}
