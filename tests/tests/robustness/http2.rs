//! The server's HTTP/2 implementation against the `h2` client, over an in-memory stream: many
//! streams, large bodies, slow readers, resets, trailers and shutdown.

use std::assert_matches;
use std::cell::{Cell, RefCell};
use std::future::{Future, poll_fn};
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use futures_util::io::{AsyncRead, AsyncWrite};
use futures_util::stream;
use h2::client::SendRequest;
use http::{HeaderMap, HeaderValue, Request, Response};
use http_body::{Body, Frame};
use http_body_util::BodyExt;
use mainstay_net::http2::driver;
use mainstay_net::http2::driver::{DriveError, World};
use mainstay_net::outlet::Outlet;
use mainstay_net::{Bounds, BoxedBody, RequestBody, limits};
use tokio::io::{DuplexStream, ReadBuf};
use tokio::sync::{Notify, oneshot};
use tokio::task::{JoinHandle, LocalSet, spawn_local};

thread_local! {
    /// If set, this thread's streams do not wake their writer when they have room again.
    static DROPS_WAKEUPS: Cell<bool> = const { Cell::new(false) };
    /// How many more times `poll_close` on this thread returns pending.
    static LATE_CLOSES: Cell<u32> = const { Cell::new(0) };
}

/// Adapts an in-memory stream to the server's I/O traits.
struct Stream(DuplexStream);

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let mut buffer = ReadBuf::new(buffer);
        tokio::io::AsyncRead::poll_read(Pin::new(&mut self.0), context, &mut buffer)
            .map_ok(|()| buffer.filled().len())
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let mut noop_context = Context::from_waker(Waker::noop());
        let context = if DROPS_WAKEUPS.get() { &mut noop_context } else { context };
        tokio::io::AsyncWrite::poll_write(Pin::new(&mut self.0), context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        tokio::io::AsyncWrite::poll_flush(Pin::new(&mut self.0), context)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if let Some(left) = LATE_CLOSES.get().checked_sub(1) {
            LATE_CLOSES.set(left);
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        tokio::io::AsyncWrite::poll_shutdown(Pin::new(&mut self.0), context)
    }
}

/// A server on the other end of an in-memory stream.
struct Server {
    stream: Option<DuplexStream>,
    shutdown: Option<oneshot::Sender<()>>,
    ended: JoinHandle<Result<(), DriveError>>,
}

fn serve<H, F>(sleep: fn(Duration) -> Sleep, handler: H) -> Server
where
    H: Fn(Request<RequestBody>) -> F + 'static,
    F: Future<Output = Response<BoxedBody>> + 'static,
{
    serve_within(Bounds::default(), sleep, handler)
}

fn serve_within<H, F>(bounds: Bounds, sleep: fn(Duration) -> Sleep, handler: H) -> Server
where
    H: Fn(Request<RequestBody>) -> F + 'static,
    F: Future<Output = Response<BoxedBody>> + 'static,
{
    let (client, server) = tokio::io::duplex(100_000);
    let (shutdown, requested) = oneshot::channel();
    let world = World {
        sleep,
        wall_clock: SystemTime::now,
        monotonic_ms: || 0,
        shutdown: Box::pin(async move {
            if requested.await.is_err() {
                std::future::pending::<()>().await;
            }
        }),
        buffer: Rc::new(RefCell::new(vec![0; 64 << 10].into_boxed_slice())),
    };
    let ended =
        spawn_local(
            async move { driver::serve(Stream(server), b"", world, bounds, handler).await },
        );
    Server { stream: Some(client), shutdown: Some(shutdown), ended }
}

type Sleep = futures_util::future::LocalBoxFuture<'static, ()>;

fn real_time(duration: Duration) -> Sleep {
    Box::pin(tokio::time::sleep(duration))
}

/// Shortens all of the server's timeouts.
fn short_sleep(_: Duration) -> Sleep {
    Box::pin(tokio::time::sleep(Duration::from_millis(50)))
}

