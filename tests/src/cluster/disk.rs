//! A small disk that can be filled or frozen, where this process may mount one.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::Directory;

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
        let (directory, size) = (Directory::new(), format!("size={bytes}"));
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
        let directory = Directory::new();
        let (image, point) = (directory.path().join("image"), directory.path().join("mount"));
        File::create(&image).and_then(|file| file.set_len(bytes)).expect("an image file");
        std::fs::create_dir(&point).expect("a mount point");
        run(Command::new("mkfs.ext4").args(["-q", "-m0"]).arg(&image))?;
        run(Command::new("mount").args(["-o", "loop"]).args([&image, &point]))?;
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
        let mut file = File::create(self.filler()).expect("a file can be made");
        for size in [PIECE.len(), 4096] {
            // Ends at the first piece that finds no room.
            while file.write_all(&PIECE[..size]).is_ok() {}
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
    let output = command.output().map_err(|error| format!("{command:?} does not run: {error}"))?;
    match output.status.success() {
        true => Ok(()),
        false => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
    }
}
