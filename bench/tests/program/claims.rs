//! A run changes only what it made: beside a user's data, other runs, and what those have left.

use crate::{command, has, kubernetes, scratch};
use mainstay_generator::servers::server::ScratchDirectory;
use mainstay_test_support::wait::Wait;
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

const KUBE: &str = "kube --clients 1 --objects 2 --rate 20 --warmup 0s";
const CLUSTER: &str = "cluster --shape light --nodes 2 --pods-per-node 1";
const WINDOW: &str =
    "--lease-interval 500ms --request-slo 20s --watch-slo 20s --warmup 0s --duration";

/// A process that is killed when this is dropped.
struct Running(Child);

impl Running {
    fn start(command: &mut Command) -> Self {
        Self(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
    }

    /// Waits for a condition, which must hold before the process ends.
    #[track_caller]
    fn until(&mut self, condition: impl Fn() -> bool) {
        Wait::SLOW.until("the condition", || {
            let holds = condition();
            assert!(holds || self.0.try_wait().unwrap().is_none(), "the process has ended");
            holds
        });
    }

    fn stop(mut self) {
        assert!(Command::new("kill").arg(self.0.id().to_string()).status().unwrap().success());
        self.0.wait().unwrap();
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

struct Server {
    process: Option<Running>,
    files: ScratchDirectory,
    url: String,
}

impl Server {
    fn start(label: &str) -> Option<Self> {
        let program = kubernetes::mainstay().filter(|_| has("etcdctl") && has("kubectl"))?;
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [etcd, kube] = listeners.map(|listener| listener.local_addr().unwrap().port());
        let files = scratch(label);
        let url = format!("http://127.0.0.1:{etcd}");
        let flags = format!(
            "serve --cores=1 --data-dir=data --bind-address=127.0.0.1 --secure-port={kube} --listen-client-urls={url}"
        );
        let mut process =
            Running::start(Command::new(program).args(flags.split(' ')).current_dir(files.path()));
        let mut server = Self { process: None, files, url };
        let ready = "kubectl --kubeconfig=data/admin.kubeconfig get --raw /readyz";
        process.until(|| server.in_shell(ready).output().unwrap().status.success());
        server.process = Some(process);
        Some(server)
    }

    fn aimed(&self, mut command: Command) -> Command {
        command.current_dir(self.files.path()).env("ETCDCTL_ENDPOINTS", &self.url);
        command.env("KUBECONFIG", "data/admin.kubeconfig").env("KUBECACHEDIR", "cache");
        command
    }

    fn in_shell(&self, script: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]);
        self.aimed(shell)
    }

    #[track_caller]
    fn shell(&self, script: &str) -> String {
        printed(self.in_shell(script), 0)
    }

    #[track_caller]
    fn bench(&self, code: i32, arguments: &str) -> String {
        let printed = printed(self.aimed(command(arguments)), code);
        assert!(!printed.contains("may be left"), "{arguments}: {printed}");
        printed
    }

    fn background(&self, arguments: &str) -> Running {
        Running::start(&mut self.aimed(command(arguments)))
    }

    fn load(&self, flags: &str) -> String {
        format!("etcd --endpoints {} --clients 1 --key-space 5 {flags}", self.url)
    }

    fn keys(&self, prefix: &str) -> usize {
        self.shell(&format!("etcdctl get {prefix} --prefix --keys-only")).split_whitespace().count()
    }

    /// The keys under a prefix, with the revisions of their creation.
    fn creations(&self, prefix: &str) -> String {
        self.shell(&format!(
            "etcdctl get {prefix} --prefix --keys-only -w fields | grep -E 'Key|Create'"
        ))
    }
}

#[track_caller]
fn printed(mut command: Command, code: i32) -> String {
    let output = command.output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{command:?}: {printed}");
    printed
}

#[test]
fn a_prefix_with_other_keys_is_only_read() {
    let Some(server) = Server::start("test-foreign-keys") else { return };
    server.shell("etcdctl put /p/0001 paid; etcdctl put /p/cluster/name paid");
    let before = server.shell("etcdctl get /p/ --prefix");
    for load in ["put", "range", "list", "watch", "lease-flood", "txn-put --no-prepare"] {
        let printed =
            server.bench(1, &server.load(&format!("--prefix /p/ --total 9 --workload {load}")));
        assert!(printed.contains("\"/p/0001\" exists"), "{printed}");
    }
    let printed = server.bench(1, &format!("{CLUSTER} --api etcd --prefix /p/ --prepare-only"));
    assert!(printed.contains("\"/p/cluster/name\" exists"), "{printed}");
    let printed = server.bench(0, "etcd --prefix /p/ --total 9 --workload range --no-prepare");
    assert!(printed.contains(&format!("target: the prefix /p/ at {}", server.url)), "{printed}");
    assert_eq!(server.shell("etcdctl get /p/ --prefix"), before);
}

#[test]
fn a_user_needs_no_rights_beyond_the_prefix() {
    let Some(server) = Server::start("test-rights") else { return };
    server.shell(
        "etcdctl user add root:secret; etcdctl user grant-role root root
         etcdctl user add one:secret; etcdctl role add one; etcdctl user grant-role one one
         etcdctl role grant-permission one --prefix read /r/
         etcdctl role grant-permission one --prefix readwrite /w/; etcdctl auth enable",
    );
    let load = server.load("--user one:secret --total 9 --workload range --prefix");
    server.bench(0, &format!("{load} /w/"));
    server.bench(0, &format!("{load} /r/ --no-prepare"));
    assert!(server.bench(1, &format!("{load} /r/")).contains("With --no-prepare"));
}

#[test]
fn kept_keys_go_only_to_a_run_that_asks_for_them() {
    let Some(server) = Server::start("test-kept-keys") else { return };
    let load = server.load("--workload txn-put --total 9");
    for flag in ["--keep-data", "--keep-data", "--no-prepare"] {
        server.bench(0, &format!("{load} {flag}"));
    }
    let before = server.shell("etcdctl get /mainstay-bench --prefix");
    server.bench(0, &load);
    assert_eq!(server.shell("etcdctl get /mainstay-bench --prefix"), before);
    assert!(server.bench(1, &format!("{load} --prefix /mainstay-bench/")).contains("has kept"));
    server.shell("etcdctl put /mainstay-bench/0001 paid");
    assert!(server.bench(1, &format!("{load} --keep-data")).contains("0001\" exists"));
}

#[test]
fn a_prefix_is_held_until_its_run_is_killed() {
    let Some(server) = Server::start("test-held-keys") else { return };
    let mut first = server.background(&server.load(
        "--prefix /p/ --workload lease-flood --rate 20 --duration 5m --compact-every 100ms \
             --compact-all",
    ));
    first.until(|| server.keys("/p/leases") == 5);
    let before = server.creations("/p");
    for prefix in ["/p/", "/p", "/p/1"] {
        let printed = server.bench(1, &server.load(&format!("--total 9 --prefix {prefix}")));
        assert!(printed.contains("cannot claim"), "{printed}");
    }
    assert_eq!(server.creations("/p"), before);
    drop(first);
    server.bench(0, &server.load("--total 9 --prefix /p/"));
    assert_eq!(server.keys("/p"), 0);
}

#[test]
fn runs_that_start_together_get_different_scopes() {
    let Some(server) = Server::start("test-together") else { return };
    let load = server.load("--workload range --rate 5 --duration 5m");
    let mut runs = [(); 4].map(|()| server.background(&load));
    runs[0].until(|| server.keys("/mainstay-bench") == 4 * 6);
    runs.into_iter().for_each(Running::stop);
    assert_eq!(server.keys("/mainstay-bench"), 0);
}

#[test]
fn a_run_that_lost_its_claim_removes_nothing() {
    let Some(server) = Server::start("test-lost") else { return };
    let mut run =
        server.background(&server.load("--prefix /p/ --workload range --rate 5 --duration 5m"));
    run.until(|| server.keys("/p/0") == 5);
    server.shell("etcdctl del /p/ --prefix; etcdctl put /p/0001 paid");
    run.stop();
    assert_eq!(server.keys("/p/"), 1);
}

#[test]
fn a_simulation_leaves_another_alone_and_replaces_a_killed_one() {
    let Some(server) = Server::start("test-simulations") else { return };
    let etcd = format!("--api etcd --endpoints {}", server.url);
    for (api, nodes) in [("", "/registry/minions/"), (&etcd, "/mainstay-bench/cluster/minions/")] {
        let run = format!("{CLUSTER} {api} {WINDOW}");
        let mut first = server.background(&format!("{run} 5m"));
        first.until(|| server.keys(nodes) == 2);
        let before = server.creations(nodes);
        for shard in ["1/1", "1/2", "2/2"] {
            assert!(server.bench(1, &format!("{run} 1s --shard {shard}")).contains("cannot claim"));
        }
        assert_eq!(server.creations(nodes), before);
        drop(first);
        server.bench(0, &format!("{CLUSTER} {api} --prepare-only"));
        assert!(server.bench(1, &format!("{run} 1s")).contains("has kept"));
        server.bench(0, &format!("{run} 1s --no-prepare"));
        let left = server.shell("etcdctl get / --prefix --keys-only");
        assert!(!left.contains("bench"), "{left}");
    }
}

#[test]
fn objects_with_the_names_of_a_load_are_left_alone() {
    let Some(server) = Server::start("test-foreign-objects") else { return };
    server.shell(
        r#"for name in bench-node-0000001 mainstay-bench-node-0000001; do
             printf '{"metadata": {"name": "%s"}}' $name | kubectl create --raw /api/v1/nodes -f -
           done
           kubectl create namespace mainstay-bench-2; kubectl create namespace mainstay-bench-3
           kubectl -n mainstay-bench-2 create configmap bench-2-0000001
           kubectl -n mainstay-bench-3 create configmap bench-results"#,
    );
    let read = "kubectl get nodes -o json; kubectl get configmaps -A -o name | grep bench";
    let before = server.shell(read);
    let printed = server.bench(0, &format!("{KUBE} --mix node-status --duration 1s"));
    assert_eq!(server.shell(read), before);
    assert!(printed.contains("target: the namespace mainstay-bench-3 at https://"), "{printed}");
    assert!(server.bench(1, &format!("{CLUSTER} {WINDOW} 1s")).contains("0000001\" exists"));
    assert_eq!(server.shell(read), before);
}

#[test]
fn only_the_objects_of_a_killed_load_are_removed() {
    let Some(server) = Server::start("test-killed-load") else { return };
    let mut first = server.background(&format!("{KUBE} --mix node-status --duration 5m"));
    first.until(|| server.keys("/registry/minions/") == 2);
    drop(first);
    server.shell("kubectl -n mainstay-bench create configmap mine");
    server.bench(0, &format!("{KUBE} --duration 1s"));
    assert_eq!(server.keys("/registry/minions/"), 0);
    server.shell("kubectl -n mainstay-bench get configmap mine");
}

#[test]
fn kept_objects_outlast_other_loads_with_their_definition() {
    let Some(server) = Server::start("test-kept-objects") else { return };
    for flags in ["apply-custom --keep-data", "lease --keep-data", "apply-custom"] {
        server.bench(0, &format!("{KUBE} --duration 1s --mix {flags}"));
    }
    assert_eq!(server.keys("/registry/bench.mainstay.example/widgets/"), 2);
}

#[test]
fn a_definition_or_namespace_with_an_object_of_someone_else_stays() {
    let Some(server) = Server::start("test-containers") else { return };
    let load = r"
setup:
- {apiVersion: v1, kind: Namespace, metadata: {name: used}}
- {apiVersion: v1, kind: Namespace, metadata: {name: unused}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: things.a.example}
  spec:
    group: a.example
    scope: Namespaced
    names: {kind: Thing, plural: things}
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
object: {apiVersion: a.example/v1, kind: Thing}
requests: [{verb: get}]";
    std::fs::write(server.files.path().join("load.yaml"), load).unwrap();
    let mut run = server.background(&format!("{KUBE} --mix load.yaml --duration 5m"));
    run.until(|| server.keys("/registry/a.example/things/") == 2);
    server.shell(
        r#"kubectl -n used create configmap mine
           echo '{"apiVersion": "a.example/v1", "kind": "Thing", "metadata": {"name": "mine"}}' |
             kubectl create --raw /apis/a.example/v1/namespaces/default/things -f -
           printf '{"metadata": {"name": "mine", "ownerReferences": [{"apiVersion": "v1",
             "kind": "Namespace", "name": "default", "uid": "%s"}]}}' \
             $(kubectl get namespace default -o jsonpath={.metadata.uid}) |
             kubectl create --raw /api/v1/namespaces/mainstay-bench/secrets -f -"#,
    );
    run.stop();
    let keys = [
        "a.example/things/",
        "configmaps/used/mine",
        "secrets/mainstay-bench/",
        "namespaces/unused",
    ];
    assert_eq!(keys.map(|key| server.keys(&format!("/registry/{key}"))), [1, 1, 1, 0]);
}

