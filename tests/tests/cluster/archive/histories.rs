//! Whatever happens to a cluster, the last good copy of each of its histories restores.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::history::seed;
use mainstay_tests::migration::{StoreContents, look_at, text, tool};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::simulation::random::Random;

use super::{Site, assert_refused, wait_until_archived};
use crate::support::{copy_directory, has_etcdctl, id, put, wait_for};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Step {
    Crash,
    Join,
    LoseDisk,
    OlderDisk,
    Restore,
    Force,
}

/// One voter, which learners join for a step. All back up to one folder, and keep one backup.
struct Model {
    cluster: Cluster,
    site: Site,
    random: Random,
    has_archive: bool,
    /// The last contents of each history.
    histories: BTreeMap<String, StoreContents>,
    current: String,
}

impl Model {
    fn begin(random: Random, has_archive: bool, compresses: bool) -> Model {
        let site = Site::new();
        let flags = vec![
            format!("--backup-dir={}", text(&site.backups)),
            format!("--backup-archive={has_archive}"),
            format!("--backup-compress={}", compresses),
            "--backup-interval=1s".to_owned(),
            "--backup-retention=1".to_owned(),
        ];
        let mut cluster =
            Cluster::start(Options { members: 1, flags, ..Options::three(Kind::Mainstay) });
        cluster.kill(0);
        fs::remove_dir_all(&site.backups).unwrap();
        let mut model = Model {
            cluster,
            site,
            random,
            has_archive,
            histories: BTreeMap::new(),
            current: String::new(),
        };
        model.take(Step::LoseDisk);
        model
    }

    fn wait_for_backups(&self, member: usize) {
        let written = || self.cluster.log(member).matches("backup of revision").count();
        let before = written();
        // The first may have begun before the last write.
        wait_for("two backups", || written() >= before + 2);
    }

    fn initial_cluster(&self) -> String {
        format!("--initial-cluster=m0={}", self.cluster.peer_url(0))
    }

    fn start(&mut self, flags: &[&str]) {
        let alone = self.initial_cluster();
        self.cluster.start_member_with(0, &[&[alone.as_str()], flags].concat());
        self.cluster.wait_member_healthy(0);
    }

    /// Starts the voter, writes, and kills it at some point of a backup's interval.
    fn run(&mut self, step: Step, flags: &[&str]) {
        self.start(flags);
        let address = self.cluster.client(0).to_owned();
        for _ in 0..self.random.between(1, 20) {
            put(
                &address,
                &self.random.below(30).to_string(),
                &self.random.below(1 << 30).to_string(),
            );
        }
        let contents = look_at(&address);
        if self.has_archive {
            wait_until_archived(&address, contents.revision);
        }
        self.wait_for_backups(0);
        if step == Step::Join {
            self.join();
        }
        if matches!(step, Step::LoseDisk | Step::OlderDisk) && !self.histories.is_empty() {
            let page = mainstay_tests::http::get(&address, "/metrics").body;
            let count = page
                .lines()
                .find_map(|line| line.strip_prefix("mainstay_backup_other_history_files "));
            assert_ne!(count.unwrap(), "0");
        }
        std::thread::sleep(std::time::Duration::from_millis(self.random.below(1100) as u64));
        self.cluster.kill(0);

        let ids = self
            .site
            .files("json")
            .into_iter()
            .map(|path| text(path.file_stem().unwrap().as_ref()).to_owned());
        let mut new: BTreeSet<_> = ids.filter(|id| !self.histories.contains_key(id)).collect();
        assert_eq!(new.len(), usize::from(!matches!(step, Step::Crash | Step::Join)), "{new:?}");
        self.current = new.pop_first().unwrap_or(self.current.clone());
        self.histories.insert(self.current.clone(), contents);
    }

    fn join(&mut self) {
        let member = self.cluster.add_stopped_learner(0);
        let both =
            format!("{},m{member}={}", self.initial_cluster(), self.cluster.peer_url(member));
        self.cluster.start_member_with(member, &[&both, "--initial-cluster-state=existing"]);
        self.wait_for_backups(member);
        let id = id(&self.cluster, member);
        self.cluster.kill(member);
        Etcdctl::new(self.cluster.client(0)).ok(&["member", "remove", &id]);
    }

    fn restore(&self, history: &str, flags: &[&str]) {
        tool(
            &[
                &[
                    "restore",
                    text(&self.site.backups),
                    "--to-revision=latest",
                    "--accept-loss",
                    "--history",
                    history,
                ],
                flags,
            ]
            .concat(),
        );
    }

