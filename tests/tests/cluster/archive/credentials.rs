//! Temporary credentials and proxies, against one mock on loopback that is STS, a proxy and an empty bucket.

use std::fs;
use std::io::{self, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::sync::mpsc::{Receiver, Sender, channel};

use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};

use super::s3::read_head;

const EMPTY: &str = "has no WAL archive and no backup";

struct Mock {
    url: String,
    requests: Receiver<String>,
    home: Directory,
}

/// A token is the year in which its credentials expire, or an error code. Below the prefix `late`, a
/// listing has an entry only on its second page.
fn serve(mut client: &TcpStream, requests: &Sender<String>) -> io::Result<()> {
    let mut reader = BufReader::new(client);
    let (mut request, length) = read_head(&mut reader)?;
    reader.take(length.unwrap_or(0)).read_to_string(&mut request)?;
    requests.send(request.clone()).unwrap();
    if request.starts_with("CONNECT") {
        return client.write_all(b"HTTP/1.1 403 Forbidden\r\n\r\n");
    }
    let (status, body) = match request.split_once("WebIdentityToken=") {
        Some((_, code)) if code.starts_with(char::is_alphabetic) => {
            (400, format!("<Error><Code>{code}</Code></Error>"))
        }
        Some((_, year)) => (
            200,
            format!(
                "<Credentials><AccessKeyId>assumed</AccessKeyId><SecretAccessKey>s</SecretAccessKey>\
             <SessionToken>{}end</SessionToken><Expiration>{year}-01-01T00:00:00Z</Expiration></Credentials>",
                "t".repeat(2_000)
            ),
        ),
        None => {
            let page = match (
                request.contains("prefix=late"),
                request.contains("continuation-token"),
            ) {
                (false, _) => "<IsTruncated>false</IsTruncated>",
                (true, false) => {
                    "<IsTruncated>true</IsTruncated><NextContinuationToken>2</NextContinuationToken>"
                }
                (true, true) => {
                    "<IsTruncated>false</IsTruncated><CommonPrefixes><Prefix>late/a/</Prefix></CommonPrefixes>"
                }
            };
            (
                200,
                format!(
                    r#"<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{page}</ListBucketResult>"#
                ),
            )
        }
    };
    write!(
        client,
        "HTTP/1.1 {status} -\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    )
}

impl Mock {
    fn start() -> Mock {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (sender, requests) = channel();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            listener.incoming().try_for_each(|client| serve(&client?, &sender))
        });
        Mock { url, requests, home: Directory::new() }
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.home.path().join(name), text).unwrap();
    }

    /// Lists the bucket, expects this error, and returns the requests.
    #[track_caller]
    fn list(&self, variables: &[(&str, &str)], expected: &str) -> String {
        let mut command = Command::new(mainstayctl());
        command
            .env_clear()
            .envs([("AWS_ENDPOINT_URL", &*self.url), ("AWS_CONFIG_FILE", "config")])
            .envs(variables.iter().copied());
        let output = command
            .args(["archive", "s3://backups/a"])
            .current_dir(self.home.path())
            .output()
            .unwrap();
        assert!(String::from_utf8_lossy(&output.stderr).contains(expected), "{output:?}");
        self.requests.try_iter().collect()
    }
}

#[test]
fn a_web_identity_is_exchanged_again_only_when_its_credentials_expire() {
    let mock = Mock::start();
    assert_eq!(mock.list(&[], "there are no credentials"), "");
    let variables = [("AWS_WEB_IDENTITY_TOKEN_FILE", "token"), ("AWS_ROLE_ARN", "role")];
    mock.list(&variables[..1], "needs AWS_ROLE_ARN");
    mock.list(&variables, "the web identity token token: No such file");
    for (year, exchanges) in [("2999\n", 1), ("2001", 3)] {
        mock.write("token", year);
        let requests = mock.list(&variables, EMPTY);
        let counts = ["RoleArn=role", "Credential=assumed", "ttend"]
            .map(|part| requests.matches(part).count());
        assert_eq!(counts, [exchanges, 3, 3], "{requests}");
    }
}

#[test]
fn sts_is_asked_again_after_the_errors_that_the_sdks_retry() {
    std::thread::scope(|scope| {
        for (code, attempts) in [
            ("IDPCommunicationError", 6),
            ("InvalidIdentityToken", 6),
            ("Throttling", 6),
            ("ExpiredTokenException", 1),
        ] {
            scope.spawn(move || {
                let mock = Mock::start();
                mock.write("token", code);
                let variables =
                    [("AWS_WEB_IDENTITY_TOKEN_FILE", "token"), ("AWS_ROLE_ARN", "role")];
                assert_eq!(
                    mock.list(&variables, code).matches("RoleArn").count(),
                    attempts,
                    "{code}"
                );
            });
        }
    });
}