#[test]
fn a_replay_removes_only_namespaces_that_hold_nothing_else() {
    let Some(server) = Server::start("test-replay-cleanup") else { return };
    let log = crate::planted::audit_log().replace("00:00:00.9", "00:05:00.9");
    std::fs::write(server.files.path().join("log"), log).unwrap();
    for is_used in [false, true] {
        let mut run = server.background("replay log --identity shared");
        run.until(|| server.keys("/registry/configmaps/bench-") >= 10);
        if is_used {
            server.shell("kubectl create secret generic mine -n $(kubectl get ns -o name | grep -o bench-.*)");
        }
        run.stop();
        assert_eq!(
            ["namespaces", "secrets"].map(|kind| server.keys(&format!("/registry/{kind}/bench-"))),
            [usize::from(is_used); 2]
        );
    }
}

#[test]
fn a_namespace_that_cannot_be_listed_stays() {
    let Some(server) = Server::start("test-unlisted") else { return };
    server.shell(
        "kubectl create serviceaccount limited
         kubectl create clusterrole limited --verb='*' --resource=namespaces,leases
         kubectl create clusterrolebinding limited --clusterrole=limited --serviceaccount=default:limited
         cp data/admin.kubeconfig data/limited
         token=$(kubectl create token limited); export KUBECONFIG=data/limited
         kubectl config set-credentials limited --token=$token
         kubectl config set-context --current --user=limited");
    let run = format!("{KUBE} --duration 1s --kubeconfig data/limited");
    let refused = server.bench(1, &run);
    assert!(refused.contains("hides its size"), "{refused}");
    server.shell("kubectl create clusterrolebinding metrics --clusterrole=system:monitoring --serviceaccount=default:limited");
    let printed = server.bench(0, &run);
    assert!(printed.contains("stays, because not all that it holds can be listed"), "{printed}");
    assert!(server.shell("kubectl get namespace mainstay-bench").contains("Active"));
}

#[test]
fn the_history_of_other_keys_is_not_compacted_without_consent() {
    let Some(server) = Server::start("test-history") else { return };
    for load in
        [server.load("--duration 1s --rate 20"), format!("{CLUSTER} --api etcd {WINDOW} 1s")]
    {
        for prefix in ["/a/", "/z/"] {
            let printed = server.bench(1, &format!("{load} --prefix {prefix} --compact-every 1s"));
            assert!(printed.contains("is not the run's; --compact-all"), "{printed}");
            assert_eq!(server.keys(prefix), 0);
        }
    }
    server.shell("etcdctl get any --rev 2");
}

#[test]
fn a_load_of_namespaces_leaves_one_that_someone_else_uses() {
    let Some(server) = Server::start("test-namespace-load") else { return };
    let load = "object: {apiVersion: v1, kind: Namespace}\nrequests: [{verb: get}]";
    std::fs::write(server.files.path().join("load.yaml"), load).unwrap();
    let mut run = server.background(&format!("{KUBE} --mix load.yaml --duration 5m"));
    run.until(|| server.keys("/registry/namespaces/bench-") == 2);
    server.shell("kubectl -n bench-0000001 create configmap mine");
    run.stop();
    assert!(server.shell("kubectl get namespace bench-0000001").contains("Active"));
    assert_eq!(server.keys("/registry/namespaces/bench-"), 1);
}

#[test]
fn a_setup_object_is_deleted_only_through_a_claim_that_holds_it() {
    let Some(server) = Server::start("test-setup-holder") else { return };
    let load = "
setup: [{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: a}, provisioner: a}]
object: {apiVersion: v1, kind: Secret}
requests: [{verb: get}]";
    std::fs::write(server.files.path().join("load.yaml"), load).unwrap();
    let load = format!("{KUBE} --mix load.yaml --duration");
    let runs = [2, 4].map(|objects| {
        let mut run = server.background(&format!("{load} 5m"));
        run.until(|| server.keys("/registry/secrets/mainstay-bench") == objects);
        run
    });
    let left = runs.map(|run| {
        run.stop();
        server.keys("/registry/storageclasses/")
    });
    assert_eq!(left, [1, 0]);
    server.bench(0, &format!("{load} 200ms --keep-data"));
    server.shell("kubectl delete namespace mainstay-bench");
    server.bench(0, &format!("{load} 200ms --json run"));
    assert_eq!(server.keys("/registry/storageclasses/"), 1);
    assert!(server.shell("grep server_version run").contains("(mainstay version="));
}
