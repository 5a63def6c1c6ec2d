//! Finds how much memory this process may use.

use std::path::{Path, PathBuf};

use rustix::process::{Resource, getrlimit};

use crate::limits::MAPPED_UNUSED_BYTES;

/// The smallest of the machine's memory, the limits of this process's cgroup and its ancestors, and
/// what its resource limits leave room for. `None` if none is known.
pub fn system_limit_bytes() -> Option<u64> {
    let read = |path: &Path| std::fs::read_to_string(path).unwrap_or_default();
    // Both limits count mapped memory, and the address space also holds the program, stacks and reservations.
    let data = getrlimit(Resource::Data).current.map(resident_within);
    let address_space = getrlimit(Resource::As).current.map(|bytes| bytes / 2);
    [machine_bytes(&read), cgroup_bytes(&read), data, address_space].into_iter().flatten().min()
}

/// The resident memory that fits into so much mapped memory. The allocator maps about a quarter more
/// than it uses, but a small process has to allow for more.
fn resident_within(mapped_bytes: u64) -> u64 {
    mapped_bytes - MAPPED_UNUSED_BYTES.clamp(mapped_bytes / 4, mapped_bytes / 2)
}

fn machine_bytes(read: &impl Fn(&Path) -> String) -> Option<u64> {
    let table = read(Path::new("/proc/meminfo"));
    let line = table.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    line.trim().strip_suffix("kB")?.trim().parse::<u64>().ok()?.checked_mul(1024)
}

fn cgroup_bytes(read: &impl Fn(&Path) -> String) -> Option<u64> {
    let groups = read(Path::new("/proc/self/cgroup"));
    let mounts = read(Path::new("/proc/self/mountinfo"));
    let files = mounts.lines().filter_map(|mount| limit_files(mount, &groups)).flatten();
    // "max", which means no limit, is not a number.
    files.filter_map(|file| read(&file).trim().parse().ok()).min()
}

/// The files under a mount that limit this process's memory. `None` unless the line of mountinfo is
/// of cgroup v2 or of v1's memory controller.
fn limit_files(mount: &str, groups: &str) -> Option<Vec<PathBuf>> {
    let has_memory = |list: &str| list.split(',').any(|name| name == "memory");
    let (place, file_system) = mount.split_once(" - ")?;
    let mut place = place.split(' ').skip(3);
    let root = place.next()?;
    let mount_point = Path::new(place.next()?);
    let (is_v2, names) = match file_system.split(' ').collect::<Vec<_>>()[..] {
        ["cgroup2", ..] => (true, &["memory.max", "memory.high"][..]),
        ["cgroup", _, options] if has_memory(options) => (false, &["memory.limit_in_bytes"][..]),
        _ => return None,
    };
    let own = groups.lines().find_map(|line| {
        let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
        let is_it = if is_v2 { controllers.is_empty() } else { has_memory(controllers) };
        is_it.then_some(Path::new(path))
    })?;
    // A container may see only its own part of the hierarchy.
    let groups = own.strip_prefix(root).ok()?.ancestors().map(|group| mount_point.join(group));
    Some(groups.flat_map(|group| names.iter().map(move |name| group.join(name))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files<'a>(files: &'a [(&str, &str)]) -> impl Fn(&Path) -> String + 'a {
        |path| {
            let file = files.iter().find(|(name, _)| Path::new(name) == path);
            file.map_or_else(String::new, |(_, text)| (*text).to_owned())
        }
    }

    #[test]
    fn a_service_is_limited_by_its_own_group_and_those_above() {
        let limit = |slice, high| {
            cgroup_bytes(&files(&[
                ("/proc/self/cgroup", "0::/system.slice/mainstay.service\n"),
                ("/proc/self/mountinfo", "30 24 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n"),
                ("/cg/system.slice/memory.max", slice),
                ("/cg/system.slice/mainstay.service/memory.max", "900\n"),
                ("/cg/system.slice/mainstay.service/memory.high", high),
                ("/cg/system.slice/other.service/memory.max", "1\n"),
            ]))
        };
        assert_eq!(limit("max\n", "max\n"), Some(900));
        assert_eq!(limit("700\n", "max\n"), Some(700));
        assert_eq!(limit("700\n", "600\n"), Some(600));
    }

    #[test]
    fn a_container_with_cgroup_v1_sees_its_group_at_the_mount_point() {
        let mounts = "40 36 0:36 /docker/a /cg/memory ro - cgroup cgroup rw,memory\n\
                      41 36 0:37 /docker/a /cg/cpu ro - cgroup cgroup rw,cpu\n";
        let container = [
            ("/proc/self/cgroup", "5:cpu:/docker/b\n4:memory:/docker/a\n0::/\n"),
            ("/proc/self/mountinfo", mounts),
            ("/cg/memory/memory.limit_in_bytes", "500\n"),
        ];
        assert_eq!(cgroup_bytes(&files(&container)), Some(500));
        assert_eq!(cgroup_bytes(&files(&[])), None);
    }

    #[test]
    fn a_small_limit_on_mapped_memory_leaves_a_larger_margin() {
        let mebibytes = [400, 512, 768, 1024, 4096].map(|limit| resident_within(limit << 20) >> 20);
        assert_eq!(mebibytes, [200, 256, 512, 768, 3072]);
    }

    #[test]
    fn the_machines_memory_is_read() {
        for (table, expected) in [
            ("MemTotal:       16318416 kB\nMemFree: 1 kB\n", Some(16_318_416 * 1024)),
            ("MemFree: 1 kB\n", None),
            ("MemTotal: much kB\n", None),
        ] {
            assert_eq!(machine_bytes(&files(&[("/proc/meminfo", table)])), expected);
        }
        assert!(system_limit_bytes().is_some());
    }
}
