//! Two clusters share a location. One has three members, of which one has a wrong clock. After each
//! step, `restore`, `archive`, `history` and `undelete` give what a model says. On copies of the location
//! that have lost files, they do that or refuse with the cause.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use mainstay_engine::driver::disk::offline::IdleDirectory;
use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::history::seed;
use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay, wrapped_server};
use mainstay_tests::simulation::random::Random;
use mainstay_tests::wait::Wait;
use serde_json::{Value, json};

use super::{Site, attempt, date, history_of, metric, to_revision};
use crate::runbook::run;
use crate::support::{copy_directory, files, has_programs, put, shifted_clock, wait_for};

const SHOP: &str = "/api/v1/namespaces/shop";

/// Leaves out the background work that the model does not need.
const LEAN: &str = "--cores=1 --authorization-mode=AlwaysAllow --enable-priority-and-fairness=false --controllers=namespace";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Step {
    /// One member misses the step's writes, and returns after the checks.
    MemberDown,
    ManualBackup,
    Restore,
    OtherCluster,
}

/// What the commands may refuse.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
enum Loss {
    Nothing,
    /// Segments of one member, which the others have too.
    OneArchive,
    Anything,
}

#[derive(Clone, Default)]
struct History {
    /// The keys that it began with.
    inherited: BTreeMap<String, String>,
    /// Keys and values by revision.
    writes: BTreeMap<i64, (String, String)>,
    /// A time, the last write before it, and whether both right clocks were running.
    moment: (String, i64, bool),
    /// The revision that marked the namespace as terminating, and the value that it had in it.
    deletion: (i64, String),
    is_replicated: bool,
}

impl History {
    fn at(&self, revision: i64) -> BTreeMap<String, String> {
        self.inherited
            .clone()
            .into_iter()
            .chain(self.writes.range(..=revision).map(|it| it.1.clone()))
            .collect()
    }
}

fn pick<T>(random: &mut Random, mut items: impl ExactSizeIterator<Item = T>) -> T {
    let number = random.below(items.len());
    items.nth(number).unwrap()
}

/// Polls seldom, since the member renders all its metrics each time.
fn wait_until_archived(address: &str, revision: i64) {
    wait_for("the revision is archived", || {
        let is_archived = metric(address, "revision") >= revision;
        if !is_archived {
            std::thread::sleep(std::time::Duration::from_millis(500));
        }
        is_archived
    });
}

struct Model {
    cluster: Cluster,
    other: Mainstay,
    site: Site,
    random: Random,
    histories: BTreeMap<String, History>,
    /// The location and the model after each step.
    snapshots: Vec<(PathBuf, BTreeMap<String, History>)>,
}

impl Model {
    fn begin(mut random: Random) -> Model {
        let site = Site::new();
        // More would make the member's certificates invalid for the test's clients.
        let offset = pick(&mut random, [-280, 280].into_iter());
        let library = shifted_clock(site.directory.path(), &offset.to_string());
        let shifted = format!(
            "case \"$*\" in *--name=m{}*) export LD_PRELOAD='{}';; esac",
            random.below(3),
            text(&library)
        );
        let flags = format!(
            "{LEAN} --backup-archive --backup-include-keys --backup-interval=10s --backup-retention=1000 --backup-compress={} --backup-dir={}",
            random.below(3) == 0,
            text(&site.backups)
        );
        let flags: Vec<&str> = flags.split(' ').collect();
        let other = Mainstay::serve(&site.data, &flags);
        other.wait_for_log("backup of revision");
        let beside_other = format!("--backup-abandon-history={}", history_of(&other.etcd));
        let options = Options {
            flags: flags.into_iter().chain([&*beside_other]).map(Into::into).collect(),
            kubernetes: true,
            ..Options::three(Kind::Mainstay)
        };
        let cluster =
            Cluster::start_from(options, Some(&wrapped_server(site.directory.path(), &shifted)));
        let histories = [(history_of(&other.etcd), History::default())].into();
        let mut model = Model { cluster, other, site, random, histories, snapshots: Vec::new() };
        model.add_history(BTreeMap::new());
        model
    }

