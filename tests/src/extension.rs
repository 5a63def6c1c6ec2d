//! A mock aggregated API server with real TLS and a few documents. Its objects name the user who
//! requested them.

use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;

use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};

use crate::kubelet::{Head, read_head, server_config};
use crate::tls::Identity;

/// What it serves: `things` of `things.test/v1`.
pub const GROUP: &str = "things.test";

/// Starts the server for the rest of the test. `client_authority` (PEM) is the CA of the front
/// proxy.
pub fn start(identity: &Identity, client_authority: &str) -> SocketAddr {
    start_with(identity, client_authority, document)
}

/// Like [`start`], with the test's own response to each request. `None` is a 404.
pub fn start_with(
    identity: &Identity,
    client_authority: &str,
    document: impl Fn(&Head) -> Option<Value> + Send + Sync + 'static,
) -> SocketAddr {
    let document = Arc::new(document);
    let config = Arc::new(server_config(identity, client_authority));
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("bound");
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let config = config.clone();
            let document = document.clone();
            // A disconnect ends only that connection.
            thread::spawn(move || serve(stream, config, &*document));
        }
    });
    address
}

fn serve(
    stream: TcpStream,
    config: Arc<ServerConfig>,
    document: &dyn Fn(&Head) -> Option<Value>,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let session = ServerConnection::new(config).map_err(io::Error::other)?;
    let mut stream = StreamOwned::new(session, stream);
    loop {
        let head = read_head(&mut stream)?;
        let (code, body) = match document(&head) {
            Some(document) => ("200 OK", document.to_string()),
            None => ("404 Not Found", "{}".to_owned()),
        };
        let length = body.len();
        let start = format!(
            "HTTP/1.1 {code}\r\ncontent-type: application/json\r\ncontent-length: {length}\r\n\r\n"
        );
        stream.write_all(format!("{start}{body}").as_bytes())?;
        stream.flush()?;
    }
}

fn document(head: &Head) -> Option<Value> {
    let path = head.target.split('?').next().unwrap_or_default();
    let all = format!("/apis/{GROUP}/v1");
    let things = format!("{all}/namespaces/default/things");
    Some(match path {
        "/openapi/v3" => json!({"paths": {
            format!("apis/{GROUP}/v1"): {
                "serverRelativeURL": format!("/openapi/v3/apis/{GROUP}/v1?hash=A1"),
            },
        }}),
        _ if path == format!("/openapi/v3/apis/{GROUP}/v1") => open_api(),
        _ if path == all => json!({
            "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": format!("{GROUP}/v1"),
            "resources": [{
                "name": "things", "singularName": "thing", "namespaced": true, "kind": "Thing",
                "verbs": ["get", "list"], "shortNames": ["tg"],
            }],
        }),
        _ if path == things => json!({
            "kind": "ThingList", "apiVersion": format!("{GROUP}/v1"), "metadata": {},
            "items": [thing(head)],
        }),
        _ if path == format!("{things}/one") => thing(head),
        _ => return None,
    })
}

fn thing(head: &Head) -> Value {
    let requester = [head.header("x-remote-user"), head.header("x-remote-group")].join("/");
    json!({
        "kind": "Thing", "apiVersion": format!("{GROUP}/v1"),
        "metadata": {"name": "one", "namespace": "default"},
        "askedBy": requester, "authorization": head.header("authorization"),
    })
}

fn open_api() -> Value {
    json!({
        "openapi": "3.0.0", "info": {"title": "things", "version": "v1"},
        "paths": {
            format!("/apis/{GROUP}/v1/namespaces/{{namespace}}/things"): {"get": {
                "operationId": "listThings", "responses": {"200": {"description": "OK"}},
                "x-kubernetes-action": "list",
                "x-kubernetes-group-version-kind": {"group": GROUP, "version": "v1", "kind": "Thing"},
            }},
        },
        "components": {"schemas": {"test.things.v1.Thing": {
            "type": "object", "description": "A thing of another server.",
            "properties": {"askedBy": {"type": "string", "description": "Who asked for it."}},
            "x-kubernetes-group-version-kind": [{"group": GROUP, "version": "v1", "kind": "Thing"}],
        }}},
    })
}
