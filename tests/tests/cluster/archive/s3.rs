//! SeaweedFS or MinIO on loopback with the bucket `backups`, behind a proxy that can fail requests.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::{Arc, Mutex};

use mainstay_tests::cluster::free_port;
use mainstay_tests::migration::text;
use mainstay_tests::process::{Directory, Mainstay, wrapped_server};
use mainstay_tests::tls::{Authority, replace};

use crate::runbook::run;
use crate::support::{TIMEOUT, has_programs, wait_for};

pub(super) const SECRET: &str = "secret/of+the=test";

#[derive(Clone, Copy, Default)]
pub(super) enum Mode {
    #[default]
    Working,
    /// Every third request fails, in one of three ways, but none more than twice in a row.
    Failing,
    /// Requests get no response.
    Hanging,
}

#[derive(Default)]
struct Proxy {
    mode: Mode,
    requests: Vec<String>,
    held: Vec<TcpStream>,
    /// Consecutive failures by request. Concurrent clients could otherwise get one with every attempt.
    failures: HashMap<String, usize>,
    /// The connections that are being served.
    open: usize,
}

pub(super) struct S3 {
    server: Child,
    grpc_sockets: Vec<String>,
    proxy: Arc<Mutex<Proxy>>,
    port: u16,
    pub(super) tls_port: u16,
    /// The home directory of the clients. It has `ca.crt`, and the operator's key `backup.key`.
    pub(super) home: Directory,
}

impl S3 {
    pub(super) fn start(test: &str) -> Option<S3> {
        has_programs(test, &["weed", "age", "zstd", "curl"]).then_some(())?;
        let home = Directory::new();
        let authority = Authority::new("s3");
        let own = authority.sign("s3", &["127.0.0.1"], 1);
        for (name, pem) in
            [("ca.crt", authority.pem), ("s3.crt", own.certificate), ("s3.key", own.key)]
        {
            fs::write(home.path().join(name), pem).unwrap();
        }
        let port = free_port();
        let tls_port = free_port();
        let mut grpc_sockets = Vec::new();
        let flags = "-logtostderr server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
                     -master.peers=none -master.volumeSizeLimitMB=1024 -volume.max=32 -filer.localSocket=f \
                     -s3 -s3.localSocket=s -s3.port.iceberg=0 -s3.cert.file=s3.crt -s3.key.file=s3.key";
        let mut weed = Command::new("weed");
        weed.args(flags.split(' ')).arg(format!("-s3.port.https={tls_port}"));
        for (part, port) in
            [("master", free_port()), ("volume", free_port()), ("filer", free_port()), ("s3", port)]
        {
            let grpc = free_port();
            weed.args([format!("-{part}.port={port}"), format!("-{part}.port.grpc={grpc}")]);
            grpc_sockets.push(format!("/tmp/seaweedfs-{part}-grpc-{grpc}.sock"));
        }
        weed.envs([("AWS_ACCESS_KEY_ID", "user"), ("AWS_SECRET_ACCESS_KEY", SECRET)])
            .current_dir(home.path());
        let log = File::create(home.path().join("log")).unwrap();
        let server = weed.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        let s3 = S3 { server, grpc_sockets, proxy: Arc::default(), port, tls_port, home };

        s3.configure_clients();
        wait_for("a bucket", || s3.curl("-X PUT", "backups").is_ok());
        // After the first object, it stores none until it has run for 15 seconds.
        for _ in 0..2 {
            wait_for("an object", || s3.curl("-T ca.crt", "backups/first").is_ok());
        }
        s3.run("age-keygen -o backup.key").unwrap();
        Some(s3)
    }

    /// MinIO. The bucket has Object Lock, and the clients' policy allows only the prefix `production/`.
    pub(super) fn start_restricted(test: &str) -> Option<S3> {
        has_programs(test, &["minio", "mc", "age"]).then_some(())?;
        let home = Directory::new();
        let port = free_port();
        let mut minio = Command::new("minio");
        minio
            .args(["server", "objects", &format!("--address=127.0.0.1:{port}")])
            .current_dir(home.path());
        minio.env("HOME", home.path()).envs([
            ("MINIO_ROOT_USER", "root"),
            ("MINIO_ROOT_PASSWORD", "password"),
            ("MINIO_UPDATE", "off"),
            ("MINIO_BROWSER", "off"),
        ]);
        let log = File::create(home.path().join("log")).unwrap();
        let server = minio.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        let s3 =
            S3 { server, grpc_sockets: Vec::new(), proxy: Arc::default(), port, tls_port: 0, home };
        s3.configure_clients();
        let page = include_str!("../../../../docs/how-to/object-storage.md");
        let policy = page.split_once("```json").unwrap().1.split("```").next().unwrap();
        fs::write(s3.path("policy.json"), policy).unwrap();
        wait_for("a bucket", || {
            s3.run(&format!("mc alias set own http://127.0.0.1:{port} root password; mc mb --ignore-existing --with-lock own/backups"))
        });
        s3.run(&format!(
            "mc retention set --default governance 1d own/backups; mc admin user add own user '{SECRET}'
             mc admin policy create own production policy.json; mc admin policy attach own production --user user
             age-keygen -o backup.key"
        ))
        .unwrap();
        Some(s3)
    }

