//! Runs the commands of docs/how-to/backup.md as they are written there.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::cluster::Cluster;
use mainstay_tests::migration::text;
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};

use crate::support::{
    assert_old_client_fails, flip_a_bit_of, get, has_etcdctl, id, marked, put, start,
    wait_for_voters,
};

const PAGE: &str = include_str!("../../../docs/how-to/backup.md");

/// The `sh` blocks of a page, with the headings of their sections.
pub(crate) fn blocks(page: &str) -> Vec<(&str, &str)> {
    let mut blocks = Vec::new();
    for section in page.split("\n## ").skip(1) {
        let heading = section.lines().next().unwrap();
        let fenced = section.split("```sh\n").skip(1);
        blocks.extend(fenced.filter_map(|block| Some((heading, block.split("```").next()?))));
    }
    blocks
}

/// A shell for `script` that finds the programs under test.
pub(crate) fn shell(script: &str, variables: &[(&str, &str)]) -> Command {
    let [server, tools] = [binary(), mainstayctl()].map(|path| path.parent().unwrap().display());
    let mut shell = Command::new("bash");
    shell.args(["-eu", "-c", script]).envs(variables.iter().copied()).env("ETCDCTL_API", "3");
    shell.env("PATH", format!("{tools}:{server}:{}", std::env::var("PATH").unwrap()));
    shell
}

/// Runs `script`. Returns all its output, as an error if it failed.
pub(crate) fn run(script: &str, variables: &[(&str, &str)]) -> Result<String, String> {
    let output = shell(script, variables).output().expect("bash runs");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    if output.status.success() { Ok(text) } else { Err(text) }
}

/// The page's `sh` blocks by heading, and whether each has been run.
pub(crate) struct Runbook {
    blocks: BTreeMap<&'static str, (String, bool)>,
    backup: PathBuf,
}

impl Runbook {
    pub(crate) fn of(page: &'static str, backup: PathBuf) -> Runbook {
        let mut sections = BTreeMap::<_, (String, bool)>::new();
        for (heading, script) in blocks(page) {
            sections.entry(heading).or_default().0 += script;
        }
        Runbook { blocks: sections, backup }
    }

    #[track_caller]
    pub(crate) fn run(&mut self, heading: &str, variables: &[(&str, &str)]) -> String {
        let (script, was_run) = self.blocks.get_mut(heading).expect("a section with commands");
        *was_run = true;
        let variables = [&[("BACKUP", text(&self.backup)), ("TARGET", "")], variables].concat();
        let output = shell(script, &variables).output().expect("bash runs");
        assert!(output.status.success(), "{heading}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub(crate) fn assert_all_run(mut self) {
        self.blocks.retain(|_, (_, was_run)| !*was_run);
        assert!(self.blocks.is_empty(), "not run: {:?}", self.blocks.keys());
    }

    /// Runs a section on the machine of `member`; `via` is the member that clients talk to.
    #[track_caller]
    fn run_on(
        &mut self,
        heading: &str,
        cluster: &Cluster,
        (member, via): (usize, usize),
        id: &str,
    ) {
        let variables = [
            ("NAME", &format!("m{member}")[..]),
            ("DATA_DIR", text(cluster.data(member))),
            ("PEER_URL", &cluster.peer_url(member)),
            ("CLUSTER", &cluster.initial_cluster()),
            ("ETCDCTL_ENDPOINTS", cluster.client(via)),
            ("ID", id),
        ];
        self.run(heading, &variables);
    }
}

fn single_node(runbook: &mut Runbook, data: &Path) {
    let server = Mainstay::serve(data, &[]);
    put(&server.etcd, "lost", &marked(1));
    put(&server.etcd, "kept", "1");
    let variables = [("DATA_DIR", text(data)), ("ETCDCTL_ENDPOINTS", &server.etcd.clone())];
    runbook.run("Back up the keys too", &variables);
    assert!(server.stop().success());
    let authority = || std::fs::read(data.join("pki/ca.key")).unwrap();
    let before = authority();

    flip_a_bit_of(data, "log", marked(1).as_bytes());
    let salvaged = runbook.backup.with_file_name("salvaged.db");
    let with_file = [&variables[..], &[("BACKUP", text(&salvaged))]].concat();
    assert!(
        runbook.run("Salvage a damaged data directory", &with_file).contains("missing revisions")
    );
    let server = Mainstay::serve(data, &[]);
    assert_eq!(
        (get(&server.etcd, "lost"), get(&server.etcd, "kept").as_deref()),
        (None, Some("1"))
    );
    assert!(server.stop().success());
    assert_eq!(authority(), before);

    runbook.run("Restore a single node", &variables);
    let server = Mainstay::serve(data, &[]);
    assert_eq!(get(&server.etcd, "lost"), Some(marked(1)));
    assert_eq!(authority(), before);
    std::fs::remove_file(&runbook.backup).unwrap();

    // The keys also survive the restore of a backup that has none.
    runbook.run("Take a backup", &[("ETCDCTL_ENDPOINTS", &server.etcd)]);
    assert!(server.stop().success());
    std::fs::remove_dir_all(data.with_extension("before-restore")).unwrap();
    runbook.run("Restore a single node", &variables);
    assert_eq!(authority(), before);
    std::fs::remove_file(&runbook.backup).unwrap();
}

fn three_members(runbook: &mut Runbook) {
    let mut cluster = start(3);
    put(cluster.client(0), "kept", "1");
    let lost = id(&cluster, 2);
    cluster.kill(2);
    cluster.leader_other_than(Some(2));
    runbook.run_on("Replace a member", &cluster, (2, 0), &lost);
    cluster.join_member(2);
    wait_for_voters(&cluster, 0..3, 3);
    assert_ne!(id(&cluster, 2), lost);
    cluster.assert_replicas_equal(put(cluster.client(2), "kept", "2"));

    runbook.run_on("Take a backup", &cluster, (0, 0), "");
    let seen = put(cluster.client(1), "stock", "1");
    (1..3).for_each(|member| cluster.kill(member));
    cluster.stop(0);
    runbook.run_on("Recover from a lost quorum", &cluster, (0, 0), "");
    cluster.start_member_with(0, &["--force-new-cluster"]);
    cluster.wait_member_healthy(0);
    assert_old_client_fails(cluster.client(0), "stock", seen);
    let seen = put(cluster.client(0), "kept", "after the backup");

    cluster.stop(0);
    for member in 0..3 {
        runbook.run_on("Restore a cluster", &cluster, (member, member), "");
        cluster.start_member(member);
    }
    wait_for_voters(&cluster, 0..3, 3);
    assert_eq!(get(cluster.client(2), "kept").as_deref(), Some("2"));
    assert_old_client_fails(cluster.client(1), "kept", seen);
    cluster.assert_replicas_equal(put(cluster.client(1), "written", "1"));
}

#[test]
fn every_command_of_the_runbook_works() {
    if !has_etcdctl("the runbook") {
        return;
    }
    let directory = Directory::new();
    let mut runbook = Runbook::of(PAGE, directory.path().join("backup.db"));
    single_node(&mut runbook, &directory.path().join("data"));
    three_members(&mut runbook);
    // tests/deployment/runbooks.sh runs these, on machines of their own.
    runbook.blocks.retain(|heading, _| {
        !["token", "the package", "a drill"].iter().any(|part| heading.contains(part))
    });
    runbook.assert_all_run();
}
