//! The ordinary user that servers run as while the benchmark itself is root.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Resource, Rlimit, geteuid, getrlimit, setrlimit};

use crate::limits;

/// A user and its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct User {
    uid: u32,
    gid: u32,
}

impl User {
    /// Looks up the value of `--run-as`, and checks that the user can reach `directory`.
    pub(crate) fn prepare(name: &str, directory: &Path) -> Result<Self, String> {
        if !geteuid().is_root() {
            return Err("--run-as needs root; without it, the servers run as you".to_owned());
        }
        let passwd = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
        let user = Self::find(name, &passwd)?;
        let mut test = Command::new("test");
        user.apply(test.arg("-x").arg(directory).stdin(Stdio::null()));
        match test.status() {
            Ok(status) if status.success() => {}
            Ok(_) => {
                return Err(format!(
                    "--run-as {name}: this user cannot enter {}; choose another --dir",
                    directory.display()
                ));
            }
            Err(error) => return Err(format!("--run-as {name}: cannot become this user: {error}")),
        }
        // The servers inherit it. If it cannot be raised, one that needs more says so.
        let limit = getrlimit(Resource::Memlock);
        let raised = |limit: Option<u64>| limit.map(|bytes| bytes.max(limits::MEMLOCK_BYTES));
        let limit = Rlimit { current: raised(limit.current), maximum: raised(limit.maximum) };
        let _ = setrlimit(Resource::Memlock, limit);
        Ok(user)
    }

    /// A number that `passwd` does not list stands for the user and the group of that number.
    fn find(name: &str, passwd: &str) -> Result<Self, String> {
        let listed =
            passwd.lines().find_map(|line| match line.split(':').collect::<Vec<_>>()[..] {
                [login, _, uid, gid, ..] if login == name || uid == name => {
                    Some(Self { uid: uid.parse().ok()?, gid: gid.parse().ok()? })
                }
                _ => None,
            });
        // The largest number means "unchanged" to the kernel.
        let number = name.parse().ok().filter(|id| *id != u32::MAX);
        match listed.or(number.map(|id| Self { uid: id, gid: id })) {
            Some(Self { uid: 0, .. }) => Err(format!("--run-as {name} is root; name another user")),
            Some(user) => Ok(user),
            None => Err(format!("--run-as {name}: /etc/passwd has no such user; give a number")),
        }
    }

    /// Makes the command run as this user, without root's groups and capabilities.
    pub(crate) fn apply(self, command: &mut Command) {
        command.uid(self.uid).gid(self.gid);
    }

    /// Gives it a new directory with the few files that are in it.
    pub(crate) fn give(self, path: &Path) -> io::Result<()> {
        // Contents first, so that the user cannot change a directory while root walks it.
        if path.symlink_metadata()?.is_dir() {
            std::fs::read_dir(path)?.try_for_each(|entry| self.give(&entry?.path()))?;
        }
        std::os::unix::fs::lchown(path, Some(self.uid), Some(self.gid))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_are_found_by_name_and_by_number() {
        let find = |name| User::find(name, "root:x:0:0::/:\nbroken\nsync:x:4:65534::/:\n");
        for (name, uid, gid) in [("sync", 4, 65534), ("4", 4, 65534), ("777", 777, 777)] {
            assert_eq!(find(name), Ok(User { uid, gid }));
        }
        for (name, expected) in
            [("root", "is root"), ("00", "is root"), ("bob", "no such"), ("4294967295", "no such")]
        {
            assert!(find(name).unwrap_err().contains(expected), "{name}");
        }
    }
}