impl Server {
    /// Connects a client with the given stream window.
    async fn client(&mut self, window_bytes: u32) -> SendRequest<Bytes> {
        let stream = self.stream.take().expect("one client");
        let (client, connection) = h2::client::Builder::new()
            .initial_window_size(window_bytes)
            .initial_connection_window_size(1 << 20)
            .initial_max_send_streams(1000)
            .handshake(stream)
            .await
            .expect("a handshake");
        spawn_local(async move {
            let _ends_with_the_server = connection.await;
        });
        client.ready().await.expect("ready")
    }
}

/// Runs a test on one thread, because the server's tasks are `!Send`.
fn run(test: impl Future<Output = ()>) {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let test = async { tokio::time::timeout(Duration::from_secs(60), test).await };
    LocalSet::new().block_on(&runtime, test).expect("the test takes less than a minute");
}

fn request(method: &str, path: &str) -> Request<()> {
    let uri = format!("http://server{path}");
    Request::builder().method(method).uri(uri).body(()).expect("a request")
}

/// Reads a response body, releasing flow control capacity.
async fn read(mut body: h2::RecvStream) -> (Vec<u8>, Option<HeaderMap>) {
    let mut bytes = Vec::new();
    while let Some(data) = body.data().await {
        let data = data.expect("data");
        body.flow_control().release_capacity(data.len()).expect("received");
        bytes.extend_from_slice(&data);
    }
    (bytes, body.trailers().await.expect("trailers or none"))
}

fn text(text: impl Into<Bytes>) -> Response<BoxedBody> {
    Response::new(BoxedBody::full(text))
}

#[test]
fn a_thousand_streams_at_once() {
    run(async {
        const STREAMS: usize = 1000;
        let open = Rc::new(Cell::new(0));
        let all_open = Rc::new(Notify::new());
        let mut server = serve(real_time, move |request: Request<RequestBody>| {
            let open = open.clone();
            let all_open = all_open.clone();
            async move {
                let waiting = all_open.notified();
                open.set(open.get() + 1);
                if open.get() == STREAMS {
                    all_open.notify_waiters();
                } else {
                    waiting.await;
                }
                text(request.uri().path().to_owned())
            }
        });
        let client = server.client(65_535).await;
        let mut responses = Vec::new();
        for at in 0..STREAMS {
            let mut client = client.clone().ready().await.expect("ready");
            let path = format!("/{at}");
            let (response, _) = client.send_request(request("GET", &path), true).expect("sent");
            responses.push(spawn_local(async move {
                let response = response.await.expect("a response");
                assert_eq!(response.status(), 200);
                assert_eq!(response.headers()["content-length"], path.len().to_string().as_str());
                assert!(response.headers().contains_key("date"));
                assert_eq!(read(response.into_body()).await.0, path.as_bytes());
            }));
        }
        for response in responses {
            response.await.expect("a response");
        }
    });
}

