//! Subresources that need a node: logs, exec, attach, port-forward and `proxy`. The kubelet is a
//! mock with real TLS, and the client is the real kubectl.

use std::io::{Read, Write};
use std::net::{IpAddr, TcpListener, TcpStream, UdpSocket};
use std::time::Duration;

use mainstay_tests::api::ApiServer;
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::kubelet::Kubelet;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Authority, Identity};
use mainstay_tests::wait::wait_for;
use serde_json::json;

struct World {
    kubectl: Kubectl,
    kubelet: Kubelet,
    server: Mainstay,
    directory: Directory,
}

/// Starts a server and a node with a mock kubelet, running the two-container pod `web`.
fn start(what: &str) -> Option<World> {
    if !kubectl::is_present() {
        kubectl::skipped(what);
        return None;
    }
    let directory = Directory::new();
    let authority = Authority::new("nodes");
    let ca = directory.path().join("nodes.crt");
    std::fs::write(&ca, &authority.pem).expect("a file");
    let trusts = format!("--kubelet-certificate-authority={}", ca.display());
    let types = "--kubelet-preferred-address-types=InternalIP,Hostname";
    // Controllers would interfere with the pods and accounts that the test creates.
    let no_controllers = "--controllers=-*";
    let server = Mainstay::serve(directory.path(), &["--cores=2", no_controllers, &trusts, types]);
    let kubectl = Kubectl::new(directory.path());
    // The kubelet accepts clients signed by the cluster CA.
    let clients = std::fs::read_to_string(directory.path().join("pki/ca.crt")).expect("made");
    let kubelet = Kubelet::start(&authority.sign("node", &["127.0.0.1"], 1), &clients);
    let node = json!({
        "apiVersion": "v1", "kind": "Node", "metadata": {"name": "one"},
        "status": {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet.address.port()}},
        },
    });
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": "default"},
        "spec": {
            "nodeName": "one", "automountServiceAccountToken": false,
            "containers": [
                {"name": "server", "image": "a", "ports": [{"containerPort": 8080}]},
                {"name": "waiting", "image": "b"},
            ],
        },
    });
    let account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount",
        "metadata": {"name": "default", "namespace": "default"},
    });
    let all = json!({"apiVersion": "v1", "kind": "List", "items": [account, node, pod]});
    kubectl.ok_with(&["create", "-f", "-"], &all.to_string());
    let running = json!({"status": {"phase": "Running"}}).to_string();
    kubectl.ok(&["patch", "pod", "web", "--subresource=status", "--patch", &running]);
    Some(World { kubectl, kubelet, server, directory })
}

/// The output of an exec or attach. Over WebSocket, older versions of kubectl discard the output that
/// arrives before they have set up their streams (kubernetes/kubernetes#131189). They report that, and
/// only such a run is repeated.
fn remote_output(kubectl: &Kubectl, arguments: &[&str], input: &str) -> String {
    remote_output_and_runs(kubectl, arguments, input).0
}

fn remote_output_and_runs(kubectl: &Kubectl, arguments: &[&str], input: &str) -> (String, usize) {
    let mut runs = 0;
    let result = wait_for("a run in which kubectl discards no message", || {
        runs += 1;
        let result = kubectl.run_with(arguments, input);
        if result.stderr.contains("Unknown stream id") { Err(result.stderr) } else { Ok(result) }
    });
    assert!(result.success, "kubectl {arguments:?}: {result:?}");
    (result.stdout, runs)
}

#[test]
fn logs_come_from_the_kubelet() {
    let Some(world) = start("kubectl logs") else { return };
    let kubectl = &world.kubectl;
    let output = kubectl.ok(&["logs", "web", "-c", "server", "--tail=5", "--timestamps"]);
    assert_eq!(output, "asked for /containerLogs/default/web/server?tailLines=5&timestamps=true\n");
    let following = kubectl.start(&["logs", "web", "-c", "server", "--follow"]);
    assert_eq!([following.line(), following.line()], ["line 1", "line 2"]);
    for (arguments, expected) in [
        (&["logs", "web", "-c", "waiting"][..], "is waiting to start: trying and failing"),
        (&["logs", "web", "-c", "none"], "container none is not valid for pod web"),
        (&["logs", "none"], "pods \"none\" not found"),
    ] {
        let refused = kubectl.fails(arguments, "");
        assert!(refused.contains(expected), "{refused}");
    }
    let raw = "/api/v1/namespaces/default/pods/web/log";
    let refused = kubectl.fails(&["get", "--raw", raw], "");
    let expected =
        "a container name must be specified for pod web, choose one of: [server waiting]";
    assert!(refused.contains(expected), "{refused}");
}

