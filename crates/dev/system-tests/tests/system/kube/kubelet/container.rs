//! A container: the binary as PID 1 in namespaces of its own, on a root with shared libraries and no shell.

use super::{Kubelet, environment, volume};
use crate::kube::Outcome;
use crate::kube::api::{items, text};
use crate::kube::network::Namespace;
use crate::kube::program::{self, Daemon};
use serde_json::Value;
use std::process::Command;

const ENTRYPOINT: &str = "/usr/local/bin/skep";

/// The image's user and group.
const IMAGE_USER: u64 = 10001;

const SANDBOX: &str = "--unshare-uts --unshare-ipc --unshare-pid --as-pid-1 --new-session \
                       --proc /proc --dev /dev --chdir / --cap-add ALL";

/// The process of `unshare`. Its child is bubblewrap, whose child is the container's process.
pub(super) struct Container(Daemon);

impl Container {
    pub(super) async fn start(kubelet: &Kubelet, pod: &Value, net: &Namespace) -> Outcome<Self> {
        let ([container], []) =
            (items(&pod["spec"]["containers"]), items(&pod["spec"]["initContainers"]))
        else {
            return Err("the stand-in kubelet runs one container in a pod".into());
        };
        let name = text(&pod["metadata"]["name"]);
        // bubblewrap gives up the right to kill another user's process. As PID 1 of an outer namespace it still
        // takes the container with it.
        let mut command = net.command("setpriv")?;
        command.arg("--pdeathsig=KILL").arg(program::find("unshare")?);
        command.args(["--pid", "--kill-child", "--mount-proc"]).arg(program::find("bwrap")?);
        command.args(SANDBOX.split(' ')).args(["--hostname", name]);
        // bubblewrap would create missing parents with mode 0700.
        command.args(["--dir", "/usr/local/bin", "--dir", "/run", "--dir", "/etc"]);
        for folder in ["/lib", "/lib64", "/usr/lib", "/usr/lib64"] {
            command.args(["--ro-bind-try", folder, folder]);
        }
        command.arg("--ro-bind").arg(&kubelet.binary).arg(ENTRYPOINT);
        command.arg("--ro-bind").arg(program::find("setpriv")?).arg("/run/setpriv");
        command.arg("--ro-bind").arg(&kubelet.dns.folder).arg("/run/dns");
        for file in ["hosts", "host.conf", "nsswitch.conf"] {
            command.args(["--symlink", &format!("/run/dns/{file}"), &format!("/etc/{file}")]);
        }
        for mount in items(&container["volumeMounts"]) {
            let (folder, is_writable) = volume::prepare(kubelet, pod, text(&mount["name"])).await?;
            let how = if is_writable && mount["readOnly"] != true { "--bind" } else { "--ro-bind" };
            let target = text(&mount["mountPath"]);
            command.args(["--dir", target, how]);
            command.arg(mount["subPath"].as_str().map_or(folder.clone(), |it| folder.join(it)));
            command.arg(target);
        }
        if container["securityContext"]["readOnlyRootFilesystem"] == true {
            command.args(["--remount-ro", "/"]);
        }
        drop_privileges(&mut command, &pod["spec"]["securityContext"]);
        if items(&container["command"]).is_empty() {
            command.arg(ENTRYPOINT);
        }
        let variables = environment::resolve(&kubelet.api, pod, container).await?;
        let words = items(&container["command"]).iter().chain(items(&container["args"]));
        command.args(words.map(|word| environment::expand(text(word), &variables)));
        command.env_clear().env("PATH", "/usr/local/bin").envs(variables);
        let log = format!("logs/{}.{name}.log", text(&pod["metadata"]["namespace"]));
        program::log_to(&mut command, &kubelet.folder.join(log))?;
        Ok(Self(Daemon(command.spawn()?)))
    }

    /// Sends a signal, such as `TERM`. A container that has ended ignores it.
    pub(super) fn signal(&self, signal: &str) {
        if let Some(pid) = child_of(self.0.0.id()).and_then(child_of) {
            let _ = Command::new("kill").args(["-s", signal, &pid.to_string()]).output();
        }
    }

    /// The exit code, once it has ended; 128 plus the number for a signal.
    pub(super) fn exit_code(&mut self) -> Outcome<Option<i32>> {
        Ok(self.0.0.try_wait()?.map(|status| status.code().unwrap_or(137)))
    }
}

fn child_of(pid: u32) -> Option<u32> {
    let children = std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).ok()?;
    children.split_whitespace().next()?.parse().ok()
}

fn drop_privileges(command: &mut Command, context: &Value) {
    let id = |field: &str| context[field].as_u64().unwrap_or(IMAGE_USER);
    command.args(["/run/setpriv", "--no-new-privs"]);
    command.args(["--inh-caps=-all", "--bounding-set=-all"]);
    command.arg(format!("--reuid={}", id("runAsUser")));
    command.arg(format!("--regid={}", id("runAsGroup")));
    command.arg(format!("--groups={}", id("fsGroup")));
}