#[test]
fn an_outlet_keeps_the_order_and_closes_for_a_client_that_does_not_read() {
    run(async {
        const WINDOW_BYTES: usize = 10_000;
        let outlet = Outlet::default();
        let (sender, receiver) = tokio::sync::mpsc::channel(1);
        let parts = RefCell::new(Some((outlet.clone(), receiver)));
        let mut server = serve(real_time, move |_| {
            let (outlet, mut receiver) = parts.take().expect("one request");
            let chunks = stream::poll_fn(move |context| receiver.poll_recv(context));
            async { Response::new(BoxedBody::stream(chunks).with_outlet(Some(outlet))) }
        });
        assert!(!outlet.is_open());
        let mut client = server.client(WINDOW_BYTES as u32).await;
        let (response, _) = client.send_request(request("GET", "/"), true).expect("sent");
        let body = response.await.expect("a response").into_body();
        let mut expected = Vec::new();
        let mut chunk = |number: usize| {
            expected.extend([number as u8; 500]);
            Bytes::from(vec![number as u8; 500])
        };
        let mut handed = 0;
        for _ in 0..1000 {
            if outlet.is_open() {
                outlet.send(chunk(handed));
                handed += 1;
            }
            tokio::task::yield_now().await;
        }
        assert_eq!(handed * 500, WINDOW_BYTES);

        let reading = spawn_local(read(body));
        let first = Bytes::from("handed".repeat(50));
        let second = Bytes::from("yielded".repeat(50));
        for _ in 0..200 {
            while sender.capacity() == 0 || !outlet.is_open() {
                tokio::task::yield_now().await;
            }
            // The body is woken first, and yields later.
            sender.try_send(Ok(second.clone())).expect("room");
            outlet.send(first.clone());
            expected.extend(first.iter().chain(&second));
            tokio::task::yield_now().await;
        }
        drop(sender);
        let received = reading.await.expect("a body").0;
        assert!(received == expected);
        assert!(!outlet.is_open());
    });
}

/// Streams the request body back as the response.
fn echo(request: Request<RequestBody>) -> impl Future<Output = Response<BoxedBody>> {
    struct Echo(RequestBody);
    impl Body for Echo {
        type Data = Bytes;
        type Error = mainstay_net::BoxError;
        fn poll_frame(
            mut self: Pin<&mut Self>,
            context: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
            Pin::new(&mut self.0).poll_frame(context)
        }
    }
    std::future::ready(Response::new(BoxedBody::new(Echo(request.into_body()))))
}

#[test]
fn large_bodies_and_trailers_go_both_ways() {
    run(async {
        let mut server = serve(real_time, echo);
        let mut client = server.client(50_000).await;
        let sent: Vec<u8> = (0..8u32 << 20).map(|at| (at ^ (at >> 11)) as u8).collect();
        let (response, mut body) = client.send_request(request("POST", "/"), false).expect("sent");
        let sender = spawn_local({
            let sent = Bytes::from(sent.clone());
            async move {
                let mut rest = sent;
                while !rest.is_empty() {
                    body.reserve_capacity(rest.len());
                    let room = poll_fn(|context| body.poll_capacity(context)).await;
                    let room = room.expect("open").expect("room");
                    body.send_data(rest.split_to(room.min(rest.len())), false).expect("sent");
                }
                let mut trailers = HeaderMap::new();
                trailers.insert("checksum", HeaderValue::from_static("right"));
                body.send_trailers(trailers).expect("sent");
            }
        });
        let (received, trailers) = read(response.await.expect("a response").into_body()).await;
        sender.await.expect("all sent");
        assert!(received == sent, "{} bytes", received.len());
        assert_eq!(trailers.expect("trailers")["checksum"], "right");
    });
}

#[test]
fn large_response_fits_through_a_small_window() {
    run(async {
        let mut server = serve(real_time, |_| async { text(vec![7; 3 << 20]) });
        let mut client = server.client(1000).await;
        let (response, _) = client.send_request(request("GET", "/"), true).expect("sent");
        assert_eq!(read(response.await.expect("a response").into_body()).await.0, vec![7; 3 << 20]);
    });
}