#[test]
fn commands_run_by_either_protocol() {
    let Some(world) = start("kubectl exec, attach") else { return };
    for (protocol, expected) in [("true", "websocket"), ("false", "SPDY/3.1")] {
        let kubectl = world.kubectl.clone().with("KUBECTL_REMOTE_COMMAND_WEBSOCKETS", protocol);
        let output =
            remote_output(&kubectl, &["exec", "web", "-c", "server", "--", "sh", "-c", "a b"], "");
        let ran = "ran /exec/default/web/server?command=sh&command=-c&command=a+b";
        assert_eq!(output, format!("{ran}&error=1&output=1\n"), "{protocol}");
        let output =
            remote_output(&kubectl, &["exec", "-i", "web", "-c", "server", "--", "cat"], "hello\n");
        let ran = "ran /exec/default/web/server?command=cat&error=1&input=1&output=1";
        assert_eq!(output, format!("{ran}\nHELLO\n"), "{protocol}");
        let output = remote_output(&kubectl, &["attach", "-i", "web", "-c", "server"], "hello\n");
        let ran = "ran /attach/default/web/server?error=1&input=1&output=1";
        assert!(output.contains(&format!("{ran}\nHELLO\n")), "{protocol}: {output}");
        let requested = world.kubelet.asked();
        let last = requested.last().expect("it was asked").to_lowercase();
        let header = format!("upgrade: {}", expected.to_lowercase());
        assert!(last.contains(&header) && !last.contains("authorization"), "{last}");
    }
    // A kubelet that refuses the WebSocket is asked again with SPDY.
    let output = remote_output(&world.kubectl, &["exec", "web", "-c", "waiting", "--", "a"], "");
    assert!(output.starts_with("ran /exec/default/web/waiting?command=a"), "{output}");
    let path = "/api/v1/namespaces/default/pods/web/exec?container=server&command=a";
    let refused = world.kubectl.fails(&["get", "--raw", path], "");
    assert!(refused.contains("Upgrade request required"), "{refused}");
}