    /// Starts the proxy, and writes the clients' files.
    fn configure_clients(&self) {
        let port = self.port;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = self.proxy.clone();
        let config =
            format!("[default]\nendpoint_url = http://{}\n", listener.local_addr().unwrap());
        fs::create_dir(self.path(".aws")).unwrap();
        fs::write(self.path(".aws/config"), config).unwrap();
        self.set_secret(SECRET);
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let proxy = proxy.clone();
                proxy.lock().unwrap().open += 1;
                std::thread::spawn(move || {
                    let _client_has_left = forward(client, port, &proxy);
                    proxy.lock().unwrap().open -= 1;
                });
            }
        });
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    /// Shell commands after which no other S3 server or credentials are configured.
    fn environment(&self) -> String {
        format!(
            "for name in $(env | grep -o '^AWS_[A-Z0-9_]*'); do unset $name; done\nexport HOME='{}' NO_PROXY=127.0.0.1\ncd\n",
            text(self.home.path())
        )
    }

    /// Runs a script in the home directory.
    pub(super) fn run(&self, script: &str) -> Result<String, String> {
        run(&format!("set -o pipefail\n{}{script}", self.environment()), &[])
    }

    /// A request that bypasses the proxy.
    pub(super) fn curl(&self, flags: &str, path: &str) -> Result<String, String> {
        self.run(&format!(
            "curl -sSf -m 30 --aws-sigv4 aws:amz:us-east-1:s3 -u user:{SECRET} -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
             {flags} 'http://127.0.0.1:{}/{path}'", self.port
        ))
    }

    /// A `mainstay` that uses this server.
    pub(super) fn program(&self) -> PathBuf {
        wrapped_server(self.home.path(), &self.environment())
    }

    pub(super) fn store(&self, data: &str, flags: &[&str]) -> Mainstay {
        let mut command = Command::new(self.program());
        command
            .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir", data])
            .args(flags);
        Mainstay::spawn(command)
    }

    pub(super) fn public_key(&self) -> String {
        self.run("age-keygen -y backup.key").unwrap().trim().to_owned()
    }

    pub(super) fn set_secret(&self, secret: &str) {
        replace(
            &self.path(".aws/credentials"),
            &format!("[default]\naws_access_key_id = user\naws_secret_access_key = {secret}\n"),
        );
    }

    pub(super) fn set_mode(&self, mode: Mode) {
        let mut proxy = self.proxy.lock().unwrap();
        proxy.mode = mode;
        proxy.held = Vec::new();
    }

    pub(super) fn has_seen(&self, part: &str) -> bool {
        self.proxy.lock().unwrap().requests.iter().any(|line| line.contains(part))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.proxy.lock().unwrap().open == 0
    }

    pub(super) fn holds_a_request(&self) -> bool {
        !self.proxy.lock().unwrap().held.is_empty()
    }
}

impl Drop for S3 {
    fn drop(&mut self) {
        let _ended = (self.server.kill(), self.server.wait());
        self.grpc_sockets.iter().for_each(|path| drop(fs::remove_file(path)));
    }
}

/// Serves one request, and closes the connection.
fn forward(mut client: TcpStream, port: u16, proxy: &Mutex<Proxy>) -> io::Result<()> {
    client.set_read_timeout(Some(TIMEOUT))?;
    let mut reader = BufReader::new(&client);
    let (head, length) = read_head(&mut reader)?;
    let mut request = format!("{}\r\nconnection: close\r\n\r\n", head.trim_end()).into_bytes();
    reader.take(length.unwrap_or(0)).read_to_end(&mut request)?;
    let mut state = proxy.lock().unwrap();
    let line = head.lines().next().unwrap_or_default();
    let unsigned = line.split(['?', '&']).filter(|part| !part.starts_with("X-Amz-")).collect();
    state.requests.push(head);
    let fault = match state.mode {
        Mode::Working => None,
        Mode::Failing => {
            let fault = state.requests.len() % 9;
            let failures = state.failures.entry(unsigned).or_default();
            *failures = if fault.is_multiple_of(3) && *failures < 2 { *failures + 1 } else { 0 };
            (*failures > 0).then_some(fault)
        }
        Mode::Hanging => {
            state.held.push(client);
            return Ok(());
        }
    };
    drop(state);
    if fault == Some(0) {
        return client.write_all(
            b"HTTP/1.1 503 Slow Down\r\nconnection: close\r\ncontent-length: 0\r\n\r\n",
        );
    }
    let mut server = TcpStream::connect(("127.0.0.1", port))?;
    server.write_all(&request)?;
    let response = read_response(server, request.starts_with(b"HEAD"))?;
    match fault {
        Some(3) => Ok(()),
        Some(6) => client.write_all(&response[..response.len() * 3 / 4]),
        _ => client.write_all(&response),
    }
}

/// Returns the head of a message and its `content-length`.
pub(super) fn read_head(reader: &mut impl io::BufRead) -> io::Result<(String, Option<u64>)> {
    let mut head = String::new();
    while reader.read_line(&mut head)? > 2 {}
    let lower = head.to_ascii_lowercase();
    Ok((head, lower.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok())))
}

/// Does not wait for the end of the connection, which SeaweedFS sometimes keeps open.
fn read_response(server: TcpStream, is_to_head: bool) -> io::Result<Vec<u8>> {
    let mut reader = BufReader::new(server);
    let (head, length) = read_head(&mut reader)?;
    let is_chunked = head.contains("Transfer-Encoding: chunked");
    let mut response = head.into_bytes();
    match (is_to_head, is_chunked) {
        (true, _) => {}
        (_, true) => {
            while !response.ends_with(b"\r\n0\r\n\r\n")
                && reader.read_until(b'\n', &mut response)? > 0
            {}
        }
        _ => drop(reader.take(length.unwrap_or(0)).read_to_end(&mut response)?),
    }
    Ok(response)
}