#[test]
fn stalled_reader_applies_backpressure() {
    run(async {
        let produced = Rc::new(Cell::new(0));
        let counter = produced.clone();
        let mut server = serve(real_time, move |request: Request<RequestBody>| {
            let counter = counter.clone();
            async move {
                if request.uri().path() == "/small" {
                    return text("small");
                }
                Response::new(BoxedBody::stream(stream::repeat_with(move || {
                    counter.set(counter.get() + 1000);
                    Ok(Bytes::from_static(&[7; 1000]))
                })))
            }
        });
        let mut client = server.client(100_000).await;
        let (response, _) = client.send_request(request("GET", "/endless"), true).expect("sent");
        let mut endless = response.await.expect("a response").into_body();
        for round in 1..=5 {
            // Other streams are served in the meantime.
            let (response, _) = client.send_request(request("GET", "/small"), true).expect("sent");
            assert_eq!(read(response.await.expect("a response").into_body()).await.0, b"small");
            tokio::time::sleep(Duration::from_millis(20)).await;
            let most = round * 100_000 + 1000;
            assert!(produced.get() <= most, "round {round}: {} bytes", produced.get());
            assert!(produced.get() >= most - 60_000, "round {round}: {} bytes", produced.get());
            let mut read = 0;
            while read < 100_000 {
                let data = endless.data().await.expect("endless").expect("data");
                read += data.len();
                endless.flow_control().release_capacity(data.len()).expect("received");
            }
        }
    });
}

/// Lists take turns. A list whose turn has come blocks the others, so its body must be polled even
/// without window space.
#[test]
fn pending_body_is_polled_without_window() {
    run(async {
        let turn = Rc::new(Notify::new());
        let took_it = Rc::new(Cell::new(false));
        let next = turn.clone();
        let taken = took_it.clone();
        let mut server = serve(real_time, move |request: Request<RequestBody>| {
            let next = next.clone();
            let taken = taken.clone();
            async move {
                if request.uri().path() == "/endless" {
                    let more = || Ok(Bytes::from_static(&[7; 1000]));
                    return Response::new(BoxedBody::stream(stream::repeat_with(more)));
                }
                Response::new(BoxedBody::stream(stream::once(async move {
                    next.notified().await;
                    taken.set(true);
                    Ok(Bytes::from_static(b"done"))
                })))
            }
        });
        // The stream window is large enough to use up the connection window.
        let mut client = server.client(2 << 20).await;
        let (response, _) = client.send_request(request("GET", "/turn"), true).expect("sent");
        let _waiting = response.await.expect("a response");
        let (response, _) = client.send_request(request("GET", "/endless"), true).expect("sent");
        let _unread = response.await.expect("a response");
        tokio::time::sleep(Duration::from_millis(50)).await;
        turn.notify_one();
        tokio::time::sleep(Duration::from_millis(50)).await;
        assert!(took_it.get(), "it is asked, though the client has no room");
    });
}

#[test]
fn full_socket_is_polled_again() {
    const RESPONSE_BYTES: usize = 1 << 20;
    run(async {
        DROPS_WAKEUPS.set(true);
        let mut server =
            serve(real_time, |_| async { Response::new(BoxedBody::full(vec![7; RESPONSE_BYTES])) });
        let mut client = server.client(2 * RESPONSE_BYTES as u32).await;
        let (response, _) = client.send_request(request("GET", "/"), true).expect("sent");
        let body = read(response.await.expect("a response").into_body());
        let body = tokio::time::timeout(Duration::from_secs(10), body).await.expect("it goes on");
        assert_eq!(body.0.len(), RESPONSE_BYTES);
    });
}

#[test]
fn unread_responses_are_refused_beyond_the_limit() {
    const RESPONSE_BYTES: usize = 1 << 20;
    const STREAMS: usize = 20;
    run(async {
        let content = Bytes::from(vec![7; RESPONSE_BYTES]);
        let mut server = serve(real_time, move |_| {
            let content = content.clone();
            async move {
                // Let all streams open before the first response.
                tokio::time::sleep(Duration::from_millis(50)).await;
                text(content)
            }
        });
        let mut client = server.client(0).await;
        let responses: Vec<_> = (0..STREAMS)
            .map(|_| client.send_request(request("GET", "/"), true).expect("sent").0)
            .collect();
        let mut accepted = Vec::new();
        for response in responses {
            let response = response.await.expect("a response's head");
            match response.status().as_u16() {
                200 => accepted.push(response),
                429 => assert_eq!(response.headers()["retry-after"], "1"),
                other => panic!("{other}"),
            }
        }
        assert_eq!(accepted.len(), limits::PENDING_BYTES / RESPONSE_BYTES + 1);
    });
}

