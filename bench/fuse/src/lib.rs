//! A FUSE file system of one file of fixed size. Behind a loop device, it is a disk whose requests can be delayed
//! and failed.

use std::fs::File;
use std::io;
use std::os::fd::RawFd;
use std::os::unix::fs::FileExt as _;
use std::time::{Duration, UNIX_EPOCH};

use fuser::{
    Config, FileAttr, FileHandle, FileType, Filesystem, INodeNo, InitFlags, KernelConfig,
    LockOwner, OpenFlags, ReplyAttr, ReplyData, ReplyEmpty, ReplyWrite, Request, Session,
    SessionACL, SetAttr, WriteFlags,
};

/// The longest read or write: the kernel's limit of 256 pages.
const TRANSFER_BYTES: u32 = 1 << 20;

/// The requests that the kernel may have in flight, so that it holds back none that a disk would take.
const QUEUE_DEPTH: u16 = 256;

/// How long the kernel may keep the file's attributes, which never change.
const ATTRIBUTES_VALID: Duration = Duration::from_hours(24);

/// A request to the disk.
#[derive(Debug, Clone, Copy)]
pub enum Operation<'a> {
    Read { bytes: u32 },
    Write { offset: u64, data: &'a [u8] },
    Flush,
}

/// The options with which `connection`, an open `/dev/fuse`, is mounted on a file.
pub fn mount_options(connection: RawFd) -> String {
    format!("fd={connection},rootmode=100600,user_id=0,group_id=0")
}

/// Serves `blocks` on a mounted `connection`, until it is unmounted and closed. Each request first passes `admit`,
/// which may block its thread or fail it. The threads inherit the caller's priority and descriptors.
pub fn serve(
    connection: File,
    blocks: File,
    threads: usize,
    admit: impl Fn(Operation<'_>) -> io::Result<()> + Send + Sync + 'static,
) -> io::Result<()> {
    let mut config = Config::default();
    config.n_threads = Some(threads);
    let image = Image { size: blocks.metadata()?.len(), blocks, admit };
    Session::from_fd(image, connection.into(), SessionACL::All, config)?.run()
}

struct Image<F> {
    blocks: File,
    size: u64,
    admit: F,
}

impl<F> Image<F> {
    fn attributes(&self) -> FileAttr {
        FileAttr {
            ino: INodeNo::ROOT,
            size: self.size,
            blocks: self.size / 512,
            atime: UNIX_EPOCH,
            mtime: UNIX_EPOCH,
            ctime: UNIX_EPOCH,
            crtime: UNIX_EPOCH,
            kind: FileType::RegularFile,
            perm: 0o600,
            nlink: 1,
            uid: 0,
            gid: 0,
            rdev: 0,
            blksize: 4096,
            flags: 0,
        }
    }
}

impl<F: Fn(Operation<'_>) -> io::Result<()> + Send + Sync + 'static> Filesystem for Image<F> {
    fn init(&mut self, _: &Request, config: &mut KernelConfig) -> io::Result<()> {
        let refused = |what: &str| io::Error::other(format!("the kernel's FUSE refuses {what}"));
        config.add_capabilities(InitFlags::FUSE_ASYNC_DIO).map_err(|_| refused("direct I/O"))?;
        config.set_max_write(TRANSFER_BYTES).map_err(|_| refused("large writes"))?;
        config.set_max_background(QUEUE_DEPTH).map_err(|_| refused("a deep queue"))?;
        config.set_congestion_threshold(QUEUE_DEPTH).map_err(|_| refused("a deep queue"))?;
        Ok(())
    }

    fn getattr(&self, _: &Request, _: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        reply.attr(&ATTRIBUTES_VALID, &self.attributes());
    }

    fn setattr(
        &self,
        _: &Request,
        _: INodeNo,
        _: SetAttr,
        _: Option<FileHandle>,
        _: bool,
        reply: ReplyAttr,
    ) {
        reply.attr(&ATTRIBUTES_VALID, &self.attributes());
    }

    fn read(
        &self,
        _: &Request,
        _: INodeNo,
        _: FileHandle,
        offset: u64,
        bytes: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let mut data = vec![0; self.size.saturating_sub(offset).min(bytes.into()) as usize];
        let admitted = (self.admit)(Operation::Read { bytes });
        match admitted.and_then(|()| self.blocks.read_exact_at(&mut data, offset)) {
            Ok(()) => reply.data(&data),
            Err(error) => reply.error(error.into()),
        }
    }

    fn write(
        &self,
        _: &Request,
        _: INodeNo,
        _: FileHandle,
        offset: u64,
        data: &[u8],
        _: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let admitted = (self.admit)(Operation::Write { offset, data });
        match admitted.and_then(|()| self.blocks.write_all_at(data, offset)) {
            Ok(()) => reply.written(data.len() as u32),
            Err(error) => reply.error(error.into()),
        }
    }

    /// The blocks are never synced, so the disk beneath adds nothing to a delay.
    fn fsync(&self, _: &Request, _: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        match (self.admit)(Operation::Flush) {
            Ok(()) => reply.ok(),
            Err(error) => reply.error(error.into()),
        }
    }
}
