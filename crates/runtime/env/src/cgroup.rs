//! The memory limit of this process's cgroup, in version 1 or 2.
//!
//! The CPU quota needs no code here: `std::thread::available_parallelism` honours it in both versions.

use std::path::{Path, PathBuf};

/// Version 1 reports no limit as a number near 2^63; bytes from which a value means that.
const UNLIMITED_BYTES: u64 = 1 << 62;

/// The lowest memory limit of this process's cgroup and its ancestors, in bytes. `None` without a limit, and on
/// systems without cgroups.
#[must_use]
pub fn memory_limit() -> Option<u64> {
    memory_limit_in(&|path| std::fs::read_to_string(path).ok())
}

fn memory_limit_in(read: &dyn Fn(&Path) -> Option<String>) -> Option<u64> {
    let groups = read("/proc/self/cgroup".as_ref())?;
    let mounts = read("/proc/self/mountinfo".as_ref())?;
    let has_memory = |list: &str| list.split(',').any(|name| name == "memory");
    let mut limits = Vec::new();
    for (kind, options, root, point) in mounts.lines().filter_map(mount) {
        let (group, files) = match kind {
            "cgroup2" => (group(&groups, str::is_empty), ["memory.max", "memory.high"]),
            "cgroup" if has_memory(options) => {
                (group(&groups, has_memory), ["memory.limit_in_bytes", "memory.stat"])
            }
            _ => continue,
        };
        let Some(group) = group else { continue };
        let own = folder(group, root, point);
        let folders = own.ancestors().take_while(|folder| folder.starts_with(point));
        let files = folders.flat_map(|folder| files.map(|file| folder.join(file)));
        limits.extend(files.filter_map(|file| limit(&read(&file)?)));
    }
    limits.into_iter().filter(|bytes| *bytes < UNLIMITED_BYTES).min()
}

/// File system type, its options, the mounted root and the mount point of a line of `mountinfo`.
fn mount(line: &str) -> Option<(&str, &str, &str, &str)> {
    let (mount, file_system) = line.split_once(" - ")?;
    let (mut mount, mut file_system) = (mount.split(' '), file_system.split(' '));
    Some((file_system.next()?, file_system.nth(1)?, mount.nth(3)?, mount.next()?))
}

/// This process's group in the hierarchy with these controllers.
fn group(groups: &str, is_wanted: impl Fn(&str) -> bool) -> Option<&str> {
    groups.lines().find_map(|line| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        is_wanted(controllers).then_some(group)
    })
}

/// The folder of a group. A container may see only its own group, at the mount point.
fn folder(group: &str, root: &str, point: &str) -> PathBuf {
    let below = Path::new(group).strip_prefix(root).ok().filter(|it| !it.starts_with(".."));
    Path::new(point).join(below.unwrap_or_else(|| Path::new("")))
}

/// The limit in a file. That of `memory.stat` includes the ancestors that a container cannot see.
fn limit(text: &str) -> Option<u64> {
    let inherited = text.lines().find_map(|line| line.strip_prefix("hierarchical_memory_limit "));
    inherited.unwrap_or(text).trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const V2: &str = "30 25 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate";
    const NONE: &str = "9223372036854771712\n";

    fn found(groups: &str, mounts: &str, files: &[(&str, &str)]) -> Option<u64> {
        let proc = [("/proc/self/cgroup", groups), ("/proc/self/mountinfo", mounts)];
        memory_limit_in(&|path| {
            let file = proc.iter().chain(files).find(|(name, _)| Path::new(name) == path);
            file.map(|(_, text)| (*text).to_owned())
        })
    }

    #[test]
    fn version_2_has_the_lowest_limit_of_all_ancestors() {
        let files = [
            ("/cg/pods/memory.max", "900\n"),
            ("/cg/pods/a/memory.max", "500\n"),
            ("/cg/pods/a/skep/memory.max", "max\n"),
            ("/cg/pods/b/memory.high", "100\n"),
        ];
        assert_eq!(found("0::/pods/a/skep\n", V2, &files), Some(500));
        assert_eq!(found("0::/pods/b\n", V2, &files), Some(100));
        assert_eq!(found("0::/other\n", V2, &files), None);
        for in_namespace in ["0::/\n", "0::/../moved\n"] {
            assert_eq!(found(in_namespace, V2, &[("/cg/memory.max", "7\n")]), Some(7));
        }
    }

    #[test]
    fn version_1_is_read_on_a_host_and_in_a_container() {
        let groups = "5:cpu,cpuacct:/other\n4:memory:/pods/a\n0::/\n";
        let mounts =
            |root: &str| format!("{V2}\n40 36 0:36 {root} /m rw - cgroup cgroup rw,memory");
        let own = ("/m/pods/a/memory.limit_in_bytes", NONE);
        assert_eq!(found(groups, &mounts("/"), &[own]), None);
        let parent = ("/m/pods/memory.limit_in_bytes", "500\n");
        assert_eq!(found(groups, &mounts("/"), &[own, parent]), Some(500));
        let stat = ("/m/memory.stat", "cache 1\nhierarchical_memory_limit 300\n");
        let own = ("/m/memory.limit_in_bytes", NONE);
        assert_eq!(found(groups, &mounts("/pods/a"), &[own, stat]), Some(300));
    }

    #[test]
    fn a_system_without_cgroups_has_no_limit() {
        assert_eq!(memory_limit_in(&|_| None), None);
        assert_eq!(found("nonsense", "nonsense - cgroup2", &[]), None);
    }
}