    fn add_history(&mut self, inherited: BTreeMap<String, String>) {
        let id = Wait::SLOW.until("each member has a backup", || {
            let log = self.cluster.log(0);
            // Other lines name the backups of the other cluster.
            let id = log
                .lines()
                .rfind(|line| line.contains("info: backup of revision"))?
                .rsplit_once("Z-")?
                .1
                .get(..16)
                .filter(|id| !self.histories.contains_key(*id))?
                .to_owned();
            (0..3)
                .all(|member| self.cluster.log(member).contains(&format!("Z-{id}.db")))
                .then_some(id)
        });
        let history = History { inherited, is_replicated: true, ..History::default() };
        assert!(self.histories.insert(id, history).is_none());
    }

    /// Takes the cluster back to some write of one of its histories.
    fn restore(&mut self) {
        let own = Vec::from_iter(self.histories.iter().filter(|(_, it)| it.is_replicated));
        let (id, history) = pick(&mut self.random, own.into_iter());
        let revision = *pick(&mut self.random, history.writes.keys());
        (0..3).for_each(|member| self.cluster.kill(member));
        for member in 0..3 {
            fs::remove_dir_all(self.cluster.data(member)).unwrap();
            let line = format!(
                "restore {} --history={id} --to-revision={revision} --bump-revision=1000 --mark-compacted --data-dir={} \
                 --name=m{member} --initial-advertise-peer-urls={} --initial-cluster={}",
                text(&self.site.backups),
                text(self.cluster.data(member)),
                self.cluster.peer_url(member),
                self.cluster.initial_cluster()
            );
            tool(&Vec::from_iter(line.split(' ')));
        }
        (0..3).for_each(|member| self.cluster.start_member(member));
        self.cluster.wait_healthy();
        self.add_history(history.at(revision));
    }

