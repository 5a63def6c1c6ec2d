//! A gRPC server that responds to puts after a delay that the test chooses. It stores only the key
//! of the last transaction, which is a run's claim.

use std::cell::{Cell, RefCell};
use std::error::Error;
use std::rc::Rc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use h2::server::SendResponse;
use http::{HeaderMap, Response};
use mainstay_generator::load::wire::{message, put_bytes, put_number};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::{LocalSet, spawn_local};

/// What its `/metrics` page claims.
pub(crate) const CORES: f64 = 0.5;
pub(crate) const RESIDENT_BYTES: u64 = 100 << 20;

pub(crate) enum Reply {
    After(Duration),
    /// Only this long after the first put, however early the call arrives.
    NotBefore(Duration),
    Unavailable,
}

struct State {
    /// Decides on each put by its number, from 0.
    behaviour: fn(u64) -> Reply,
    puts: Cell<u64>,
    first_put: Cell<Option<Instant>>,
    started: Instant,
    /// An encoded `KeyValue`, or nothing.
    claim: RefCell<Vec<u8>>,
}

impl State {
    fn response(&self, path: &str, request: &[u8]) -> Vec<u8> {
        let field = |of: &[u8], number| message(of, number).unwrap().unwrap_or_default().to_vec();
        let mut response = Vec::new();
        let mut claim = self.claim.borrow_mut();
        if path.ends_with("/Txn") {
            let put = field(&field(request, 2), 2);
            claim.clear();
            put_bytes(&mut claim, 1, &field(&put, 1));
            put_bytes(&mut claim, 5, &field(&put, 2));
            put_number(&mut response, 2, 1);
        } else if path.ends_with("/Range") && field(request, 1) == field(&claim, 1) {
            put_bytes(&mut response, 2, &claim);
        }
        response
    }
}

/// Starts a server that lives as long as the process, and returns its address.
pub(crate) fn start(behaviour: fn(u64) -> Reply) -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let puts = Cell::new(0);
        let first_put = Cell::new(None);
        let started = Instant::now();
        let state =
            Rc::new(State { behaviour, puts, first_put, started, claim: RefCell::default() });
        LocalSet::new().block_on(&runtime, async {
            let listener = tokio::net::TcpListener::from_std(listener).unwrap();
            while let Ok((socket, _)) = listener.accept().await {
                spawn_local(serve(socket, state.clone()));
            }
        });
    });
    address
}

async fn serve(mut socket: TcpStream, state: Rc<State>) -> Result<(), Box<dyn Error>> {
    socket.set_nodelay(true)?;
    let mut first = [0];
    socket.peek(&mut first).await?;
    if first == *b"G" {
        let mut request = Vec::new();
        while !request.ends_with(b"\r\n\r\n") {
            request.push(socket.read_u8().await?);
        }
        let cpu = state.started.elapsed().as_secs_f64() * CORES;
        let page = format!(
            "HTTP/1.0 200 OK\r\n\r\nprocess_cpu_seconds_total {cpu}\n\
             process_resident_memory_bytes {RESIDENT_BYTES}\nprocess_start_time_seconds 1\n"
        );
        return Ok(socket.write_all(page.as_bytes()).await?);
    }
    let mut connection = h2::server::handshake(socket).await?;
    while let Some(call) = connection.accept().await {
        let (request, respond) = call?;
        spawn_local(reply(request, respond, state.clone()));
    }
    Ok(())
}

async fn reply(
    mut request: http::Request<h2::RecvStream>,
    mut respond: SendResponse<Bytes>,
    state: Rc<State>,
) -> Result<(), Box<dyn Error>> {
    let mut body = Vec::new();
    while let Some(chunk) = request.body_mut().data().await.transpose()? {
        body.extend_from_slice(&chunk);
        request.body_mut().flow_control().release_capacity(chunk.len())?;
    }
    let head = Response::builder().header("content-type", "application/grpc");
    if request.uri().path().ends_with("/Put") {
        let first_put = state.first_put.get().unwrap_or_else(Instant::now);
        state.first_put.set(Some(first_put));
        match (state.behaviour)(state.puts.replace(state.puts.get() + 1)) {
            Reply::After(delay) => tokio::time::sleep(delay).await,
            Reply::NotBefore(time) => tokio::time::sleep_until((first_put + time).into()).await,
            Reply::Unavailable => {
                let head = head.header("grpc-status", "14").header("grpc-message", "<overloaded>");
                respond.send_response(head.body(())?, true)?;
                return Ok(());
            }
        }
    }
    let mut stream = respond.send_response(head.body(())?, false)?;
    let response = state.response(request.uri().path(), body.get(5..).unwrap_or_default());
    let frame = [&[0][..], &(response.len() as u32).to_be_bytes(), &response].concat();
    stream.send_data(frame.into(), false)?;
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", 0.into());
    Ok(stream.send_trailers(trailers)?)
}
