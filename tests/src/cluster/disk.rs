//! A small disk that can be filled or frozen, where this process may mount one.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::Directory;

const SECTOR_BYTES: u32 = 512;

/// A mounted file system of fixed size, unmounted on drop.
pub struct SmallDisk {
    // Unmounted before the directory goes.
    mounted: Mount,
    _directory: Directory,
}

pub(super) struct Mount(pub(super) PathBuf);

impl SmallDisk {
    /// Mounts a tmpfs of this size.
    ///
    /// # Errors
    /// The mount failed; it requires root.
    pub fn new(bytes: u64) -> Result<SmallDisk, String> {
        let directory = Directory::new();
        let size = format!("size={bytes}");
        run(Command::new("mount")
            .args(["-t", "tmpfs", "-o", &size, "tmpfs"])
            .arg(directory.path()))?;
        Ok(SmallDisk { mounted: Mount(directory.path().to_owned()), _directory: directory })
    }

    /// Mounts a new ext4 file system of this size, which can be frozen.
    ///
    /// # Errors
    /// It requires root, `mkfs.ext4` and a loop device.
    pub fn ext4(bytes: u64) -> Result<SmallDisk, String> {
        SmallDisk::formatted(bytes, &["mkfs.ext4", "-q", "-m0"], SECTOR_BYTES)
    }

    /// Mounts a new XFS with sectors of this size, which has about `bytes` free.
    ///
    /// # Errors
    /// It requires root, `mkfs.xfs` and a loop device.
    pub fn xfs(bytes: u64, sector_bytes: u32) -> Result<SmallDisk, String> {
        // The smallest XFS has 300 MB, and its log takes 64 MB.
        let blocks = format!("size={}", sector_bytes.max(4096));
        let mkfs = ["mkfs.xfs", "-q", "-b", &blocks];
        let disk = SmallDisk::formatted(bytes + (320 << 20), &mkfs, sector_bytes)?;
        let free = mainstay_runtime::free_space::available_bytes(disk.path());
        let surplus = free.ok().flatten().expect("a size").saturating_sub(bytes).to_string();
        run(Command::new("fallocate").args(["-l", &surplus]).arg(disk.path().join("surplus")))?;
        Ok(disk)
    }

    /// Mounts a new Btrfs of this size.
    ///
    /// # Errors
    /// It requires root, `mkfs.btrfs` and a loop device.
    pub fn btrfs(bytes: u64) -> Result<SmallDisk, String> {
        SmallDisk::formatted(bytes, &["mkfs.btrfs", "-q"], SECTOR_BYTES)
    }

    /// One disk of each recommended file system, with about `bytes` free. Reports those that cannot be
    /// made as skipped.
    pub fn of_each_kind(what: &str, bytes: u64) -> impl Iterator<Item = SmallDisk> {
        ["ext4", "XFS"].into_iter().filter_map(move |kind| {
            eprintln!("{what}, on {kind}");
            let disk = match kind {
                "ext4" => SmallDisk::ext4(bytes + bytes / 10),
                _ => SmallDisk::xfs(bytes, SECTOR_BYTES),
            };
            disk.map_err(|reason| crate::skip(what, format!("{kind}: {reason}"))).ok()
        })
    }

    fn formatted(bytes: u64, mkfs: &[&str], sector_bytes: u32) -> Result<SmallDisk, String> {
        let directory = Directory::new();
        let image = directory.path().join("image");
        let point = directory.path().join("mount");
        File::create(&image).and_then(|file| file.set_len(bytes)).expect("an image file");
        std::fs::create_dir(&point).expect("a mount point");
        let sector = format!("--sector-size={sector_bytes}");
        let device =
            output(Command::new("losetup").args(["--find", "--show", &sector]).arg(&image))?;
        let mounted = run(Command::new(mkfs[0]).args(&mkfs[1..]).arg(&device))
            .and_then(|()| run(Command::new("mount").arg(&device).arg(&point)));
        // A mounted device is detached when it is unmounted.
        run(Command::new("losetup").args(["--detach", &device])).and(mounted)?;
        Ok(SmallDisk { mounted: Mount(point), _directory: directory })
    }

    /// Blocks all writes to an ext4 disk. The result must be dropped before a process that writes
    /// there is waited for.
    pub fn freeze(&self) -> Frozen<'_> {
        run(Command::new("fsfreeze").arg("-f").arg(self.path())).expect("a frozen disk");
        Frozen(self)
    }

    pub fn path(&self) -> &Path {
        &self.mounted.0
    }

    fn filler(&self) -> PathBuf {
        self.path().join("filler")
    }

    /// Takes all space that is left.
    pub fn fill(&self) {
        static PIECE: [u8; 64 << 10] = [0x5a; 64 << 10];
        let file = File::options().create(true).append(true).open(self.filler());
        let mut file = file.expect("a file can be made");
        for size in [PIECE.len(), 4096, 4096] {
            // Ends at the first piece that finds no room.
            while file.write_all(&PIECE[..size]).is_ok() {}
            // Returns what the file system has reserved for delayed allocation.
            file.sync_all().expect("a sync");
        }
    }

    /// Gives the space back.
    pub fn empty(&self) {
        std::fs::remove_file(self.filler()).expect("it was filled");
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        // Lazily: a process that is just ending may still have files open.
        let _gone = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

/// Keeps a disk frozen until it is dropped.
pub struct Frozen<'a>(&'a SmallDisk);

impl Drop for Frozen<'_> {
    fn drop(&mut self) {
        if let Err(reason) = run(Command::new("fsfreeze").arg("-u").arg(self.0.path())) {
            eprintln!("{} stays frozen: {reason}", self.0.path().display());
        }
    }
}

pub(super) fn run(command: &mut Command) -> Result<(), String> {
    output(command).map(drop)
}

fn output(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| format!("{command:?} does not run: {error}"))?;
    if output.status.success() {
        Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).trim().to_owned())
    }
}
