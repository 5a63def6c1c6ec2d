use std::assert_matches;
use std::fs;
use std::os::fd::AsRawFd;

use rustix::fs::{Mode, OFlags};

use super::*;

const MIB: u64 = 1 << 20;

/// A scheduler whose WAL is in use, and whose rate is used up for hours.
fn exhausted() -> Arc<DiskScheduler> {
    let scheduler = Arc::<DiskScheduler>::default();
    scheduler.flush_begun();
    assert_eq!(scheduler.job(Kind::Scrub).try_step(MIB * MIB, Urgency::Routine), Ok(()));
    scheduler
}

/// How many MiB a job may process without a wait, up to 1000.
fn admitted(job: &mut DiskJob) -> usize {
    (0..1000).take_while(|_| job.try_step(MIB, Urgency::Routine).is_ok()).count()
}

#[test]
fn jobs_keep_up_with_the_wal_and_hurry_for_space_or_a_stop() {
    let scheduler = exhausted();
    let mut jobs = [Kind::Scrub, Kind::Snapshot, Kind::Packing].map(|kind| scheduler.job(kind));
    assert_eq!(jobs.each_mut().map(admitted), [0, 0, 0]);
    scheduler.flush_begun();
    scheduler.flush_completed(64 << 20, 100);
    assert_eq!(
        jobs.each_ref().map(|job| job.step_bytes(Urgency::Routine) >> 10),
        [256, 1024, 1024]
    );
    assert_eq!(jobs.each_mut().map(admitted), [0, 96, 160]);
    scheduler.set_low_on_space(true);
    assert_matches!(jobs.each_mut().map(admitted), [0, 1..1000, 1000]);
    scheduler.stop();
    assert_eq!(jobs.each_mut().map(admitted), [1000; 3]);
}

#[test]
fn a_deleted_file_shrinks_only_when_nobody_can_read_it() {
    let directory = tempfile::tempdir().unwrap();
    let scheduler = Arc::<DiskScheduler>::default();
    let paths = ["open", "linked", "unused"].map(|name| directory.path().join(name));
    // Such a descriptor cannot read, and shows the length.
    let observers = paths.each_ref().map(|path| {
        fs::File::create(path).unwrap().set_len(8 * MIB).unwrap();
        rustix::fs::open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty()).unwrap()
    });
    let length = |file: usize| {
        fs::metadata(format!("/proc/self/fd/{}", observers[file].as_raw_fd())).unwrap().len()
    };
    let until_empty = |file| {
        let pause = || std::thread::sleep(Duration::from_millis(10));
        assert!((0..6000).inspect(|_| pause()).any(|_| length(file) == 0));
    };
    let reader = fs::File::open(&paths[0]).unwrap();
    fs::hard_link(&paths[1], directory.path().join("copy")).unwrap();
    paths.iter().for_each(|path| scheduler.delete(path).unwrap());
    assert!(!paths.iter().any(|path| path.exists()));
    until_empty(2);
    assert_eq!([0, 1].map(length), [8 * MIB; 2]);
    drop(reader);
    until_empty(0);
    assert_eq!(length(1), 8 * MIB);
}