#[test]
fn unread_responses_outlast_all_timers() {
    run(async {
        let mut server = serve(short_sleep, |request: Request<RequestBody>| async move {
            match request.uri().path() {
                "/watch" => Response::new(BoxedBody::stream(stream::repeat_with(|| {
                    Ok(Bytes::from_static(&[7; 300_000]))
                }))),
                _ => text(vec![7; 4 << 20]),
            }
        });
        let mut client = server.client(1).await;
        let (watch, _) = client.send_request(request("GET", "/watch"), true).expect("sent");
        let (whole, _) = client.send_request(request("GET", "/"), true).expect("sent");
        tokio::time::sleep(Duration::from_secs(1)).await;
        for response in [watch, whole] {
            let mut body = response.await.expect("a response").into_body();
            for _ in 0..5 {
                let data = body.data().await.expect("no end").expect("data");
                body.flow_control().release_capacity(data.len()).expect("received");
            }
        }
    });
}

/// Increments a counter when dropped.
struct Dropped(Rc<Cell<u32>>);

impl Drop for Dropped {
    fn drop(&mut self) {
        self.0.set(self.0.get() + 1);
    }
}

#[test]
fn a_reset_drops_what_is_done_for_the_stream() {
    run(async {
        let started = Rc::new(Cell::new(0));
        let dropped = Rc::new(Cell::new(0));
        let counter = started.clone();
        let guard = dropped.clone();
        let mut server = serve(real_time, move |request: Request<RequestBody>| {
            let counter = counter.clone();
            let guard = Dropped(guard.clone());
            async move {
                counter.set(counter.get() + 1);
                match request.uri().path() {
                    "/handler" => std::future::pending().await,
                    "/reader" => {
                        let _request = request.into_body().collect().await;
                        drop(guard);
                        std::future::pending().await
                    }
                    _ => Response::new(BoxedBody::stream(stream::unfold(guard, |guard| async {
                        tokio::time::sleep(Duration::from_millis(1)).await;
                        Some((Ok(Bytes::from_static(b"tick")), guard))
                    }))),
                }
            }
        });
        let mut client = server.client(65_535).await;
        for (at, path) in ["/handler", "/reader", "/answer"].into_iter().enumerate() {
            let (response, mut body) =
                client.send_request(request("POST", path), false).expect("sent");
            body.send_data(Bytes::from_static(b"some"), false).expect("sent");
            while started.get() as usize != at + 1 {
                tokio::task::yield_now().await;
            }
            assert_eq!(dropped.get() as usize, at);
            body.send_reset(h2::Reason::CANCEL);
            drop(response);
            while dropped.get() as usize != at + 1 {
                tokio::task::yield_now().await;
            }
        }
        // The connection is still usable.
        let (response, _) = client.send_request(request("GET", "/answer"), true).expect("sent");
        assert_eq!(response.await.expect("a response").status(), 200);
    });
}

#[test]
fn body_error_resets_its_stream() {
    run(async {
        let mut server = serve(real_time, |_| async {
            let items = [Ok(Bytes::from_static(b"begun")), Err("broken".into())];
            Response::new(BoxedBody::stream(stream::iter(items)))
        });
        let mut client = server.client(65_535).await;
        let (response, _) = client.send_request(request("GET", "/"), true).expect("sent");
        let mut body = response.await.expect("a response").into_body();
        let error = loop {
            match body.data().await.expect("not the end") {
                Ok(data) => assert_eq!(data, "begun"),
                Err(error) => break error,
            }
        };
        assert_eq!(error.reason(), Some(h2::Reason::INTERNAL_ERROR));
    });
}