#[test]
fn an_empty_first_page_does_not_make_a_prefix_look_absent() {
    let mock = Mock::start();
    let data = mock.home.path().join("data");
    Mainstay::store(&data, &[]).stop();
    let mut command = Command::new(mainstayctl());
    command.env_clear().env("AWS_ENDPOINT_URL", &mock.url);
    command.envs([("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "b")]);
    let output =
        command.args(["backup", "s3://backups/late", "--data-dir"]).arg(data).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("exists as a folder or prefix"),
        "{output:?}"
    );
}

#[test]
fn a_credential_process_runs_once_and_its_failures_are_named() {
    let mock = Mock::start();
    mock.write("config", "[default]\ncredential_process = \"/bin/sh\" 'the #script'\n");
    mock.write(
        "the #script",
        r#"echo >>runs; echo '{"Version": 1, "AccessKeyId": "printed", "SecretAccessKey": "s"}'"#,
    );
    assert_eq!(mock.list(&[], EMPTY).matches("Credential=printed").count(), 3);
    assert_eq!(fs::read(mock.home.path().join("runs")).unwrap(), b"\n");
    for (script, expected) in [
        ("exit 3", "exit status: 3"),
        ("echo {}", "must print JSON"),
        (r#"echo '{"Version": 1}'"#, "lacks AccessKeyId"),
    ] {
        mock.write("the #script", script);
        assert_eq!(mock.list(&[], expected), "");
    }
}

#[test]
fn a_proxy_is_used_for_its_own_scheme_and_not_for_loopback() {
    let mock = Mock::start();
    let other = Mock::start();
    mock.write("config", "[default]\naws_access_key_id = a\naws_secret_access_key = b\n");
    let proxies =
        [("HTTP_PROXY", &*mock.url), ("HTTPS_PROXY", &other.url), ("ALL_PROXY", &other.url)];
    assert!(mock.list(&proxies, EMPTY).starts_with("GET"));
    let remote = [&proxies[..], &[("AWS_ENDPOINT_URL", "http://bucket.invalid")]].concat();
    assert!(mock.list(&remote, EMPTY).starts_with("GET http://bucket.invalid/backups/?"));
    let with_password = mock.url.replace("//", "//a:b%40@");
    for (variable, server, expected) in [
        ("HTTP_PROXY", "http://bucket.invalid", EMPTY),
        ("HTTPS_PROXY", "https://bucket.invalid", "403"),
    ] {
        let requests =
            mock.list(&[(variable, &with_password), ("AWS_ENDPOINT_URL", server)], expected);
        assert!(requests.contains("uthorization: Basic YTpiQA=="), "{requests}");
    }
    assert_eq!(other.requests.try_iter().count(), 0);
}

#[test]
fn a_profile_gives_the_identity_and_the_server_of_the_aws_tools_or_is_refused() {
    let mock = Mock::start();
    let other = Mock::start();
    let keys = format!(
        "aws_access_key_id = base\naws_secret_access_key = s\nendpoint_url = {}",
        other.url
    );
    mock.write(
        "config",
        &format!(
            "[default]\n{keys}\nrole_arn = r\nsource_profile = default\n\
         [profile b]\n{keys}\ncredential_process = /bin/sh once\nservices = own\n\
         [services own]\nsts =\n  endpoint_url = {}\ns3 =\n  endpoint_url = {}\n",
            other.url, mock.url
        ),
    );
    mock.list(&[], "role_arn is not supported");
    mock.list(&[("AWS_PROFILE", "typo")], "\"typo\" is in neither");
    // These credentials are due for a renewal at once, which fails.
    let soon = super::date("4 minutes", "+%FT%T%z");
    mock.write("once", &format!(
        r#"set -Ce; : >ran; echo '{{"Version": 1, "AccessKeyId": "printed", "SecretAccessKey": "s", "Expiration": "{soon}"}}'"#));
    let requests = mock.list(&[("AWS_DEFAULT_PROFILE", "b"), ("AWS_ENDPOINT_URL", "")], EMPTY);
    assert_eq!(requests.matches("Credential=printed").count(), 3);
}

#[test]
fn static_keys_apply_with_a_warning_beside_settings_that_cannot_be_followed() {
    let mock = Mock::start();
    let variables = [
        ("AWS_ACCESS_KEY_ID", "static"),
        ("AWS_SECRET_ACCESS_KEY", "s"),
        ("AWS_PROFILE", "absent"),
    ];
    let keys = "aws_access_key_id = static\naws_secret_access_key = s";
    for (count, line) in [(3, ""), (1, ""), (0, "role_arn = r"), (0, "services = absent")] {
        mock.write("config", &format!("[default]\n{keys}\n{line}"));
        let requests = mock.list(&variables[..count], "warning: the static AWS keys are used");
        assert!(requests.contains("Credential=static"), "{requests}");
    }
    mock.write("config", "[default]\nrole_arn = r");
    assert_eq!(mock.list(&[], "role_arn is not supported"), "");
}

#[test]
fn a_missing_profile_fails_the_backups_and_not_the_start() {
    let mock = Mock::start();
    let mut command = Command::new(binary());
    command.env_clear().envs([("AWS_ENDPOINT_URL", &*mock.url), ("AWS_PROFILE", "absent")]);
    command.args([
        "store",
        "--listen-client-urls=http://127.0.0.1:0",
        "--backup-dir=s3://backups/a",
    ]);
    command.arg("--data-dir").arg(mock.home.path());
    let server = Mainstay::spawn(command);
    server.wait_for_log("is in neither");
    crate::support::put(&server.etcd, "key", "value");
}