    /// Writes keys around a noted time, and deletes the namespace with a new value in it.
    fn work(&mut self, address: &str, api: &mut Connection, archivers: &[String]) {
        let history = self.histories.get_mut(&history_of(address)).unwrap();
        for round in 0..self.random.between(4, 9) {
            let key = format!("/model/{}", self.random.below(6));
            let value = self.random.below(1 << 30).to_string();
            let revision = put(address, &key, &value);
            history.writes.insert(revision, (key, value));
            if round == 1 {
                archivers.iter().for_each(|address| wait_until_archived(address, revision));
                history.moment = (date("now", "+%FT%T.%3NZ"), revision, archivers.len() != 2);
            }
        }
        let value = self.random.below(1 << 30).to_string();
        let maps = format!("{SHOP}/configmaps");
        wait_for("the value is stored", || {
            api.post("/api/v1/namespaces", &json!({"metadata": {"name": "shop"}}));
            api.ask("DELETE", &format!("{maps}/a"), "", None);
            api.post(&maps, &json!({"metadata": {"name": "a"}, "data": {"a": value}})).status == 201
        });
        let marked = api.ask("DELETE", SHOP, "", None).json();
        history.deletion =
            (marked["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap(), value);
        Wait::SLOW.until("the namespace is gone", || api.get(SHOP).status == 404);
    }

    fn take(&mut self, step: Step) {
        eprintln!("{step:?}");
        let mut running = vec![0, 1, 2];
        let down = (step == Step::MemberDown).then(|| running.remove(self.random.below(3)));
        down.into_iter().for_each(|member| self.cluster.stop(member));
        if step == Step::Restore {
            self.restore();
        }
        let member = *pick(&mut self.random, running.iter());
        let (address, data) = match step {
            Step::OtherCluster => (self.other.etcd.clone(), self.site.data.clone()),
            _ => (self.cluster.client(member).to_owned(), self.cluster.data(member).to_owned()),
        };
        if step == Step::ManualBackup {
            let backup = |file: &Path| attempt(&["backup", "--endpoints", &address, text(file)]);
            assert!(backup(&self.site.backups).unwrap_err().contains("name a file"));
            backup(&self.site.backups.join(format!("manual-{}.db", self.snapshots.len()))).unwrap();
        }
        let mut api = wait_for("the API listens", || ApiServer::new(&data).try_connect());
        wait_for("the API is ready", || api.get("/readyz").status == 200);
        let archivers = match step {
            Step::OtherCluster => vec![address.clone()],
            _ => running.iter().map(|member| self.cluster.client(*member).to_owned()).collect(),
        };
        self.work(&address, &mut api, &archivers);

        let id = history_of(&address);
        let kubeconfig = data.join("admin.kubeconfig");
        let report = tool(&[
            "undelete",
            "shop",
            "--backup-dir",
            text(&self.site.backups),
            "--kubeconfig",
            text(&kubeconfig),
        ]);
        let (revision, value) = &self.histories[&id].deletion;
        assert!(report.contains(&format!("in history {id}")), "{report}");
        assert_eq!(api.get(&format!("{SHOP}/configmaps/a")).json()["data"]["a"], *value);
        archivers.iter().for_each(|address| wait_until_archived(address, *revision));

        let copy = self.site.directory.path().join(format!("step-{}", self.snapshots.len()));
        // Files are renamed and replaced while the servers run.
        let script = format!(
            "rm -rf \"$TO\"; cp -a '{0}' \"$TO\"; diff -r '{0}' \"$TO\"",
            text(&self.site.backups)
        );
        wait_for("a consistent copy", || run(&script, &[("TO", text(&copy))]));
        let mut histories = self.histories.clone();
        histories.retain(|_, history| !history.writes.is_empty());
        self.snapshots.push((copy, histories));
        down.into_iter().for_each(|member| self.cluster.start_member(member));
        self.cluster.wait_healthy();
    }
}

/// Deletes or damages some files of a history. An archive's last segment is only damaged, since nothing
/// could show that it has existed.
fn lose(location: &Path, id: &str, loss: Loss, random: &mut Random) {
    let mut own = files(location);
    own.retain(|path| text(path).contains(id) && !text(path).ends_with(".part"));
    own.sort();
    let segments: Vec<_> = own.iter().filter(|path| text(path).contains(".wal")).cloned().collect();
    if loss == Loss::OneArchive {
        let folder = pick(random, segments.iter()).parent();
        own.retain(|path| path.parent() == folder && segments.contains(path));
    }
    for _ in 0..random.between(1, own.len().div_ceil(2) + 1).min(own.len()) {
        let path = own.swap_remove(random.below(own.len()));
        let is_last = segments.iter().rfind(|it| it.parent() == path.parent()) == Some(&path);
        if is_last || random.below(3) == 0 {
            let mut bytes = fs::read(&path).unwrap();
            *pick(random, bytes.iter_mut()) ^= 0x10;
            fs::write(&path, bytes).unwrap();
        } else {
            fs::remove_file(&path).unwrap();
        }
    }
}

/// Runs the four commands on one history. `kubeconfig` is of an unrelated cluster. Returns the refusals.
fn check(
    location: &Path,
    (id, history): (&str, &History),
    loss: Loss,
    kubeconfig: &Path,
    random: &mut Random,
) -> usize {
    let mut refusals = 0;
    let mut command = |arguments: &[&str], may_refuse: bool| {
        let line = [arguments, &[text(location), "--history", id]].concat();
        let mut result = attempt(&line);
        // A later history or a damaged copy may be passed over, and the result must still be right. For a
        // list, that holds only for an archive that had not yet reached the newest backup.
        let is_list = line[0] == "archive" || line.contains(&"--prefix");
        let is_harmless = |error: &String| {
            let mut warnings = error.lines().filter_map(|line| line.strip_prefix("warning: "));
            error.contains("give --accept-loss")
                && (!is_list || warnings.all(|it| it.starts_with("the archive ends before")))
        };
        if result.as_ref().is_err_and(is_harmless) {
            result = attempt(&[&line[..], &["--accept-loss"]].concat());
        }
        if let Err(error) = &result {
            let causes = [
                "gap",
                "damaged",
                "missing",
                "reading ",
                "opening ",
                "checksum",
                "sha256",
                "format",
                "clocks disagree",
                "no readable backup",
                "no backup leads",
                "is not in the archive",
                "after a backup",
                "and a backup had revision",
                "was stopped",
            ];
            // The entries after the model's last one may have reached only the damaged archive.
            let lost_after = |(words, offset): (&str, i64)| {
                Some(
                    error.split_once(words)?.1.split([' ', ',']).next()?.parse::<i64>().ok()?
                        - offset,
                )
            };
            // Likewise a backup may be ahead of all archives, and then a later deletion is possible.
            let is_behind = arguments[0] == "undelete"
                && lost_after(("the archive ends at revision ", 0)) >= Some(history.deletion.0);
            let lost_after = [("gap: the WAL entries after revision ", 0), ("gap: revisions ", 1)]
                .into_iter()
                .find_map(lost_after);
            let may_refuse = may_refuse
                || is_behind
                || (loss == Loss::OneArchive && lost_after >= Some(history.deletion.0));
            assert!(
                may_refuse
                    && causes.iter().any(|cause| error.contains(cause))
                    && !error.contains("panicked"),
                "{arguments:?}: {error}"
            );
            refusals += 1;
        }
        result.ok()
    };
    let some = *pick(random, history.writes.keys());
    let (time, before_time, has_all_clocks) = &history.moment;
    let after_time = *history.writes.range(before_time + 1..).next().unwrap().0;
    for (target, revisions, may_refuse) in [
        ("--to-revision=latest".to_owned(), history.deletion.0..i64::MAX, loss == Loss::Anything),
        (to_revision(some), some..some + 1, loss == Loss::Anything),
        (
            format!("--to-time={time}"),
            *before_time..after_time,
            loss > Loss::Nothing || !has_all_clocks,
        ),
    ] {
        let data = Directory::new();
        let Some(report) =
            command(&["restore", &target, "--data-dir", text(data.path())], may_refuse)
        else {
            continue;
        };
        // This is the recovery of a starting server. `Step::Restore` starts real ones.
        let mut stored = IdleDirectory::open(data.path()).unwrap().state().unwrap();
        let found = stored.applied;
        let (records, _) = stored.take_contents();
        assert!(revisions.contains(&found.revision), "{target} is not in {revisions:?}: {report}");
        assert!(
            report.contains(&format!("revision {}, as of", found.revision))
                && report.contains(&format!("in history {id}")),
            "{report}"
        );
        let own = records.iter().filter(|kv| kv.key().starts_with(b"/model/"));
        let own = own
            .map(|kv| (kv.key().escape_ascii().to_string(), kv.value().escape_ascii().to_string()));
        assert_eq!(BTreeMap::from_iter(own), history.at(found.revision), "{target}");
    }
    // The archives begin at different entries, so the earliest ones have only one copy.
    if let Some(listed) =
        command(&["history", "/model/", "--prefix", "-ojson", "--backup-dir"], loss > Loss::Nothing)
    {
        let lines = listed.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let (existing, changes): (Vec<_>, Vec<_>) =
            lines.partition(|it| it["change"] == "existing");
        let revisions = |lines: &[Value]| {
            Vec::from_iter(lines.iter().map(|it| it["revision"].as_i64().unwrap()))
        };
        // Without the oldest backups, the list begins later.
        let from =
            revisions(&existing).into_iter().max().filter(|_| loss == Loss::Anything).unwrap_or(0);
        let later =
            Vec::from_iter(revisions(&changes).into_iter().filter(|revision| *revision > from));
        assert!(
            later
                .iter()
                .rev()
                .zip(history.writes.keys().rev())
                .all(|(found, written)| found == written),
            "{listed}"
        );
        assert_eq!(later.len(), history.writes.range(from + 1..).count(), "{listed}");
    }
    let (key, value) = history.writes.values().next_back().unwrap();
    if let Some(printed) =
        command(&["history", key, "-ovalue", "--backup-dir"], loss == Loss::Anything)
    {
        assert_eq!(printed, *value);
    }
    let undelete =
        ["undelete", "shop", "--dry-run", "--kubeconfig", text(kubeconfig), "--backup-dir"];
    if let Some(report) = command(&undelete, loss == Loss::Anything) {
        assert!(
            report.contains(&format!("revision {}, as of", history.deletion.0 - 1)),
            "{report}"
        );
    }
    if let Some(report) = command(&["archive"], loss > Loss::Nothing) {
        let last = report.split(" to ").nth(1).unwrap().split(',').next().unwrap();
        assert!(
            report.starts_with(&format!("history {id} "))
                && last.parse::<i64>().unwrap() >= history.deletion.0,
            "{report}"
        );
    }
    refusals
}

fn number_in(variable: &str, default: usize) -> usize {
    std::env::var(variable).map_or(default, |it| it.parse().unwrap())
}

/// `MAINSTAY_TEST_BACKUP_STEPS` ends a run early, for many short ones.
/// `MAINSTAY_TEST_BACKUP_LOSSES` sets the number of copies that lose files after each step.
#[test]
fn every_command_gives_what_the_model_says_or_refuses_with_the_cause() {
    if !has_programs("the model of backups", &["cc"]) {
        return;
    }
    let seed = seed();
    eprintln!("MAINSTAY_TEST_SEED={seed} repeats this run");
    let mut model = Model::begin(Random::new(seed));
    let mut steps = vec![Step::MemberDown, Step::OtherCluster, Step::Restore, Step::Restore];
    model.take(Step::ManualBackup);
    for _ in 1..number_in("MAINSTAY_TEST_BACKUP_STEPS", 5).min(5) {
        let step = steps.swap_remove(model.random.below(steps.len()));
        model.take(step);
    }
    let Model { cluster, other, site, mut random, snapshots, .. } = model;
    drop((cluster, other));

    let [data, damaged] = ["unrelated", "damaged"].map(|name| site.directory.path().join(name));
    let _server = Mainstay::serve(&data, &Vec::from_iter(LEAN.split(' ')));
    let kubeconfig = data.join("admin.kubeconfig");
    for arguments in [
        &["restore", "--to-revision=latest", "--data-dir", text(&damaged)][..],
        &["history", "/model/", "--prefix", "-ovalue", "--backup-dir"],
        &["undelete", "shop", "--kubeconfig", text(&kubeconfig), "--backup-dir"],
    ] {
        let error = attempt(&[arguments, &[text(&site.backups)]].concat()).unwrap_err();
        assert!(error.contains("--history"), "{error}");
    }
    let losses = number_in("MAINSTAY_TEST_BACKUP_LOSSES", 2);
    for (location, histories) in &snapshots {
        for (id, history) in histories {
            check(location, (id, history), Loss::Nothing, &kubeconfig, &mut random);
        }
        for number in 0..losses {
            let (id, history) = pick(&mut random, histories.iter());
            let loss = if history.is_replicated && number % 2 == 0 {
                Loss::OneArchive
            } else {
                Loss::Anything
            };
            copy_directory(location, &damaged);
            lose(&damaged, id, loss, &mut random);
            let refusals = check(&damaged, (id, history), loss, &kubeconfig, &mut random);
            eprintln!("{loss:?} is lost: {refusals} of 7 commands refuse");
        }
    }
}