#[test]
fn response_may_precede_the_request_body() {
    run(async {
        let mut server = serve(real_time, |_| async { text("enough") });
        let mut client = server.client(65_535).await;
        for _ in 0..100 {
            let (response, mut body) =
                client.send_request(request("POST", "/"), false).expect("sent");
            body.send_data(Bytes::from(vec![7; 60_000]), false).expect("sent");
            let response = response.await.expect("a response");
            assert_eq!(read(response.into_body()).await.0, b"enough");
        }
    });
}

#[test]
fn head_has_no_body() {
    run(async {
        let mut server = serve(real_time, |_| async { text("twelve bytes") });
        let mut client = server.client(65_535).await;
        let (response, _) = client.send_request(request("HEAD", "/"), true).expect("sent");
        let response = response.await.expect("a response");
        assert_eq!(response.headers()["content-length"], "12");
        assert!(response.body().is_end_stream());
    });
}

#[test]
fn a_graceful_end_lets_requests_finish() {
    run(async {
        let mut server = serve(real_time, |request: Request<RequestBody>| async move {
            tokio::time::sleep(Duration::from_millis(100)).await;
            text(request.uri().path().to_owned())
        });
        let mut client = server.client(65_535).await;
        let (response, _) = client.send_request(request("GET", "/late"), true).expect("sent");
        tokio::time::sleep(Duration::from_millis(20)).await;
        server.shutdown.take().expect("once").send(()).expect("the server lives");
        let response = response.await.expect("a response");
        assert_eq!(read(response.into_body()).await.0, b"/late");
        assert!(server.ended.await.expect("no panic").is_ok());
    });
}

#[test]
fn the_end_waits_for_what_the_socket_still_holds() {
    run(async {
        LATE_CLOSES.set(3);
        let mut server = serve(short_sleep, |_| std::future::pending());
        let mut client = server.stream.take().expect("one client");
        tokio::io::AsyncWriteExt::write_all(&mut client, &[b'?'; 100]).await.expect("room");
        assert_matches!(server.ended.await.expect("no panic"), Err(DriveError::Fault(_)));
        assert_eq!(LATE_CLOSES.get(), 0);
    });
}

#[test]
fn the_end_does_not_wait_for_ever_without_keep_alive() {
    run(async {
        LATE_CLOSES.set(u32::MAX);
        let bounds = Bounds { keep_alive_interval: Duration::ZERO, ..Bounds::default() };
        let mut server = serve_within(bounds, short_sleep, |_| std::future::pending());
        let mut client = server.stream.take().expect("one client");
        let settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        let goaway = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
        let words = [&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &settings, &goaway].concat();
        tokio::io::AsyncWriteExt::write_all(&mut client, &words).await.expect("room");
        let ended = tokio::time::timeout(Duration::from_secs(10), server.ended).await;
        assert_matches!(ended.expect("an end").expect("no panic"), Err(DriveError::Stalled));
    });
}

#[test]
fn hanging_request_is_cut_off_at_shutdown() {
    run(async {
        let mut server = serve(short_sleep, |_| std::future::pending());
        let mut client = server.client(65_535).await;
        let (response, _) = client.send_request(request("GET", "/"), true).expect("sent");
        server.shutdown.take().expect("once").send(()).expect("the server lives");
        assert!(server.ended.await.expect("no panic").is_ok());
        assert!(response.await.is_err());
    });
}

#[test]
fn only_clients_that_ignore_pings_are_disconnected() {
    run(async {
        let mut server = serve(short_sleep, |_| async { text("here") });
        let mut client = server.client(65_535).await;
        tokio::time::sleep(Duration::from_millis(500)).await;
        let (response, _) = client.send_request(request("GET", "/"), true).expect("sent");
        assert_eq!(response.await.expect("a response").status(), 200);
        let silent = serve(short_sleep, |_| async { text("never") });
        assert_matches!(silent.ended.await.expect("no panic"), Err(DriveError::Silent));
    });
}
