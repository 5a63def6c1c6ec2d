//! Native histograms, as Prometheus reads them.

use std::fs::File;
use std::process::{Child, Command};

use mainstay_tests::http;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::monitoring::is_installed;
use crate::support::Server;

const PROTOBUF: &str =
    "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited";

#[test]
fn protobuf_needs_the_gate_and_a_client_that_asks() {
    for (release, gate, is_on) in [(36, "", false), (36, "true", true), (37, "false", false)] {
        let release = format!("--emulated-version=1.{release}");
        let gates = format!("--feature-gates=NativeHistograms={gate}");
        let mut flags = vec![&*release, "--disabled-metrics=go_goroutines"];
        flags.extend((!gate.is_empty()).then_some(&*gates));
        let server = Server::start(&flags);
        let mut client = server.api.connect();
        for (accept, is_protobuf) in [(PROTOBUF, is_on), ("*/*", false)] {
            let response = client.ask("GET", "/metrics", &format!("Accept: {accept}\r\n"), None);
            let format = response.header("content-type").unwrap();
            assert_eq!(format.eq_ignore_ascii_case(PROTOBUF), is_protobuf, "{flags:?}: {format}");
            let page = response.text();
            assert_eq!(page.matches("Estimated seats per request.").count(), 1);
            assert!(!page.contains("go_goroutines"));
        }
    }
}

struct Prometheus {
    process: Child,
    address: String,
}

impl Prometheus {
    fn scraping(server: &Server) -> Prometheus {
        let file = |name| server.directory.path().join(name);
        let job = json!({
            "job_name": "mainstay", "scheme": "https", "scrape_interval": "3s",
            "static_configs": [{"targets": [server.api.connect().peer_address().to_string()]}],
            "tls_config": {"ca_file": "pki/ca.crt", "cert_file": "pki/admin.crt", "key_file": "pki/admin.key"},
        });
        std::fs::write(file("prometheus.yaml"), json!({"scrape_configs": [job]}).to_string())
            .unwrap();
        let process = Command::new("prometheus")
            .current_dir(server.directory.path())
            .args(["--config.file=prometheus.yaml", "--storage.tsdb.path=prometheus"])
            .args(["--enable-feature=native-histograms", "--web.listen-address=127.0.0.1:0"])
            .stderr(File::create(file("prometheus.log")).unwrap())
            .spawn()
            .unwrap();
        let mut prometheus = Prometheus { process, address: String::new() };
        let log = || std::fs::read_to_string(file("prometheus.log")).unwrap();
        let listening = "\"Listening on\" address=";
        wait_for("Prometheus is ready", || {
            log().contains("Server is ready") && log().contains(listening)
        });
        prometheus.address = log().split_once(listening).unwrap().1.lines().next().unwrap().into();
        prometheus
    }

    fn number(&self, query: &str) -> Option<f64> {
        let escaped = Vec::from_iter(query.bytes().map(|byte| format!("%{byte:02x}"))).concat();
        let response = http::get(&self.address, &format!("/api/v1/query?query={escaped}"));
        assert_eq!(response.status, 200, "{}", response.body);
        let answer: Value = serde_json::from_str(&response.body).unwrap();
        answer["data"]["result"][0]["value"][1].as_str()?.parse().ok()
    }
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        let _gone = self.process.kill();
        let _reaped = self.process.wait();
    }
}

#[test]
fn prometheus_finds_a_latency_to_within_one_bucket() {
    if !is_installed("prometheus", "native histograms") {
        return;
    }
    let server = Server::start(&["--emulated-version=1.37"]);
    let path = "/api/v1/namespaces/default/podtemplates/a";
    assert_eq!(server.api.connect().ask("DELETE", path, "", None).status, 404);
    for _ in 0..20 {
        assert_eq!(server.api.connect().get(path).status, 404);
    }
    let prometheus = Prometheus::scraping(&server);
    wait_for("a scrape succeeds", || prometheus.number("up") == Some(1.0));
    let number = |query: &str| prometheus.number(query).expect(query);

    for name in ["apiserver_request_duration_seconds", "apiserver_request_sli_duration_seconds"] {
        let [one, many] = ["DELETE", "GET"]
            .map(|verb| format!("{name}{{resource='podtemplates',verb='{verb}'}}"));
        assert_eq!(number(&format!("histogram_count({many})")), 20.0);
        assert_eq!(number(&format!("histogram_fraction(0, 1000, {many})")), 1.0);
        let latency = number(&format!("histogram_sum({one})"));
        let [low, high] = [0, 1].map(|rank| number(&format!("histogram_quantile({rank}, {one})")));
        assert!(low < latency && latency <= high && high < low * 1.1, "{low} {latency} {high}");
    }
    assert!(number("sum(histogram_count(apiserver_flowcontrol_request_execution_seconds))") > 20.0);
    assert_eq!(number("apiserver_request_total{resource='podtemplates',verb='GET'}"), 20.0);
    assert_eq!(number("kubernetes_build_info{minor='37'}"), 1.0);
    assert!(number("etcd_disk_wal_fsync_duration_seconds_bucket{le='+Inf'}") > 0.0);
}