#[test]
fn websocket_clients_reach_a_kubelet_that_speaks_only_spdy() {
    let Some(world) = start("WebSocket to SPDY translation") else { return };
    let version = json!({"status": {"nodeInfo": {"kubeletVersion": "v1.34.0"}}}).to_string();
    world.kubectl.ok(&["patch", "node", "one", "--subresource=status", "--patch", &version]);
    let kubectl = world.kubectl.clone().with("KUBECTL_REMOTE_COMMAND_WEBSOCKETS", "true");
    let kubectl = kubectl.with("KUBECTL_PORT_FORWARD_WEBSOCKETS", "true");
    let exec = ["exec", "-i", "web", "-c", "server", "--", "cat"];
    let (output, execs) = remote_output_and_runs(&kubectl, &exec, "hello\n");
    assert!(output.ends_with("input=1&output=1\nHELLO\n"), "{output}");
    let forwarding = kubectl.start(&["port-forward", "pod/web", ":8080"]);
    let mut stream = TcpStream::connect(forwarding.line().split(' ').nth(2).unwrap()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    stream.write_all(b"hello").unwrap();
    assert_ne!(stream.read(&mut [0; 100]).unwrap(), 0);
    let requests = world.kubelet.asked();
    let is_translated = |head: &String| head.contains("SPDY/3.1") && !head.contains("kubectl");
    assert!(requests.iter().all(is_translated), "{requests:?}");
    assert_eq!(requests.len(), execs + 1, "{requests:?}");
}

#[test]
fn a_file_may_be_sent_to_a_command_as_one_message() {
    // More than fits into a SPDY frame.
    const BYTES: usize = 17 << 20;
    let Some(world) = start("WebSocket to SPDY translation") else { return };
    let version = json!({"status": {"nodeInfo": {"kubeletVersion": "v1.34.0"}}}).to_string();
    world.kubectl.ok(&["patch", "node", "one", "--subresource=status", "--patch", &version]);
    let mut client = ApiServer::of(&world.server, world.directory.path()).connect();
    let request = "GET /api/v1/namespaces/default/pods/web/exec?container=server&command=cat&stdin=1&stdout=1 \
        HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
        Sec-WebSocket-Key: a\r\nSec-WebSocket-Protocol: v5.channel.k8s.io\r\n\r\n";
    client.send(request).unwrap();
    assert_eq!(client.receive(12).unwrap(), b"HTTP/1.1 101");
    // The length, a mask of zeros, and the channel of standard input.
    client.send([&[0x82, 0xff][..], &(BYTES as u64 + 1).to_be_bytes(), &[0; 5]].concat()).unwrap();
    client.send(vec![b'a'; BYTES]).unwrap();
    let echoed = client.receive(BYTES).unwrap();
    assert!(echoed[BYTES - 100..].contains(&b'A'));
}

#[test]
fn logs_are_served_over_websocket() {
    let Some(world) = start("pod logs over WebSocket") else { return };
    let read =
        |name| std::fs::read_to_string(world.directory.path().join("pki").join(name)).unwrap();
    let admin = Identity { certificate: read("admin.crt"), key: read("admin.key") };
    let address =
        world.server.banner.lines().find_map(|line| line.split_once("https://")).unwrap().1;
    let mut stream =
        tls::connect(address, &read("ca.crt"), Some(&admin), rustls::ALL_VERSIONS).unwrap();
    let request = "GET /api/v1/namespaces/default/pods/web/log?container=server HTTP/1.1\r\n\
        Host: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
        Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: binary.k8s.io\r\n\r\n";
    stream.write_all(request.as_bytes()).unwrap();
    let mut received = Vec::new();
    let _without_close_notify = stream.read_to_end(&mut received);
    let log = b"asked for /containerLogs/default/web/server\n";
    // An empty message, the log, and a normal close.
    let frames = [&[0x82, 0, 0x82, log.len() as u8][..], log, &[0x88, 2, 3, 0xe8]].concat();
    let text = String::from_utf8_lossy(&received);
    assert!(text.starts_with("HTTP/1.1 101") && received.ends_with(&frames), "{text}");
}

#[test]
fn ports_are_forwarded_by_either_protocol() {
    let Some(world) = start("kubectl port-forward") else { return };
    for protocol in ["true", "false"] {
        let kubectl = world.kubectl.clone().with("KUBECTL_PORT_FORWARD_WEBSOCKETS", protocol);
        let forwarding = kubectl.start(&["port-forward", "pod/web", ":8080"]);
        let line = forwarding.line();
        let address = line.strip_prefix("Forwarding from ").and_then(|rest| rest.split(' ').next());
        let address = address.unwrap_or_else(|| panic!("{line}"));
        for text in ["first", "second"] {
            let mut stream = TcpStream::connect(address).expect("kubectl listens");
            stream.set_read_timeout(Some(Duration::from_secs(20))).expect("a socket");
            stream.write_all(text.as_bytes()).expect("sent");
            let mut response = vec![0; text.len()];
            stream.read_exact(&mut response).expect("a response");
            assert_eq!(response, text.to_uppercase().as_bytes(), "{protocol}");
        }
    }
}

/// A non-loopback address of this machine.
fn own_address() -> Option<IpAddr> {
    let socket = UdpSocket::bind("0.0.0.0:0").ok()?;
    // Connecting a UDP socket sends nothing and only selects a route.
    socket.connect("192.0.2.1:9").ok()?;
    let address = socket.local_addr().ok()?.ip();
    (!address.is_loopback() && !address.is_unspecified()).then_some(address)
}

#[test]
fn pods_and_services_are_reached_and_this_machine_is_not() {
    let Some(world) = start("proxy") else { return };
    let kubectl = &world.kubectl;
    let raw = |path: &str| kubectl.run_with(&["get", "--raw", path], "");
    let refused = raw("/api/v1/nodes/one/proxy/healthz").stderr;
    assert!(refused.contains("address not allowed"), "{refused}");

    let Some(address) = own_address() else {
        mainstay_tests::skip("proxies to pods", "this machine has only loopback addresses");
        return;
    };
    let listener = TcpListener::bind((address, 0)).expect("a free port");
    let port = listener.local_addr().expect("bound").port();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut head = [0; 4096];
            let length = stream.read(&mut head).unwrap_or(0);
            let head = String::from_utf8_lossy(&head[..length]).into_owned();
            let path = head.split(' ').nth(1).unwrap_or_default();
            let body = format!("<a href=\"/x\">{path}</a>");
            let response = format!(
                "HTTP/1.1 200 OK\r\ncontent-type: text/html\r\ncontent-length: {}\r\n\
                 connection: close\r\n\r\n{body}",
                body.len()
            );
            let _gone = stream.write_all(response.as_bytes());
        }
    });
    let status = json!({"status": {"podIPs": [{"ip": address}], "podIP": address}}).to_string();
    kubectl.ok(&["patch", "pod", "web", "--subresource=status", "--patch", &status]);
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
        "spec": {"ports": [{"name": "http", "port": 80}]},
    });
    let slice = json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
        "metadata": {"name": "web-1", "labels": {"kubernetes.io/service-name": "web"}},
        "endpoints": [{
            "addresses": [address],
            "targetRef": {"kind": "Pod", "namespace": "default", "name": "web"},
        }],
        "ports": [{"name": "http", "port": port}],
    });
    let all = json!({"apiVersion": "v1", "kind": "List", "items": [service, slice]});
    kubectl.ok_with(&["create", "-f", "-"], &all.to_string());
    let of_pod = format!("/api/v1/namespaces/default/pods/web:{port}/proxy");
    for base in [
        of_pod.as_str(),
        "/api/v1/namespaces/default/services/web:http/proxy",
        "/api/v1/namespaces/default/services/http:web:80/proxy",
    ] {
        let output = raw(&format!("{base}/a/b?c=d"));
        let page = format!("<a href=\"{base}/x\">/a/b?c=d</a>");
        assert_eq!(output.stdout, page, "{}", output.stderr);
    }
    for (path, expected) in [
        ("services/web:81/proxy/", "no service port 81 found for service \"web\""),
        ("services/web:none/proxy/", "no endpoints available for service \"web\""),
        ("services/none:80/proxy/", "services \"none\" not found"),
        ("pods/web/proxy/?dryRun=All", "dryRun is not supported"),
        ("pods/web:1/proxy/", "error trying to reach service: dial tcp"),
        ("pods/ftp:web:1/proxy/", "invalid pod request \"ftp:web:1\""),
    ] {
        let refused = raw(&format!("/api/v1/namespaces/default/{path}")).stderr;
        assert!(refused.contains(expected), "{refused}");
    }
}
