//! A glommio executor that only schedules tasks.
//!
//! glommio always opens three rings, and locks 64 KiB for each. It enters them only before its first
//! task, at a preemption, and when no task is runnable, and a core's poller always is. It has no way to
//! leave them out, so the first task finds them in `/proc` and closes them. Their descriptors and
//! addresses stay occupied until glommio releases them, so if it did enter one, it would get an error.

#![allow(unsafe_code)] // the descriptors and mappings belong to glommio

use std::ops::Range;
use std::os::fd::{AsRawFd, RawFd};
use std::sync::{Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;
use std::{fs, io, ptr};

use glommio::{LocalExecutor, LocalExecutorBuilder, PoolPlacement};
use rustix::event::{EventfdFlags, eventfd};

/// glommio's preemption timer must never fire. The poller handles all events, and glommio 0.12
/// parks with runnable tasks if the timer expires while its thread is descheduled.
const PREEMPT_NEVER: Duration = Duration::from_secs(20 * 365 * 24 * 3600);

const RINGS: usize = 3;
/// Identifies glommio's rings: none of ours has this size.
const RING_ENTRIES: usize = 64;
const RING_NAME: &str = "anon_inode:[io_uring]";
const IORING_UNREGISTER_BUFFERS: libc::c_long = 1;

/// Held while an executor has rings, so that they are the only ones of their size.
static HAS_RINGS: Mutex<()> = Mutex::new(());

pub(crate) struct GlommioExecutor {
    executor: LocalExecutor,
    has_rings: MutexGuard<'static, ()>,
}

impl GlommioExecutor {
    /// Blocks until the previous one runs.
    pub(crate) fn new() -> io::Result<GlommioExecutor> {
        let has_rings = HAS_RINGS.lock().unwrap_or_else(PoisonError::into_inner);
        let executor = LocalExecutorBuilder::default()
            .io_memory(0)
            .ring_depth(RING_ENTRIES)
            .blocking_thread_pool_placement(PoolPlacement::Custom(vec![]))
            .preempt_timer(PREEMPT_NEVER)
            .make()
            .map_err(|error| io::Error::other(format!("cannot set up io_uring: {error}")))?;
        Ok(GlommioExecutor { executor, has_rings })
    }

    /// Runs `main`. Some task must be runnable until it completes.
    pub(crate) fn run<F: Future>(self, main: F) -> F::Output {
        let GlommioExecutor { executor, has_rings } = self;
        executor.run(async move {
            // SAFETY: the executor is alive, and is polling this task.
            if let Err(error) = unsafe { close_rings() } {
                static LOGGED: Once = Once::new();
                LOGGED.call_once(|| tracing::info!("glommio's unused rings stay open: {error}"));
            }
            drop(has_rings);
            main.await
        })
    }
}

/// Frees the rings of this thread's executor.
///
/// # Safety
/// The caller must be the first task of a [`GlommioExecutor`].
unsafe fn close_rings() -> io::Result<()> {
    let (descriptors, inodes): (Vec<_>, Vec<_>) = find_rings()?.into_iter().unzip();
    let maps = fs::read("/proc/self/maps")?;
    let mappings = mappings_of(&inodes, &String::from_utf8_lossy(&maps))
        .ok_or_else(|| io::Error::other("they cannot be told from other rings"))?;
    let placeholder = eventfd(0, EventfdFlags::CLOEXEC)?;
    for descriptor in descriptors {
        // SAFETY: the executor has `RINGS` rings of this size and the process has no more, so this is
        // one of them. No operation uses its buffers, and glommio still owns an open descriptor.
        let replaced = unsafe {
            // A closed ring would unlock them only later. Fails if there are none.
            let (ring, none) = (libc::c_long::from(descriptor), ptr::null::<u8>());
            libc::syscall(
                libc::SYS_io_uring_register,
                ring,
                IORING_UNREGISTER_BUFFERS,
                none,
                0_usize,
            );
            libc::dup3(placeholder.as_raw_fd(), descriptor, libc::O_CLOEXEC)
        };
        if replaced < 0 {
            return Err(io::Error::last_os_error());
        }
    }
    for mapping in mappings {
        let start = ptr::without_provenance_mut(mapping.start);
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let flags = libc::MAP_FIXED | libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        // SAFETY: these are the queues of those rings, which only this thread uses, and not during a
        // task. They stay mapped, and zeros are an empty queue.
        let mapped = unsafe { libc::mmap(start, mapping.len(), access, flags, -1, 0) };
        // The old mapping may be gone.
        assert!(mapped == start, "cannot unmap a ring: {}", io::Error::last_os_error());
    }
    Ok(())
}

/// The descriptor and inode of each ring of [`RING_ENTRIES`] in this process.
fn find_rings() -> io::Result<Vec<(RawFd, u64)>> {
    let ring = |entry: fs::DirEntry| {
        fs::read_link(entry.path()).ok().filter(|name| name.as_os_str() == RING_NAME)?;
        let descriptor = entry.file_name().to_str()?.parse().ok()?;
        let info = fs::read_to_string(format!("/proc/self/fdinfo/{descriptor}")).ok()?;
        let field = |name| info.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
        field("SqMask:").filter(|mask| *mask == format!("{:#x}", RING_ENTRIES - 1))?;
        Some((descriptor, field("ino:")?.parse().ok()?))
    };
    Ok(fs::read_dir("/proc/self/fd")?.flatten().filter_map(ring).collect())
}

/// The two mappings of each ring, from the text of `/proc/self/maps`. `None` unless there are exactly
/// [`RINGS`] rings, each with an inode of its own.
fn mappings_of(inodes: &[u64], maps: &str) -> Option<Vec<Range<usize>>> {
    let parse = |line: &str| {
        let mut fields = line.strip_suffix(RING_NAME)?.split_whitespace();
        let (start, end) = fields.next()?.split_once('-')?;
        let address = |text| usize::from_str_radix(text, 16).ok();
        Some((fields.nth(3)?.parse().ok()?, address(start)?..address(end)?))
    };
    let mut found: Vec<(u64, _)> = maps.lines().filter_map(parse).collect();
    found.retain(|(inode, _)| inodes.contains(inode));
    // A line may repeat if other mappings change during the read.
    found.dedup();
    let has_two = |inode| found.iter().filter(|(other, _)| other == inode).count() == 2;
    let is_certain = inodes.len() == RINGS && inodes.iter().all(has_two);
    is_certain.then(|| found.into_iter().map(|(_, mapping)| mapping).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two pages for each inode, and a file whose inode has the same number.
    fn maps(inodes: &[u64]) -> String {
        let line = |(page, inode): (usize, &u64)| {
            format!("{page:x}000-{:x}000 rw-s 00000000 00:13 {inode}    {RING_NAME}\n", page + 1)
        };
        let rings: String = inodes.iter().flat_map(|one| [one; 2]).enumerate().map(line).collect();
        rings + "a0000-b0000 r-xp 00000000 fe:00 7    /usr/bin/mainstay\n"
    }

    #[test]
    fn finds_only_the_mappings_of_the_three_rings() {
        let expected = [0, 1, 4, 5, 6, 7].map(|page| page << 12..(page + 1) << 12);
        assert_eq!(mappings_of(&[7, 8, 9], &maps(&[7, 5, 8, 9])).unwrap(), expected);
    }

    #[test]
    fn finds_nothing_if_a_ring_may_be_another_one() {
        assert_eq!(mappings_of(&[5, 7, 8, 9], &maps(&[5, 7, 8, 9])), None);
        assert_eq!(mappings_of(&[7, 8], &maps(&[7, 8, 9])), None);
        assert_eq!(mappings_of(&[7, 8, 9], &maps(&[7, 8])), None);
        // Older kernels give all rings one inode.
        assert_eq!(mappings_of(&[7, 7, 7], &maps(&[7, 7, 7])), None);
    }
}
