//! A TCP relay in front of the server, for breaking connections.

use std::cell::RefCell;
use std::rc::Rc;

use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, LocalSet};

/// Runs as long as the [`LocalSet`] that it was started in.
pub struct Relay {
    pub port: u16,
    server: String,
    /// The accept task; `None` while the relay is cut.
    listening: RefCell<Option<JoinHandle<()>>>,
    connections: Rc<RefCell<Vec<JoinHandle<()>>>>,
}

impl Relay {
    pub async fn start(tasks: &LocalSet, server: String) -> Relay {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("an address").port();
        let relay =
            Relay { port, server, listening: RefCell::default(), connections: Rc::default() };
        relay.listen(tasks, listener);
        relay
    }

    fn listen(&self, tasks: &LocalSet, listener: TcpListener) {
        let server = self.server.clone();
        let connections = self.connections.clone();
        let task = tasks.spawn_local(async move {
            while let Ok((mut client, _)) = listener.accept().await {
                let Ok(mut server) = TcpStream::connect(&server).await else { continue };
                connections.borrow_mut().push(tokio::task::spawn_local(async move {
                    let _ended = copy_bidirectional(&mut client, &mut server).await;
                }));
            }
        });
        *self.listening.borrow_mut() = Some(task);
    }

    /// Breaks all connections and stops accepting new ones.
    pub async fn cut(&self) {
        let listening = self.listening.borrow_mut().take();
        let connections = self.connections.take();
        for task in listening.into_iter().chain(connections) {
            task.abort();
            let _aborted = task.await;
        }
    }

    pub async fn restore(&self, tasks: &LocalSet) {
        let listener = TcpListener::bind(("127.0.0.1", self.port)).await.expect("its port");
        self.listen(tasks, listener);
    }
}

/// Compacts the history up to `revision`, so that watches cannot resume from before it.
pub async fn compact(etcd: &str, revision: &str) {
    let body = format!("{{\"revision\": {revision}}}");
    let request = format!(
        "POST /v3/kv/compaction HTTP/1.1\r\nHost: {etcd}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut connection = TcpStream::connect(etcd).await.expect("the etcd API");
    connection.write_all(request.as_bytes()).await.expect("a request");
    let mut response = String::new();
    connection.read_to_string(&mut response).await.expect("a response");
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
}