    fn take(&mut self, step: Step) {
        let data = self.cluster.data(0).to_owned();
        let mut parent = self.current.clone();
        let highest = self.histories.values().map(|one| one.revision).max();
        match step {
            Step::Crash | Step::Join => {}
            // The flag changes nothing for the only member of a cluster.
            Step::Force => {
                self.start(&[]);
                self.cluster.add_stopped_learner(0);
                self.cluster.kill(0);
            }
            Step::LoseDisk => fs::remove_dir_all(&data).unwrap(),
            Step::OlderDisk => {
                copy_directory(&data, &self.site.data);
                self.run(Step::Crash, &[]);
                copy_directory(&self.site.data, &data);
            }
            Step::Restore => {
                fs::remove_dir_all(&data).unwrap();
                parent = self
                    .histories
                    .keys()
                    .nth(self.random.below(self.histories.len()))
                    .unwrap()
                    .clone();
                self.restore(
                    &parent,
                    &["--data-dir", text(&data), "--bump-revision=3", "--mark-compacted"],
                );
            }
        }
        let known = Vec::from_iter(self.histories.keys().map(String::as_str)).join(",");
        let flags: &[&str] = match step {
            Step::LoseDisk if !known.is_empty() => &["--backup-abandon-history", &known],
            Step::Force => &["--force-new-cluster"],
            // The learner takes over only if the voter is late by its own, shorter interval.
            Step::Join => &["--backup-interval=3s"],
            _ => &[],
        };
        self.run(step, flags);
        let description =
            fs::read_to_string(self.site.backups.join(format!("histories/{}.json", self.current)))
                .unwrap();
        assert!(step == Step::LoseDisk || description.contains(&parent), "{description}");
        assert!(step != Step::Restore || Some(self.histories[&self.current].revision) > highest);
    }

    fn check(&self) {
        for (history, expected) in &self.histories {
            let data = Directory::new();
            self.restore(history, &["--bump-revision=0", "--data-dir", text(data.path())]);
            assert_eq!(
                &look_at(&Mainstay::store(data.path(), &["--cores=1"]).etcd),
                expected,
                "{history}"
            );
        }
        assert!(
            self.site.files("db").len()
                + self
                    .site
                    .files("zst")
                    .iter()
                    .filter(|path| text(path).ends_with(".db.zst"))
                    .count()
                <= 3 * self.histories.len()
        );
        if self.histories.len() > 1 {
            let ids: Vec<&str> = self.histories.keys().map(String::as_str).collect();
            assert_refused(&self.site.backups, &["--to-revision=latest"], &ids);
        }
    }
}

/// Takes each kind of step once in a random order, and some more.
#[test]
fn the_last_good_copy_of_every_history_restores_after_each_step() {
    if !has_etcdctl("histories of backups") {
        return;
    }
    let seed = seed();
    eprintln!("MAINSTAY_TEST_SEED={seed} repeats this run");
    let mut random = Random::new(seed);
    let has_archive = !seed.is_multiple_of(3);
    let mut steps =
        vec![Step::Crash, Step::Join, Step::LoseDisk, Step::OlderDisk, Step::Restore, Step::Force];
    (0..3).for_each(|_| steps.push(steps[random.below(6)]));
    let mut model = Model::begin(random, has_archive, !seed.is_multiple_of(2));
    while !steps.is_empty() {
        let step = steps.swap_remove(model.random.below(steps.len()));
        eprintln!("{step:?}");
        model.take(step);
        model.check();
    }
}

/// The log goes on through a forced new cluster, and its archive must not.
#[test]
fn an_archive_never_passes_for_that_of_the_history_before_its_own() {
    if !has_etcdctl("histories of backups") {
        return;
    }
    let mut model = Model::begin(Random::new(1), true, false);
    model.take(Step::Force);
    let records = model.site.files("record");
    let is_superseded = |base: &&std::path::PathBuf| {
        let backup = text(base.file_stem().unwrap().as_ref());
        records
            .iter()
            .any(|record| text(record).contains(backup) && text(record).contains(&model.current))
    };
    let bases = model.site.files("base");
    assert!(bases.iter().any(|base| is_superseded(&base)), "{bases:?} {records:?}");
    assert!(
        bases
            .iter()
            .all(|base| is_superseded(&base)
                == text(base.parent().unwrap()).contains(&model.current))
    );
    bases.iter().filter(is_superseded).for_each(|base| fs::remove_file(base).unwrap());
    model.check();
}
