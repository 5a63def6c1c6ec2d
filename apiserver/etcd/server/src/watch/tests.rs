//! A watch stream on a real store.

use std::future::poll_fn;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use bytes::Bytes;
use http_body::Body as _;
use mainstay_engine::driver::{self, Core};
use mainstay_net::{BoxedBody, RequestBody, grpc};
use mainstay_proto::kv::PutRequest;
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion};
use mainstay_runtime::classes::Class;

use crate::alarm::{Alarms, Quota};
use crate::limits::WATCH_UNPACED_BYTES;
use crate::{AuthOptions, EtcdServer, EtcdServerOptions};

fn server(core: &Core) -> Rc<EtcdServer> {
    let minute = Duration::from_secs(60);
    let options = EtcdServerOptions {
        name: "test".into(),
        client_urls: Vec::new(),
        peer_urls: Vec::new(),
        election: None,
        progress_interval: minute,
        transaction_operations: 128,
        alarms: Arc::new(Alarms::new(Quota::default())),
        request_bytes: 1 << 20,
        auth: Arc::new(AuthOptions::new("simple", minute, 4, false, false).unwrap()),
    };
    EtcdServer::new(
        core.store.clone(),
        options,
        Arc::default(),
        core.shutdown.clone(),
        Arc::default(),
        0,
    )
}

async fn call(server: &Rc<EtcdServer>, method: &str, message: Bytes) -> BoxedBody {
    let request = http::Request::post(format!("/etcdserverpb.{method}"))
        .version(http::Version::HTTP_2)
        .header("content-type", "application/grpc")
        .body(RequestBody::Made(BoxedBody::full(message)));
    server.clone().handle(Box::new(request.unwrap()), Rc::default()).await.into_body()
}

/// Reads a backlog with costly sends, and returns how often the stream waited for the bulk class.
async fn count_waits(server: Rc<EtcdServer>) -> usize {
    const PUTS: usize = 20;
    let key = Bytes::from("k");
    let value = Bytes::from(vec![0; WATCH_UNPACED_BYTES]);
    let put = PutRequest { key: key.clone(), value, ..PutRequest::default() };
    for _ in 0..PUTS {
        call(&server, "KV/Put", grpc::encode(&put)).await;
    }
    assert!(server.store.revision() > PUTS as i64);
    let create = WatchCreateRequest { key, start_revision: 1, ..WatchCreateRequest::default() };
    let request = WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) };
    let mut events = call(&server, "Watch/Watch", grpc::encode(&request)).await;
    let mut bytes = 0;
    let mut waits = 0;
    while bytes < PUTS * WATCH_UNPACED_BYTES {
        let frame = poll_fn(|context| {
            let polled = Pin::new(&mut events).poll_frame(context);
            waits += Class::Bulk.waiting();
            polled
        });
        bytes += frame.await.unwrap().unwrap().into_data().unwrap().len();
        std::thread::sleep(Duration::from_millis(20));
    }
    waits
}

#[test]
fn a_backlog_is_bulk_work() {
    let directory = tempfile::tempdir().unwrap();
    let data_dir = directory.path().into();
    let settings = Default::default();
    let opened = driver::open(&driver::Options { data_dir, cores: 1, settings }).unwrap();
    let (sender, waits) = mpsc::channel();
    let stopped = opened.recover().unwrap().run(move |core| {
        let sender = sender.clone();
        async move {
            sender.send(count_waits(server(&core)).await).unwrap();
            core.shutdown.request();
        }
    });
    stopped.unwrap();
    assert!(waits.recv().unwrap() >= 3);
}
