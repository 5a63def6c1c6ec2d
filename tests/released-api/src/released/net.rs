// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_net as T_;
    const _: () = { use net::{Bounds, BoxError, BoxedBody, ConnectionInfo, GoAway, METRICS_CONTENT_TYPE, RequestBody, Server, body, bounds, client, grpc, held, http, http2, in_a_box, limits, listen_url, listener, local_user, log, metrics, open_files, peers, pki, raw, ready, tls, wake_flag, websocket}; };
    fn BoxError(value: *mut T_::BoxError) -> *mut Box<dyn std::error::Error + Send + Sync> { value }
    fn METRICS_CONTENT_TYPE() { let _: &str = T_::METRICS_CONTENT_TYPE; }
    fn in_a_box<F>(_0: impl FnOnce() -> F) -> std::pin::Pin<Box<F>> { T_::in_a_box::<F>(_0) }
};

const _: () = { use net::Bounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { streams_per_connection: u32, keep_alive_interval: Duration, keep_alive_timeout: Duration, ping_interval: Option<Duration> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::BoxedBody as T_;
    fn empty() -> T_ { T_::empty() }
    fn full(_0: impl Into<Bytes>) -> T_ { T_::full(_0) }
    fn new<B>(_0: B) -> T_ where B: http_body::Body<Data = Bytes, Error = net::BoxError> + 'static { T_::new::<B>(_0) }
    fn stream<S>(_0: S) -> T_ where S: futures_util::Stream<Item = Result<Bytes, net::BoxError>> + 'static { T_::stream::<S>(_0) }
    fn traits_() where T_: Debug + http_body::Body {}
    fn whole_bytes<'this>(_0: &'this T_) -> Option<&'this [u8]> { T_::whole_bytes(_0) }
    fn with_guard<K: 'static>(_0: T_, _1: K) -> T_ { T_::with_guard::<K>(_0, _1) }
    fn with_trailers(_0: Bytes, _1: &'static http::header::HeaderMap) -> T_ { T_::with_trailers(_0, _1) }
};

const _: () = { use net::ConnectionInfo as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer_address: Option<std::net::SocketAddr>, tls: bool, peer_certificates: Vec<rustls::pki_types::CertificateDer<'static>>, protocol: Option<net::http::Protocol>, watchers: std::cell::Cell<usize>, takeover: net::raw::Takeover, batching: engine::runtime::net::Batching, memory: net::http::Memory }]) }
    fn remembered<T: 'static>(_0: &T_, _1: impl FnOnce() -> T) -> Rc<T> { T_::remembered::<T>(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use net::GoAway as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use net::RequestBody as T_;
    fn members_(value: &T_) { members!(value, [T_::Empty {}, T_::Http1 { 0: hyper::body::Incoming, 1: Rc<std::cell::Cell<bool>> }, T_::Http2 { 0: net::http2::ReceivedBody }, T_::Made { 0: net::BoxedBody }]) }
    fn traits_() where T_: Debug + http_body::Body {}
};

const _: () = { use net::Server as T_;
    async fn serve_connection<S, H, F>(_0: &T_, _1: S, _2: Rc<net::ConnectionInfo>, _3: H) -> Result<(), net::http::ConnectionError> where S: futures_util::AsyncRead + futures_util::AsyncWrite + std::marker::Unpin + 'static, H: Fn(http::request::Request<net::RequestBody>, Rc<net::ConnectionInfo>) -> F + 'static, F: Future<Output = http::response::Response<net::BoxedBody>> + 'static { T_::serve_connection::<S, H, F>(_0, _1, _2, _3).await }
    fn new(_0: engine::runtime::signal::Shutdown, _1: net::Bounds) -> T_ { T_::new(_0, _1) }
    fn shutdown<'this>(_0: &'this T_) -> &'this engine::runtime::signal::Shutdown { T_::shutdown(_0) }
    fn traits_() where T_: Clone + Debug {}
};

const _: () = { use net::body as T_;
    async fn collect<B>(_0: B, _1: usize) -> Result<Bytes, net::body::CollectError> where B: http_body::Body<Data = Bytes>, B::Error: Into<net::BoxError> { T_::collect::<B>(_0, _1).await }
    const _: () = { use net::body::{BoxError, BoxedBody, CollectError, GoAway, RequestBody, collect}; };
};

const _: () = { use net::body::CollectError as T_;
    fn members_(value: &T_) { members!(value, [T_::TooLarge { limit: usize }, T_::Busy {}, T_::Slow {}, T_::Broken { 0: net::BoxError }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::bounds as T_;
    const _: () = { use net::bounds::{Bounds}; };
};

const _: () = { use net::client as T_;
    const _: () = { use net::client::{Bounds, Calls, Client, ClientError, Failure, ResponseBody, Route, TlsFiles, TlsOptions, TlsPaths, Upgrade}; };
};

const _: () = { use net::client::Bounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { timeout: Duration, answer_bytes: usize, redirects: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use net::client::Calls as T_;
    async fn stream(_0: &T_, _1: &'static str, _2: net::BoxedBody) -> Result<net::grpc::Replies, net::grpc::Status> { T_::stream(_0, _1, _2).await }
    async fn unary<A: prost::Message + Default>(_0: &T_, _1: &'static str, _2: &impl prost::Message, _3: Duration) -> Result<A, net::grpc::Status> { T_::unary::<A>(_0, _1, _2, _3).await }
    fn new(_0: &[http::Uri], _1: &net::client::Route, _2: usize) -> Result<T_, net::client::Failure> { T_::new(_0, _1, _2) }
    fn per_server(_0: &T_) -> Vec<T_> { T_::per_server(_0) }
    fn traits_() where T_: Clone + Debug {}
    fn url(_0: &T_) -> String { T_::url(_0) }
    fn with_metadata(_0: &T_, _1: http::header::HeaderName, _2: http::header::HeaderValue) -> T_ { T_::with_metadata(_0, _1, _2) }
    fn with_tls_files(_0: &T_, _1: net::client::TlsFiles) -> T_ { T_::with_tls_files(_0, _1) }
};

const _: () = { use net::client::Client as T_;
    async fn fetch(_0: &T_, _1: http::request::Request<Bytes>, _2: &net::client::Route, _3: net::client::Bounds) -> Result<http::response::Response<Bytes>, net::client::ClientError> { T_::fetch(_0, _1, _2, _3).await }
    async fn send(_0: &T_, _1: http::request::Request<net::BoxedBody>, _2: &net::client::Route, _3: Duration) -> Result<http::response::Response<net::client::ResponseBody>, net::client::ClientError> { T_::send(_0, _1, _2, _3).await }
    async fn upgrade(_0: &T_, _1: http::request::Request<net::BoxedBody>, _2: &net::client::Route, _3: Duration) -> Result<net::client::Upgrade, net::client::ClientError> { T_::upgrade(_0, _1, _2, _3).await }
    fn new() -> T_ { T_::new() }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use net::client::ClientError as T_;
    fn members_(value: &T_) { members!(value, [T_ { method: http::Method, url: http::Uri, failure: net::client::Failure }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::client::Failure as T_;
    fn members_(value: &T_) { members!(value, [T_::Url { 0: String }, T_::NoSuchHost { 0: String }, T_::Dial { address: std::net::SocketAddr, reason: String }, T_::Tls { 0: String }, T_::Deadline {}, T_::Closed {}, T_::Broken { 0: String }, T_::TooLarge { 0: usize }, T_::Redirects { 0: usize }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::client::ResponseBody as T_;
    async fn collect(_0: T_, _1: usize) -> Result<Bytes, net::client::Failure> { T_::collect(_0, _1).await }
    fn traits_() where T_: Debug + http_body::Body {}
};

const _: () = { use net::client::Route as T_;
    fn members_(value: &T_) { members!(value, [T_ { address: Option<std::net::SocketAddr>, tls: Arc<net::client::TlsOptions> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use net::client::TlsFiles as T_;
    fn new(_0: net::client::TlsPaths) -> T_ { T_::new(_0) }
    fn options(_0: &T_) -> Arc<net::client::TlsOptions> { T_::options(_0) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use net::client::TlsOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { authorities: Option<Vec<u8>>, certificate: Vec<u8>, key: Vec<u8>, server_name: Option<String>, unverified: bool, http2: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use net::client::TlsPaths as T_;
    fn members_(value: &T_) { members!(value, [T_ { authorities: Option<PathBuf>, certificate: Option<PathBuf>, key: Option<PathBuf> }]) }
    fn read(_0: &T_) -> std::io::Result<net::client::TlsOptions> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::client::Upgrade as T_;
    fn members_(value: &T_) { members!(value, [T_::Switched { 0: http::response::Response<()>, 1: net::raw::RawStream }, T_::Answered { 0: http::response::Response<net::client::ResponseBody> }]) }
};

const _: () = { use net::grpc as T_;
    async fn request<B, Q>(_0: B, _1: usize) -> Result<Q, net::grpc::Status> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError>, Q: prost::Message + Default { T_::request::<B, Q>(_0, _1).await }
    async fn unary<B, Q, A, H, F>(_0: B, _1: Option<Duration>, _2: usize, _3: H) -> Result<A, net::grpc::Status> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError>, Q: prost::Message + Default, H: FnOnce(Q, usize) -> F, F: Future<Output = Result<A, net::grpc::Status>> { T_::unary::<B, Q, A, H, F>(_0, _1, _2, _3).await }
    const _: () = { use net::grpc::{Code, Head, Messages, PREFIX_BYTES, Replies, Status, call_unix, decode, decompressed, encode, encode_with, field, frame, is_grpc, method_not_allowed, parse_timeout, read_response, refuse, request, stream, too_busy, unary, unknown_outcome, write_response}; };
    fn PREFIX_BYTES() { let _: usize = T_::PREFIX_BYTES; }
    fn call_unix(_0: &Path, _1: &str, _2: &[u8], _3: Duration) -> Result<Vec<u8>, String> { T_::call_unix(_0, _1, _2, _3) }
    fn decode<Q: prost::Message + Default>(_0: Bytes) -> Result<Q, net::grpc::Status> { T_::decode::<Q>(_0) }
    fn decompressed(_0: &http::header::HeaderMap, _1: net::RequestBody, _2: usize) -> net::RequestBody { T_::decompressed(_0, _1, _2) }
    fn encode(_0: &impl prost::Message) -> Bytes { T_::encode(_0) }
    fn encode_with(_0: &impl prost::Message, _1: &[u8]) -> Bytes { T_::encode_with(_0, _1) }
    fn field<'a>(_0: &'a http::header::HeaderMap, _1: &str) -> Option<&'a http::header::HeaderValue> { T_::field(_0, _1) }
    fn frame(_0: &[u8]) -> Bytes { T_::frame(_0) }
    fn is_grpc(_0: &http::header::HeaderMap) -> bool { T_::is_grpc(_0) }
    fn method_not_allowed(_0: &'static str) -> http::response::Response<net::BoxedBody> { T_::method_not_allowed(_0) }
    fn parse_timeout(_0: &[u8]) -> Option<Duration> { T_::parse_timeout(_0) }
    fn read_response<A: prost::Message>(_0: Result<A, net::grpc::Status>) -> http::response::Response<net::BoxedBody> { T_::read_response::<A>(_0) }
    fn refuse(_0: &net::grpc::Status) -> http::response::Response<net::BoxedBody> { T_::refuse(_0) }
    fn stream<S>(_0: S) -> http::response::Response<net::BoxedBody> where S: futures_util::Stream<Item = Result<Bytes, net::grpc::Status>> + 'static { T_::stream::<S>(_0) }
    fn too_busy() -> net::grpc::Status { T_::too_busy() }
    fn unknown_outcome() -> net::grpc::Status { T_::unknown_outcome() }
    fn write_response<A: prost::Message>(_0: Result<A, net::grpc::Status>) -> http::response::Response<net::BoxedBody> { T_::write_response::<A>(_0) }
};

const _: () = { use net::grpc::Code as T_;
    fn ALL() -> [T_; 17] { T_::ALL }
    fn members_(value: &T_) { members!(value, [T_::Ok {}, T_::Canceled {}, T_::Unknown {}, T_::InvalidArgument {}, T_::DeadlineExceeded {}, T_::NotFound {}, T_::AlreadyExists {}, T_::PermissionDenied {}, T_::ResourceExhausted {}, T_::FailedPrecondition {}, T_::Aborted {}, T_::OutOfRange {}, T_::Unimplemented {}, T_::Internal {}, T_::Unavailable {}, T_::DataLoss {}, T_::Unauthenticated {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use net::grpc::Head as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { service: &'a str, method: &'a str, timeout: Option<Duration> }]) }
    fn of<'a, B>(_0: &'a http::request::Request<B>) -> Result<T_<'a>, Box<http::response::Response<net::BoxedBody>>> { <T_<'a>>::of::<B>(_0) }
};

const _: () = { use net::grpc::Messages as T_;
    async fn next<B>(_0: &mut T_<B>) -> Result<Option<Bytes>, net::grpc::Status> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError> { <T_<B>>::next(_0).await }
    fn is_done<B>(_0: &T_<B>) -> bool where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError> { <T_<B>>::is_done(_0) }
    fn new<B>(_0: B, _1: usize) -> T_<B> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError> { <T_<B>>::new(_0, _1) }
    fn paced<B>(_0: B, _1: usize) -> T_<B> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError> { <T_<B>>::paced(_0, _1) }
    fn poll_next<B>(_0: &mut T_<B>, _1: &mut std::task::Context<'_>) -> std::task::Poll<Result<Option<Bytes>, net::grpc::Status>> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<net::BoxError> { <T_<B>>::poll_next(_0, _1) }
};

const _: () = { use net::grpc::Replies as T_;
    async fn next(_0: &mut T_) -> Result<Option<Bytes>, net::grpc::Status> { T_::next(_0).await }
    fn new(_0: http::response::Response<net::BoxedBody>) -> T_ { T_::new(_0) }
};

const _: () = { use net::grpc::Status as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: net::grpc::Code, message: String }]) }
    fn new(_0: net::grpc::Code, _1: impl Into<String>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::held as T_;
    const _: () = { use net::held::{Held, Pressure, default_budget, pressure, set_budget}; };
    fn default_budget() -> usize { T_::default_budget() }
    fn pressure() -> net::held::Pressure { T_::pressure() }
    fn set_budget(_0: usize) { T_::set_budget(_0) }
};

const _: () = { use net::held::Held as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn connection() -> T_ { T_::connection() }
    fn received() -> T_ { T_::received() }
    fn set(_0: &mut T_, _1: usize) { T_::set(_0, _1) }
    fn total(_0: &T_) -> usize { T_::total(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::held::Pressure as T_;
    fn members_(value: &T_) { members!(value, [T_::Low {}, T_::High {}, T_::Over {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use net::http as T_;
    const _: () = { use net::http::{ConnectionError, ConnectionInfo, Memory, Protocol, Server}; };
};

const _: () = { use net::http2 as T_;
    const _: () = { use net::http2::{Connection, ErrorCode, Event, Fault, PREFACE, ReceivedBody, StreamKey, client, connection, driver, error}; };
    fn PREFACE() { let _: &[u8] = T_::PREFACE; }
};

const _: () = { use net::http2::Connection as T_;
    fn account(_0: &mut T_) { T_::account(_0) }
    fn can_go_on(_0: &T_) -> bool { T_::can_go_on(_0) }
    fn check(_0: &mut T_) -> Result<Vec<net::http2::StreamKey>, net::http2::Fault> { T_::check(_0) }
    fn consume(_0: &mut T_, _1: net::http2::StreamKey, _2: u32) { T_::consume(_0, _1, _2) }
    fn has_room(_0: &mut T_, _1: net::http2::StreamKey) -> bool { T_::has_room(_0, _1) }
    fn is_finished(_0: &T_) -> bool { T_::is_finished(_0) }
    fn is_output_full(_0: &T_) -> bool { T_::is_output_full(_0) }
    fn keep(_0: &mut T_, _1: net::http2::StreamKey) { T_::keep(_0, _1) }
    fn keeps(_0: &T_, _1: usize) -> bool { T_::keeps(_0, _1) }
    fn leave(_0: &mut T_) { T_::leave(_0) }
    fn needs_checks(_0: &T_) -> bool { T_::needs_checks(_0) }
    fn new(_0: net::Bounds) -> T_ { T_::new(_0) }
    fn next_with_room(_0: &mut T_) -> Option<net::http2::StreamKey> { T_::next_with_room(_0) }
    fn output() { let _ = T_::output; }
    fn ping(_0: &mut T_) { T_::ping(_0) }
    fn receive(_0: &mut T_, _1: &mut &[u8]) -> Result<Option<net::http2::Event>, net::http2::Fault> { T_::receive(_0, _1) }
    fn reset(_0: &mut T_, _1: net::http2::StreamKey, _2: net::http2::ErrorCode) { T_::reset(_0, _1, _2) }
    fn respond(_0: &mut T_, _1: net::http2::StreamKey, _2: &http::response::Parts, _3: net::http2::connection::Extra<'_>, _4: bool) { T_::respond(_0, _1, _2, _3, _4) }
    fn send_data(_0: &mut T_, _1: net::http2::StreamKey, _2: Bytes, _3: bool) { T_::send_data(_0, _1, _2, _3) }
    fn send_pending(_0: &mut T_) { T_::send_pending(_0) }
    fn send_trailers(_0: &mut T_, _1: net::http2::StreamKey, _2: http::header::HeaderMap) { T_::send_trailers(_0, _1, _2) }
    fn send_whole(_0: &mut T_, _1: net::http2::StreamKey, _2: Bytes, _3: Option<&http::header::HeaderMap>) { T_::send_whole(_0, _1, _2, _3) }
    fn set_time(_0: &mut T_, _1: u64) { T_::set_time(_0, _1) }
    fn streams(_0: &T_) -> usize { T_::streams(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn want_room(_0: &mut T_, _1: net::http2::StreamKey) { T_::want_room(_0, _1) }
};

const _: () = { use net::http2::ErrorCode as T_;
    fn CANCEL() -> T_ { T_::CANCEL }
    fn COMPRESSION_ERROR() -> T_ { T_::COMPRESSION_ERROR }
    fn CONNECT_ERROR() -> T_ { T_::CONNECT_ERROR }
    fn ENHANCE_YOUR_CALM() -> T_ { T_::ENHANCE_YOUR_CALM }
    fn FLOW_CONTROL_ERROR() -> T_ { T_::FLOW_CONTROL_ERROR }
    fn FRAME_SIZE_ERROR() -> T_ { T_::FRAME_SIZE_ERROR }
    fn HTTP_1_1_REQUIRED() -> T_ { T_::HTTP_1_1_REQUIRED }
    fn INADEQUATE_SECURITY() -> T_ { T_::INADEQUATE_SECURITY }
    fn INTERNAL_ERROR() -> T_ { T_::INTERNAL_ERROR }
    fn NO_ERROR() -> T_ { T_::NO_ERROR }
    fn PROTOCOL_ERROR() -> T_ { T_::PROTOCOL_ERROR }
    fn REFUSED_STREAM() -> T_ { T_::REFUSED_STREAM }
    fn SETTINGS_TIMEOUT() -> T_ { T_::SETTINGS_TIMEOUT }
    fn STREAM_CLOSED() -> T_ { T_::STREAM_CLOSED }
    fn members_(value: &T_) { members!(value, [T_ { 0: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use net::http2::Event as T_;
    fn members_(value: &T_) { members!(value, [T_::Request { stream: net::http2::StreamKey, request: http::request::Request<()>, end: bool }, T_::Data { stream: net::http2::StreamKey, data: Bytes, end: bool }, T_::Trailers { stream: net::http2::StreamKey, trailers: http::header::HeaderMap }, T_::Reset { stream: net::http2::StreamKey, code: net::http2::ErrorCode }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::http2::Fault as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: net::http2::ErrorCode, reason: &'static str }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, net::http2::driver::DriveError: From<T_> {}
};

const _: () = { use net::http2::ReceivedBody as T_;
    fn traits_() where T_: Debug + http_body::Body {}
};

const _: () = { use net::http2::StreamKey as T_;
    fn members_(value: &T_) { members!(value, [T_ { slot: u32, id: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use net::http2::client as T_;
    const _: () = { use net::http2::client::{Call, Response}; };
};

const _: () = { use net::http2::client::Call as T_;
    fn begin(_0: &mut T_, _1: &str, _2: &[u8], _3: &mut bytes::BytesMut) { T_::begin(_0, _1, _2, _3) }
    fn new(_0: usize) -> T_ { T_::new(_0) }
    fn receive(_0: &mut T_, _1: &[u8], _2: &mut bytes::BytesMut) -> Result<(), String> { T_::receive(_0, _1, _2) }
    fn take_response(_0: &mut T_) -> Option<net::http2::client::Response> { T_::take_response(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::http2::client::Response as T_;
    fn message(_0: T_) -> Result<Vec<u8>, String> { T_::message(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use net::http2::connection as T_;
    const _: () = { use net::http2::connection::{Connection, Event, Extra}; };
};

const _: () = { use net::http2::connection::Extra as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { content_length: Option<u64>, date: Option<&'a http::header::HeaderValue> }]) }
};

const _: () = { use net::http2::driver as T_;
    const _: () = { use net::http2::driver::{DriveError, World, serve}; };
    fn serve<S, H, F>(_0: S, _1: &[u8], _2: net::http2::driver::World, _3: net::Bounds, _4: H) -> impl Future<Output = Result<(), net::http2::driver::DriveError>> + use<S, H, F> where S: futures_util::AsyncRead + futures_util::AsyncWrite + std::marker::Unpin, H: Fn(http::request::Request<net::RequestBody>) -> F, F: Future<Output = http::response::Response<net::BoxedBody>> { T_::serve::<S, H, F>(_0, _1, _2, _3, _4) }
};

const _: () = { use net::http2::driver::DriveError as T_;
    fn members_(value: &T_) { members!(value, [T_::Io { 0: std::io::Error }, T_::Fault { 0: net::http2::Fault }, T_::Silent {}, T_::Stalled {}]) }
    fn traits_() where T_: Debug + From<net::http2::Fault> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Display, net::http::ConnectionError: From<T_> {}
};

const _: () = { use net::http2::driver::World as T_;
    fn members_(value: &T_) { members!(value, [T_ { sleep: fn(Duration) -> futures_util::future::LocalBoxFuture<'static, ()>, wall_clock: fn() -> std::time::SystemTime, monotonic_ms: fn() -> u64, shutdown: futures_util::future::LocalBoxFuture<'static, ()>, buffer: Rc<std::cell::RefCell<Box<[u8]>>> }]) }
};

const _: () = { use net::http2::error as T_;
    const _: () = { use net::http2::error::{ErrorCode, Fault}; };
};

const _: () = { use net::http::ConnectionError as T_;
    fn members_(value: &T_) { members!(value, [T_::Silent {}, T_::SlowHead {}, T_::Io { 0: std::io::Error }, T_::Http1 { 0: hyper::Error }, T_::Http2 { 0: net::http2::driver::DriveError }]) }
    fn traits_() where T_: Debug + From<hyper::Error> + From<net::http2::driver::DriveError> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::http::Memory as T_;
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use net::http::Protocol as T_;
    fn members_(value: &T_) { members!(value, [T_::Http1 {}, T_::Http2 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::limits as T_;
    const _: () = { use net::limits::{ACCEPT_RETRY, BODY_BYTES, BODY_PACE, BODY_PACE_BYTES, CHECK_INTERVAL, CLIENT_CONFIGURATIONS, CLIENT_CONNECTION_BYTES, CLIENT_PING_INTERVAL, CLIENT_PING_TIMEOUT, CLIENT_STREAM_BYTES, CONNECTIONS, CONNECTION_BYTES, CONNECTION_OUTPUT_BYTES, CONNECTION_WINDOW_BYTES, CONTINUATION_FRAMES, CONTROL_FRAMES, DIAL_TIMEOUT, FETCHED_BYTES, FETCH_TIMEOUT, FILE_CHECK_INTERVAL_MS, FILE_TIME_GRAIN, FIRST_BYTES_TIMEOUT, FIRST_HEAD_TIMEOUT, FRAME_CHECKS, HEADER_CHECKS, HEADER_LIST_BYTES, HELD_BYTES, HELD_BYTES_ALWAYS, HELD_BYTES_MIN, HELD_PIECE_BYTES, HTTP1_HEADER_BYTES, IDLE_PING_MS, IDLE_TIMEOUT, KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT, LINGER, LINGER_BYTES, PASSED_BYTES, PEER_CONNECT_TIMEOUT, PENDING_BYTES, PENDING_BYTES_FREE, PENDING_BYTES_MOVING, PING_STRIKES, POOLED_CONNECTIONS, POOLED_PER_SERVER, POOLED_READY_TIMEOUT, POOL_SWEEP_INTERVAL, PRODUCED_BYTES, PROGRESS_BYTES, PROGRESS_SHARE, READ_BYTES, RECEIVED_BYTES_PER_CORE, REFUSALS_PER_CORE, REFUSAL_LOG_MS, REFUSAL_TIMEOUT, RENEWAL_CHECKS, RESETS, SENT_MESSAGE_BYTES, SHUTDOWN_GRACE, SMALL_DATA_BYTES, STALLED_CHECKS, STREAMS_ALWAYS, STREAMS_PER_CONNECTION, STREAM_BYTES, STREAM_SEND_BUFFER_BYTES, STREAM_WINDOW_BYTES, TIMER_TICK, TINY_DATA_BYTES, TLS_HANDSHAKE_TIMEOUT, WRITE_RETRY, WRITE_RETRY_MAX}; };
    fn ACCEPT_RETRY() { let _: Duration = T_::ACCEPT_RETRY; }
    fn BODY_BYTES() { let _: usize = T_::BODY_BYTES; }
    fn BODY_PACE() { let _: Duration = T_::BODY_PACE; }
    fn BODY_PACE_BYTES() { let _: usize = T_::BODY_PACE_BYTES; }
    fn CHECK_INTERVAL() { let _: Duration = T_::CHECK_INTERVAL; }
    fn CLIENT_CONFIGURATIONS() { let _: usize = T_::CLIENT_CONFIGURATIONS; }
    fn CLIENT_CONNECTION_BYTES() { let _: u32 = T_::CLIENT_CONNECTION_BYTES; }
    fn CLIENT_PING_INTERVAL() { let _: Duration = T_::CLIENT_PING_INTERVAL; }
    fn CLIENT_PING_TIMEOUT() { let _: Duration = T_::CLIENT_PING_TIMEOUT; }
    fn CLIENT_STREAM_BYTES() { let _: u32 = T_::CLIENT_STREAM_BYTES; }
    fn CONNECTIONS() { let _: usize = T_::CONNECTIONS; }
    fn CONNECTION_BYTES() { let _: usize = T_::CONNECTION_BYTES; }
    fn CONNECTION_OUTPUT_BYTES() { let _: usize = T_::CONNECTION_OUTPUT_BYTES; }
    fn CONNECTION_WINDOW_BYTES() { let _: u32 = T_::CONNECTION_WINDOW_BYTES; }
    fn CONTINUATION_FRAMES() { let _: u32 = T_::CONTINUATION_FRAMES; }
    fn CONTROL_FRAMES() { let _: u32 = T_::CONTROL_FRAMES; }
    fn DIAL_TIMEOUT() { let _: Duration = T_::DIAL_TIMEOUT; }
    fn FETCHED_BYTES() { let _: usize = T_::FETCHED_BYTES; }
    fn FETCH_TIMEOUT() { let _: Duration = T_::FETCH_TIMEOUT; }
    fn FILE_CHECK_INTERVAL_MS() { let _: u64 = T_::FILE_CHECK_INTERVAL_MS; }
    fn FILE_TIME_GRAIN() { let _: Duration = T_::FILE_TIME_GRAIN; }
    fn FIRST_BYTES_TIMEOUT() { let _: Duration = T_::FIRST_BYTES_TIMEOUT; }
    fn FIRST_HEAD_TIMEOUT() { let _: Duration = T_::FIRST_HEAD_TIMEOUT; }
    fn FRAME_CHECKS() { let _: u32 = T_::FRAME_CHECKS; }
    fn HEADER_CHECKS() { let _: u32 = T_::HEADER_CHECKS; }
    fn HEADER_LIST_BYTES() { let _: u32 = T_::HEADER_LIST_BYTES; }
    fn HELD_BYTES() { let _: usize = T_::HELD_BYTES; }
    fn HELD_BYTES_ALWAYS() { let _: usize = T_::HELD_BYTES_ALWAYS; }
    fn HELD_BYTES_MIN() { let _: usize = T_::HELD_BYTES_MIN; }
    fn HELD_PIECE_BYTES() { let _: usize = T_::HELD_PIECE_BYTES; }
    fn HTTP1_HEADER_BYTES() { let _: usize = T_::HTTP1_HEADER_BYTES; }
    fn IDLE_PING_MS() { let _: u64 = T_::IDLE_PING_MS; }
    fn IDLE_TIMEOUT() { let _: Duration = T_::IDLE_TIMEOUT; }
    fn KEEP_ALIVE_INTERVAL() { let _: Duration = T_::KEEP_ALIVE_INTERVAL; }
    fn KEEP_ALIVE_TIMEOUT() { let _: Duration = T_::KEEP_ALIVE_TIMEOUT; }
    fn LINGER() { let _: Duration = T_::LINGER; }
    fn LINGER_BYTES() { let _: usize = T_::LINGER_BYTES; }
    fn PASSED_BYTES() { let _: usize = T_::PASSED_BYTES; }
    fn PEER_CONNECT_TIMEOUT() { let _: Duration = T_::PEER_CONNECT_TIMEOUT; }
    fn PENDING_BYTES() { let _: usize = T_::PENDING_BYTES; }
    fn PENDING_BYTES_FREE() { let _: usize = T_::PENDING_BYTES_FREE; }
    fn PENDING_BYTES_MOVING() { let _: usize = T_::PENDING_BYTES_MOVING; }
    fn PING_STRIKES() { let _: u32 = T_::PING_STRIKES; }
    fn POOLED_CONNECTIONS() { let _: usize = T_::POOLED_CONNECTIONS; }
    fn POOLED_PER_SERVER() { let _: usize = T_::POOLED_PER_SERVER; }
    fn POOLED_READY_TIMEOUT() { let _: Duration = T_::POOLED_READY_TIMEOUT; }
    fn POOL_SWEEP_INTERVAL() { let _: Duration = T_::POOL_SWEEP_INTERVAL; }
    fn PRODUCED_BYTES() { let _: usize = T_::PRODUCED_BYTES; }
    fn PROGRESS_BYTES() { let _: usize = T_::PROGRESS_BYTES; }
    fn PROGRESS_SHARE() { let _: usize = T_::PROGRESS_SHARE; }
    fn READ_BYTES() { let _: usize = T_::READ_BYTES; }
    fn RECEIVED_BYTES_PER_CORE() { let _: usize = T_::RECEIVED_BYTES_PER_CORE; }
    fn REFUSALS_PER_CORE() { let _: usize = T_::REFUSALS_PER_CORE; }
    fn REFUSAL_LOG_MS() { let _: u64 = T_::REFUSAL_LOG_MS; }
    fn REFUSAL_TIMEOUT() { let _: Duration = T_::REFUSAL_TIMEOUT; }
    fn RENEWAL_CHECKS() { let _: u32 = T_::RENEWAL_CHECKS; }
    fn RESETS() { let _: u32 = T_::RESETS; }
    fn SENT_MESSAGE_BYTES() { let _: usize = T_::SENT_MESSAGE_BYTES; }
    fn SHUTDOWN_GRACE() { let _: Duration = T_::SHUTDOWN_GRACE; }
    fn SMALL_DATA_BYTES() { let _: usize = T_::SMALL_DATA_BYTES; }
    fn STALLED_CHECKS() { let _: u32 = T_::STALLED_CHECKS; }
    fn STREAMS_ALWAYS() { let _: usize = T_::STREAMS_ALWAYS; }
    fn STREAMS_PER_CONNECTION() { let _: u32 = T_::STREAMS_PER_CONNECTION; }
    fn STREAM_BYTES() { let _: usize = T_::STREAM_BYTES; }
    fn STREAM_SEND_BUFFER_BYTES() { let _: usize = T_::STREAM_SEND_BUFFER_BYTES; }
    fn STREAM_WINDOW_BYTES() { let _: u32 = T_::STREAM_WINDOW_BYTES; }
    fn TIMER_TICK() { let _: Duration = T_::TIMER_TICK; }
    fn TINY_DATA_BYTES() { let _: usize = T_::TINY_DATA_BYTES; }
    fn TLS_HANDSHAKE_TIMEOUT() { let _: Duration = T_::TLS_HANDSHAKE_TIMEOUT; }
    fn WRITE_RETRY() { let _: Duration = T_::WRITE_RETRY; }
    fn WRITE_RETRY_MAX() { let _: Duration = T_::WRITE_RETRY_MAX; }
};

const _: () = { use net::listen_url as T_;
    const _: () = { use net::listen_url::{ListenAddress, ListenUrl, parse_mode, parse_url}; };
    fn parse_mode(_0: &str) -> Result<u32, String> { T_::parse_mode(_0) }
    fn parse_url(_0: &str) -> Result<net::listen_url::ListenUrl, String> { T_::parse_url(_0) }
};

const _: () = { use net::listen_url::ListenAddress as T_;
    fn members_(value: &T_) { members!(value, [T_::Tcp { 0: std::net::SocketAddr }, T_::Unix { 0: PathBuf }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use net::listen_url::ListenUrl as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: bool, address: net::listen_url::ListenAddress }]) }
    fn tcp(_0: &T_) -> Option<std::net::SocketAddr> { T_::tcp(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use net::listener as T_;
    async fn serve<H, F>(_0: net::Server, _1: engine::runtime::net::Listener, _2: Arc<net::listener::ConnectionLimiter>, _3: Option<net::tls::Acceptor>, _4: H) where H: Fn(http::request::Request<net::RequestBody>, Rc<net::ConnectionInfo>) -> F + Clone + 'static, F: Future<Output = http::response::Response<net::BoxedBody>> + 'static { T_::serve::<H, F>(_0, _1, _2, _3, _4).await }
    const _: () = { use net::listener::{ConnectionLimiter, PortError, serve}; };
};

const _: () = { use net::listener::ConnectionLimiter as T_;
    fn new(_0: usize) -> Arc<T_> { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::listener::PortError as T_;
    fn new(_0: net::listen_url::ListenAddress, _1: std::io::Error) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::local_user as T_;
    const _: () = { use net::local_user::{is_own_or_root}; };
    fn is_own_or_root(_0: std::net::SocketAddr, _1: std::net::SocketAddr) -> std::io::Result<bool> { T_::is_own_or_root(_0, _1) }
};

const _: () = { use net::log as T_;
    const _: () = { use net::log::{LogFormat, LogLevel, capture_panics, flush, init, set_level, write}; };
    fn capture_panics() { T_::capture_panics() }
    fn flush() { T_::flush() }
    fn init(_0: net::log::LogFormat, _1: &[String]) -> std::io::Result<()> { T_::init(_0, _1) }
    fn set_level(_0: net::log::LogLevel) { T_::set_level(_0) }
    fn write(_0: net::log::LogLevel, _1: std::fmt::Arguments<'_>) { T_::write(_0, _1) }
};

const _: () = { use net::log::LogFormat as T_;
    fn members_(value: &T_) { members!(value, [T_::Text {}, T_::Json {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use net::log::LogLevel as T_;
    fn members_(value: &T_) { members!(value, [T_::Error {}, T_::Warn {}, T_::Info {}, T_::Debug {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + clap::ValueEnum {}
};

const _: () = { use net::metrics as T_;
    async fn summary(_0: Option<&engine::Store>, _1: net::metrics::Prefixes) -> String { T_::summary(_0, _1).await }
    const _: () = { use net::metrics::{Buckets, CONTENT_TYPE, Counter, Encoder, Gauge, Histogram, MetricType, Prefixes, REGISTRY, Registry, endpoint, process, summary}; };
    fn CONTENT_TYPE() { let _: &str = T_::CONTENT_TYPE; }
    fn REGISTRY() { let _: &net::metrics::Registry = &T_::REGISTRY; }
};

const _: () = { use net::metrics::Buckets as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { bounds: &'a [f64], counts: &'a [u64], count: u64, sum: f64 }]) }
};

const _: () = { use net::metrics::Counter as T_;
    const fn new<const N: usize>(_0: &'static net::metrics::Registry, _1: &'static str, _2: &'static str, _3: &'static [&'static str; N]) -> T_<N> { <T_<N>>::new(_0, _1, _2, _3) }
    fn add<const N: usize>(_0: &'static T_<N>, _1: [&str; N], _2: u64) { <T_<N>>::add(_0, _1, _2) }
};

const _: () = { use net::metrics::Encoder as T_;
    fn counter(_0: &mut T_, _1: &str, _2: &str, _3: impl std::fmt::Display) { T_::counter(_0, _1, _2, _3) }
    fn family<'this>(_0: &'this mut T_, _1: &str, _2: net::metrics::MetricType, _3: &str) -> &'this mut T_ { T_::family(_0, _1, _2, _3) }
    fn finish(_0: T_) -> String { T_::finish(_0) }
    fn gauge(_0: &mut T_, _1: &str, _2: &str, _3: impl std::fmt::Display) { T_::gauge(_0, _1, _2, _3) }
    fn histogram(_0: &mut T_, _1: &[(&str, &str)], _2: net::metrics::Buckets<'_>) { T_::histogram(_0, _1, _2) }
    fn sample(_0: &mut T_, _1: &[(&str, &str)], _2: impl std::fmt::Display) { T_::sample(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use net::metrics::Gauge as T_;
    const fn new<const N: usize>(_0: &'static net::metrics::Registry, _1: &'static str, _2: &'static str, _3: &'static [&'static str; N]) -> T_<N> { <T_<N>>::new(_0, _1, _2, _3) }
    fn add<const N: usize>(_0: &'static T_<N>, _1: [&str; N], _2: i64) { <T_<N>>::add(_0, _1, _2) }
    fn set<const N: usize>(_0: &'static T_<N>, _1: [&str; N], _2: i64) { <T_<N>>::set(_0, _1, _2) }
};

const _: () = { use net::metrics::Histogram as T_;
    const fn new<const N: usize>(_0: &'static net::metrics::Registry, _1: &'static str, _2: &'static str, _3: &'static [&'static str; N], _4: &'static [f64]) -> T_<N> { <T_<N>>::new(_0, _1, _2, _3, _4) }
    fn encode_as<const N: usize>(_0: &T_<N>, _1: &str, _2: &str, _3: &str, _4: &mut net::metrics::Encoder) { <T_<N>>::encode_as(_0, _1, _2, _3, _4) }
    fn observe<const N: usize>(_0: &'static T_<N>, _1: [&str; N], _2: f64) { <T_<N>>::observe(_0, _1, _2) }
};

const _: () = { use net::metrics::MetricType as T_;
    fn members_(value: &T_) { members!(value, [T_::Counter {}, T_::Gauge {}, T_::Histogram {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::metrics::Prefixes as T_;
    fn members_(value: &T_) { members!(value, [T_::All {}, T_::OfKubernetes {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::metrics::Registry as T_;
    const fn new() -> T_ { T_::new() }
    fn encode(_0: &T_, _1: &mut net::metrics::Encoder) { T_::encode(_0, _1) }
    fn encode_prefix(_0: &T_, _1: &str, _2: &mut net::metrics::Encoder) { T_::encode_prefix(_0, _1, _2) }
    fn remove<const N: usize>(_0: &T_, _1: [&str; N], _2: impl Fn([&str; N]) -> bool) { T_::remove::<N>(_0, _1, _2) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use net::metrics::endpoint as T_;
    const _: () = { use net::metrics::endpoint::{View, metrics, status_page, summary}; };
    fn metrics(_0: &http::header::HeaderMap, _1: String) -> http::response::Response<net::BoxedBody> { T_::metrics(_0, _1) }
    fn status_page() -> http::response::Response<net::BoxedBody> { T_::status_page() }
    fn summary(_0: String) -> http::response::Response<net::BoxedBody> { T_::summary(_0) }
};

const _: () = { use net::metrics::endpoint::View as T_;
    fn members_(value: &T_) { members!(value, [T_::Metrics {}, T_::StatusPage {}, T_::Summary {}]) }
    fn of(_0: &http::Uri) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::metrics::process as T_;
    const _: () = { use net::metrics::process::{available_bytes, encode}; };
    fn available_bytes(_0: &Path) -> Option<u64> { T_::available_bytes(_0) }
    fn encode(_0: &mut net::metrics::Encoder) { T_::encode(_0) }
};

const _: () = { use net::open_files as T_;
    const _: () = { use net::open_files::{raise_limit}; };
    fn raise_limit() { T_::raise_limit() }
};

const _: () = { use net::peers as T_;
    const _: () = { use net::peers::{PeerNetworkError, PeerTlsOptions, flags, network, network_without_address_check}; };
    fn network(_0: &[net::listen_url::ListenUrl], _1: &net::peers::PeerTlsOptions) -> Result<Arc<dyn engine::runtime::peers::PeerNetwork>, net::peers::PeerNetworkError> { T_::network(_0, _1) }
    fn network_without_address_check(_0: &[net::listen_url::ListenUrl], _1: &net::peers::PeerTlsOptions) -> Result<Arc<dyn engine::runtime::peers::PeerNetwork>, net::peers::PeerNetworkError> { T_::network_without_address_check(_0, _1) }
};

const _: () = { use net::peers::PeerNetworkError as T_;
    fn members_(value: &T_) { members!(value, [T_::NotTcp { 0: net::listen_url::ListenUrl }, T_::NoCertificate { 0: net::listen_url::ListenUrl }, T_::NoAuthority {}, T_::Tls { 0: net::tls::TlsError }, T_::Make { 0: rcgen::Error }]) }
    fn traits_() where T_: Debug + From<net::tls::TlsError> + From<rcgen::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::peers::PeerTlsOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Option<PathBuf>, key: Option<PathBuf>, client_certificate: Option<PathBuf>, client_key: Option<PathBuf>, trusted_ca: Option<PathBuf>, revoked: Option<PathBuf>, client_cert_auth: bool, auto_tls: bool, allowed: net::tls::AllowedNames, policy: net::tls::TlsPolicy }]) }
    fn of_flags(_0: &net::peers::flags::PeerTlsFlags, _1: net::tls::TlsPolicy) -> T_ { T_::of_flags(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use net::peers::flags as T_;
    const _: () = { use net::peers::flags::{PeerTlsFlags}; };
};

const _: () = { use net::peers::flags::PeerTlsFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer_cert_file: Option<PathBuf>, peer_key_file: Option<PathBuf>, peer_client_cert_file: Option<PathBuf>, peer_client_key_file: Option<PathBuf>, peer_trusted_ca_file: Option<PathBuf>, peer_client_cert_auth: bool, peer_auto_tls: bool, peer_crl_file: Option<PathBuf>, peer_cert_allowed_cn: Vec<String>, peer_cert_allowed_hostname: Vec<String>, peer_skip_client_san_verification: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use net::pki as T_;
    const _: () = { use net::pki::{Files, PROXY_CLIENT, Pki, PkiError, Request, Shared, bundle, kubeconfig, prepare, rotation, signing, write_self_signed}; };
    fn PROXY_CLIENT() { let _: &str = T_::PROXY_CLIENT; }
    fn prepare(_0: &net::pki::Request, _1: time::OffsetDateTime) -> Result<net::pki::Pki, net::pki::PkiError> { T_::prepare(_0, _1) }
    fn write_self_signed(_0: &Path, _1: &net::pki::Request, _2: time::OffsetDateTime) -> Result<(), net::pki::PkiError> { T_::write_self_signed(_0, _1, _2) }
};

const _: () = { use net::pki::Files as T_;
    fn members_(value: &T_) { members!(value, [T_ { authority: PathBuf, server_certificate: PathBuf, server_key: PathBuf, kubelet_client_certificate: PathBuf, kubelet_client_key: PathBuf, proxy_client_certificate: PathBuf, proxy_client_key: PathBuf }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use net::pki::Pki as T_;
    fn members_(value: &T_) { members!(value, [T_ { authority: Vec<u8>, authority_key: Vec<u8>, server_certificate: Vec<u8>, server_key: Vec<u8>, service_account_key: Vec<u8>, service_account_public_key: Vec<u8>, kubeconfig: PathBuf, files: net::pki::Files }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use net::pki::PkiError as T_;
    fn members_(value: &T_) { members!(value, [T_::File { path: PathBuf, error: std::io::Error }, T_::Make { 0: rcgen::Error }, T_::Damaged { path: PathBuf, reason: String }]) }
    fn traits_() where T_: Debug + From<rcgen::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::pki::Request as T_;
    fn members_(value: &T_) { members!(value, [T_ { data_dir: PathBuf, names: Vec<String>, service_address: std::net::IpAddr, server_url: Option<String>, server_authority: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use net::pki::Shared as T_;
    fn authority<'this>(_0: &'this T_) -> &'this str { T_::authority(_0) }
    fn authority_key<'this>(_0: &'this T_) -> &'this str { T_::authority_key(_0) }
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> Vec<u8> { T_::encode(_0) }
    fn make(_0: time::OffsetDateTime) -> Result<T_, net::pki::PkiError> { T_::make(_0) }
    fn next_step(_0: &T_) -> net::pki::rotation::Step { T_::next_step(_0) }
    fn read(_0: &Path) -> Result<Option<T_>, net::pki::PkiError> { T_::read(_0) }
    fn rotate(_0: &T_, _1: net::pki::rotation::Step, _2: time::OffsetDateTime) -> Result<T_, String> { T_::rotate(_0, _1, _2) }
    fn service_account_key<'this>(_0: &'this T_) -> &'this str { T_::service_account_key(_0) }
    fn supersedes(_0: &T_, _1: &T_) -> bool { T_::supersedes(_0, _1) }
    fn traits_() where T_: Clone + Eq + PartialEq + Send + Sync + serde::Serialize {}
    fn write(_0: &T_, _1: &Path) -> Result<(), net::pki::PkiError> { T_::write(_0, _1) }
};

const _: () = { use net::pki::bundle as T_;
    const _: () = { use net::pki::bundle::{Expiry, count, first, is_issued_by, overlap, own_root}; };
    fn count(_0: &[u8]) -> usize { T_::count(_0) }
    fn first(_0: &[u8]) -> Option<String> { T_::first(_0) }
    fn is_issued_by(_0: &[u8], _1: &[u8]) -> bool { T_::is_issued_by(_0, _1) }
    fn overlap(_0: &[u8], _1: &[u8]) -> bool { T_::overlap(_0, _1) }
    fn own_root(_0: &[u8]) -> Option<String> { T_::own_root(_0) }
};

const _: () = { use net::pki::bundle::Expiry as T_;
    fn describe(_0: &T_, _1: &Path, _2: time::OffsetDateTime) -> String { T_::describe(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { subject: String, not_after: time::OffsetDateTime, warn_from: time::OffsetDateTime; .. }]) }
    fn of(_0: &[u8]) -> Vec<T_> { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::pki::kubeconfig as T_;
    const _: () = { use net::pki::kubeconfig::{Credential, render_for}; };
    fn render_for(_0: &str, _1: &[u8], _2: &str, _3: net::pki::kubeconfig::Credential<'_>) -> String { T_::render_for(_0, _1, _2, _3) }
};

const _: () = { use net::pki::kubeconfig::Credential as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Certificate { 0: &'a [u8], 1: &'a [u8] }, T_::Token { 0: &'a str }]) }
};

const _: () = { use net::pki::rotation as T_;
    const _: () = { use net::pki::rotation::{Step}; };
};

const _: () = { use net::pki::rotation::Step as T_;
    fn members_(value: &T_) { members!(value, [T_::Start {}, T_::Switch {}, T_::Finish {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::pki::signing as T_;
    const _: () = { use net::pki::signing::{RequestError, RequestedIdentity, Signer, requested}; };
    fn requested(_0: &[u8]) -> Result<net::pki::signing::RequestedIdentity, net::pki::signing::RequestError> { T_::requested(_0) }
};

const _: () = { use net::pki::signing::RequestError as T_;
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::pki::signing::RequestedIdentity as T_;
    fn members_(value: &T_) { members!(value, [T_ { common_name: String, organizations: Vec<String>, has_dns_names: bool, has_addresses: bool, has_emails: bool, has_uris: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::pki::signing::Signer as T_;
    fn issue_client(_0: &T_, _1: &str, _2: &[&str], _3: time::Duration, _4: time::OffsetDateTime) -> Result<(String, String), rcgen::Error> { T_::issue_client(_0, _1, _2, _3, _4) }
    fn new(_0: &str, _1: &str) -> Result<T_, rcgen::Error> { T_::new(_0, _1) }
    fn sign(_0: &T_, _1: &[u8], _2: &[&str], _3: Duration, _4: time::OffsetDateTime) -> Result<String, net::pki::signing::RequestError> { T_::sign(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::raw as T_;
    async fn pass_on(_0: net::raw::RawStream, _1: net::raw::RawStream) { T_::pass_on(_0, _1).await }
    const _: () = { use net::raw::{Duplex, RawStream, Takeover, pass_on}; };
    fn RawStream(value: *mut T_::RawStream) -> *mut Box<dyn net::raw::Duplex> { value }
};

const _: () = { use net::raw::Takeover as T_;
    fn set<F>(_0: &T_, _1: impl FnOnce(net::raw::RawStream) -> F + 'static) where F: Future<Output = ()> + 'static { T_::set::<F>(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use net::ready as T_;
    const _: () = { use net::ready::{Ready, waker}; };
    fn waker(_0: &Arc<net::ready::Ready>, _1: u32) -> std::task::Waker { T_::waker(_0, _1) }
};

const _: () = { use net::ready::Ready as T_;
    fn start(_0: &T_, _1: &std::task::Waker) { T_::start(_0, _1) }
    fn stop(_0: &T_) -> bool { T_::stop(_0) }
    fn take(_0: &T_, _1: &mut Vec<u32>) { T_::take(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn wake_task(_0: &T_) { T_::wake_task(_0) }
};

const _: () = { use net::tls as T_;
    const _: () = { use net::tls::{Acceptor, AllowedNames, AnyCertificate, CipherName, ClientVerifier, Curve, DeferredConfig, Files, Make, Material, Named, NamedFiles, Reloading, Rules, TlsError, TlsPolicy, Version, authorities, certificates, client_config, common_name, has_rejected_certificate, server_config}; };
    fn Make<C>(value: *mut T_::Make<C>) -> *mut fn(&net::tls::Material, &net::tls::Rules) -> Result<Arc<C>, net::tls::TlsError> { value }
    fn authorities(_0: &net::tls::Material) -> Result<rustls::RootCertStore, net::tls::TlsError> { T_::authorities(_0) }
    fn certificates(_0: &'static str, _1: &[u8]) -> Result<Vec<rustls::pki_types::CertificateDer<'static>>, net::tls::TlsError> { T_::certificates(_0, _1) }
    fn client_config(_0: &net::tls::Material, _1: &net::tls::Rules) -> Result<Arc<rustls::ClientConfig>, net::tls::TlsError> { T_::client_config(_0, _1) }
    fn common_name(_0: &rustls::pki_types::CertificateDer<'_>) -> Option<String> { T_::common_name(_0) }
    fn has_rejected_certificate(_0: &net::ConnectionInfo) -> bool { T_::has_rejected_certificate(_0) }
    fn server_config(_0: &net::tls::Material, _1: &net::tls::Rules) -> Result<Arc<rustls::ServerConfig>, net::tls::TlsError> { T_::server_config(_0, _1) }
};

const _: () = { use net::tls::Acceptor as T_;
    async fn accept<S>(_0: &T_, _1: S, _2: &mut net::ConnectionInfo) -> std::io::Result<Box<futures_rustls::server::TlsStream<S>>> where S: futures_util::AsyncRead + futures_util::AsyncWrite + std::marker::Unpin { T_::accept::<S>(_0, _1, _2).await }
    fn deferring(_0: Arc<net::tls::Reloading<net::tls::DeferredConfig>>) -> T_ { T_::deferring(_0) }
    fn new(_0: Arc<net::tls::Reloading>) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use net::tls::AllowedNames as T_;
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn members_(value: &T_) { members!(value, [T_ { common_names: Vec<String>, host_names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::tls::AnyCertificate as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: Arc<rustls::crypto::CryptoProvider> }]) }
    fn traits_() where T_: Debug + Send + Sync + rustls::client::danger::ServerCertVerifier {}
};

const _: () = { use net::tls::CipherName as T_;
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::str::FromStr {}
};

const _: () = { use net::tls::ClientVerifier as T_;
    fn accepts(_0: &T_, _1: &[rustls::pki_types::CertificateDer<'_>], _2: rustls::pki_types::UnixTime) -> bool { T_::accepts(_0, _1, _2) }
    fn new(_0: &net::tls::Material, _1: &net::tls::Rules) -> Result<T_, net::tls::TlsError> { T_::new(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::tls::Curve as T_;
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::str::FromStr {}
};

const _: () = { use net::tls::DeferredConfig as T_;
    fn make(_0: &net::tls::Material, _1: &net::tls::Rules) -> Result<Arc<T_>, net::tls::TlsError> { T_::make(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::tls::Files as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: PathBuf, key: PathBuf, named: Vec<net::tls::NamedFiles>, client_authorities: Vec<PathBuf>, revoked: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::tls::Material as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Vec<u8>, key: Vec<u8>, named: Vec<net::tls::Named>, client_authorities: Vec<Vec<u8>>, revoked: Option<Vec<u8>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::tls::Named as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Vec<u8>, key: Vec<u8>, names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::tls::NamedFiles as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: PathBuf, key: PathBuf, names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::tls::Reloading as T_;
    fn current<C>(_0: &T_<C>) -> Arc<C> { <T_<C>>::current(_0) }
    fn made_by<C>(_0: net::tls::Make<C>, _1: &'static str, _2: net::tls::Files, _3: net::tls::Rules) -> Result<Arc<T_<C>>, net::tls::TlsError> { <T_<C>>::made_by(_0, _1, _2, _3) }
    fn new(_0: &'static str, _1: net::tls::Files, _2: net::tls::Rules) -> Result<Arc<T_>, net::tls::TlsError> { T_::new(_0, _1, _2) }
    fn with_curves(_0: &'static str, _1: net::tls::Files, _2: net::tls::Rules, _3: Vec<net::tls::Curve>) -> Result<Arc<T_<net::tls::DeferredConfig>>, net::tls::TlsError> { <T_<net::tls::DeferredConfig>>::with_curves(_0, _1, _2, _3) }
};

const _: () = { use net::tls::Rules as T_;
    fn members_(value: &T_) { members!(value, [T_ { policy: net::tls::TlsPolicy, client_required: bool, allowed: net::tls::AllowedNames, without_http2: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use net::tls::TlsError as T_;
    fn members_(value: &T_) { members!(value, [T_::File { path: PathBuf, error: std::io::Error }, T_::Certificates { what: &'static str, reason: String }, T_::Key { what: &'static str, reason: String }, T_::Revoked { 0: String }, T_::ClientAuthority { 0: rustls::server::VerifierBuilderError }, T_::Server { 0: rustls::Error }, T_::CiphersOfTls13 {}, T_::NoVersion {}]) }
    fn traits_() where T_: Debug + From<rustls::Error> + From<rustls::server::VerifierBuilderError> + Send + Sync + std::error::Error + std::fmt::Display, net::peers::PeerNetworkError: From<T_> {}
};

const _: () = { use net::tls::TlsPolicy as T_;
    fn members_(value: &T_) { members!(value, [T_ { least: net::tls::Version, most: net::tls::Version, suites: Vec<net::tls::CipherName> }]) }
    fn provider(_0: &T_) -> rustls::crypto::CryptoProvider { T_::provider(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::tls::Version as T_;
    fn members_(value: &T_) { members!(value, [T_::Tls12 {}, T_::Tls13 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::str::FromStr {}
};

const _: () = { use net::wake_flag as T_;
    const _: () = { use net::wake_flag::{WakeFlag}; };
};

const _: () = { use net::wake_flag::WakeFlag as T_;
    fn force_poll(_0: &T_) { T_::force_poll(_0) }
    fn poll<T>(_0: &mut T_, _1: &std::task::Context<'_>, _2: impl FnOnce(&mut std::task::Context<'_>) -> std::task::Poll<T>) -> std::task::Poll<T> { T_::poll::<T>(_0, _1, _2) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use net::websocket as T_;
    const _: () = { use net::websocket::{HandshakeError, MessageType, Reader, Writer, accept, is_requested, protocols, split}; };
    fn accept(_0: &http::Method, _1: &http::header::HeaderMap, _2: Option<&str>) -> Result<http::response::Response<net::BoxedBody>, net::websocket::HandshakeError> { T_::accept(_0, _1, _2) }
    fn is_requested(_0: &http::header::HeaderMap) -> bool { T_::is_requested(_0) }
    fn protocols(_0: &http::header::HeaderMap) -> impl Iterator<Item = &str> { T_::protocols(_0) }
    fn split(_0: net::raw::RawStream, _1: usize) -> (net::websocket::Reader, net::websocket::Writer) { T_::split(_0, _1) }
};

const _: () = { use net::websocket::HandshakeError as T_;
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use net::websocket::MessageType as T_;
    fn members_(value: &T_) { members!(value, [T_::Text {}, T_::Binary {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use net::websocket::Reader as T_;
    async fn finish(_0: T_) { T_::finish(_0).await }
    async fn next(_0: &mut T_) -> Option<Bytes> { T_::next(_0).await }
    async fn until_closed(_0: &mut T_) { T_::until_closed(_0).await }
};

const _: () = { use net::websocket::Writer as T_;
    async fn close(_0: &T_) { T_::close(_0).await }
    async fn send(_0: &T_, _1: net::websocket::MessageType, _2: &[u8]) -> std::io::Result<()> { T_::send(_0, _1, _2).await }
    fn traits_() where T_: Clone {}
};

const _: () = { use net::ConnectionInfo as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer_address: Option<std::net::SocketAddr>, tls: bool, peer_certificates: Vec<rustls::pki_types::CertificateDer<'static>>, protocol: Option<net::http::Protocol>, watchers: std::cell::Cell<usize>, takeover: net::raw::Takeover, batching: runtime::net::Batching, memory: net::http::Memory }]) }
};

const _: () = { use net::Server as T_;
    fn new(_0: runtime::signal::Shutdown, _1: net::Bounds) -> T_ { T_::new(_0, _1) }
    fn shutdown<'this>(_0: &'this T_) -> &'this runtime::signal::Shutdown { T_::shutdown(_0) }
};

const _: () = { use net::listener as T_;
    async fn serve<H, F>(_0: net::Server, _1: runtime::net::Listener, _2: Arc<net::listener::ConnectionLimiter>, _3: Option<net::tls::Acceptor>, _4: H) where H: Fn(http::request::Request<net::RequestBody>, Rc<net::ConnectionInfo>) -> F + Clone + 'static, F: Future<Output = http::response::Response<net::BoxedBody>> + 'static { T_::serve::<H, F>(_0, _1, _2, _3, _4).await }
};

const _: () = { use net::peers as T_;
    fn network(_0: &[net::listen_url::ListenUrl], _1: &net::peers::PeerTlsOptions) -> Result<Arc<dyn runtime::peer::PeerNetwork>, net::peers::PeerNetworkError> { T_::network(_0, _1) }
    fn network_without_address_check(_0: &[net::listen_url::ListenUrl], _1: &net::peers::PeerTlsOptions) -> Result<Arc<dyn runtime::peer::PeerNetwork>, net::peers::PeerNetworkError> { T_::network_without_address_check(_0, _1) }
};

const _: () = { use mainstay_net as T_;
    const _: () = { use net::{Bounds, BoxError, BoxedBody, ConnectionInfo, GoAway, METRICS_CONTENT_TYPE, RequestBody, Server, body, bounds, client, client_memory, grpc, http, http2, in_a_box, limits, listen_url, listener, local_user, log, metrics, open_files, peers, pki, raw, ready, tls, wake_flag, websocket}; };
};

const _: () = { use net::client_memory as T_;
    const _: () = { use net::client_memory::{Pressure, ReservedBytes, default_budget, pressure, set_budget}; };
    fn default_budget() -> usize { T_::default_budget() }
    fn pressure() -> net::client_memory::Pressure { T_::pressure() }
    fn set_budget(_0: usize) { T_::set_budget(_0) }
};

const _: () = { use net::client_memory::Pressure as T_;
    fn members_(value: &T_) { members!(value, [T_::Low {}, T_::High {}, T_::Over {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use net::client_memory::ReservedBytes as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn connection() -> T_ { T_::connection() }
    fn received() -> T_ { T_::received() }
    fn set(_0: &mut T_, _1: usize) { T_::set(_0, _1) }
    fn total(_0: &T_) -> usize { T_::total(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use net::grpc as T_;
    const _: () = { use net::grpc::{Code, Head, Messages, PREFIX_BYTES, Replies, Status, decode, decompressed, encode, encode_with, field, frame, is_grpc, method_not_allowed, parse_timeout, read_response, refuse, request, stream, too_busy, unary, unknown_outcome, write_response}; };
};

const _: () = { use net::http2 as T_;
    const _: () = { use net::http2::{Connection, ErrorCode, Event, Fault, PREFACE, ReceivedBody, StreamKey, connection, driver, error}; };
};

const _: () = { use net::limits as T_;
    const _: () = { use net::limits::{ACCEPT_RETRY, BODY_BYTES, BODY_PACE, BODY_PACE_BYTES, CHECK_INTERVAL, CLIENT_CONFIGURATIONS, CLIENT_CONNECTION_BYTES, CLIENT_MEMORY_BYTES, CLIENT_MEMORY_BYTES_ALWAYS, CLIENT_MEMORY_PIECE_BYTES, CLIENT_PING_INTERVAL, CLIENT_PING_TIMEOUT, CLIENT_STREAM_BYTES, CONNECTIONS, CONNECTION_BYTES, CONNECTION_OUTPUT_BYTES, CONNECTION_WINDOW_BYTES, CONTINUATION_FRAMES, CONTROL_FRAMES, DIAL_TIMEOUT, FETCHED_BYTES, FETCH_TIMEOUT, FILE_CHECK_INTERVAL_MS, FILE_TIME_GRAIN, FIRST_BYTES_TIMEOUT, FIRST_HEAD_TIMEOUT, FRAME_CHECKS, HEADER_CHECKS, HEADER_LIST_BYTES, HELD_BYTES_MIN, HTTP1_HEADER_BYTES, IDLE_PING_MS, IDLE_TIMEOUT, KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT, LINGER, LINGER_BYTES, PASSED_BYTES, PEER_CONNECT_TIMEOUT, PENDING_BYTES, PENDING_BYTES_FREE, PENDING_BYTES_MOVING, PING_STRIKES, POOLED_CONNECTIONS, POOLED_PER_SERVER, POOLED_READY_TIMEOUT, POOL_SWEEP_INTERVAL, PRODUCED_BYTES, PROGRESS_BYTES, PROGRESS_SHARE, READ_BYTES, RECEIVED_BYTES_PER_CORE, REFUSALS_PER_CORE, REFUSAL_LOG_MS, REFUSAL_TIMEOUT, RENEWAL_CHECKS, RESETS, SENT_MESSAGE_BYTES, SHUTDOWN_GRACE, SMALL_DATA_BYTES, STALLED_CHECKS, STREAMS_ALWAYS, STREAMS_PER_CONNECTION, STREAM_BYTES, STREAM_SEND_BUFFER_BYTES, STREAM_WINDOW_BYTES, TIMER_TICK, TINY_DATA_BYTES, TLS_HANDSHAKE_TIMEOUT, WRITE_RETRY, WRITE_RETRY_MAX}; };
    fn CLIENT_MEMORY_BYTES() { let _: usize = T_::CLIENT_MEMORY_BYTES; }
    fn CLIENT_MEMORY_BYTES_ALWAYS() { let _: usize = T_::CLIENT_MEMORY_BYTES_ALWAYS; }
    fn CLIENT_MEMORY_PIECE_BYTES() { let _: usize = T_::CLIENT_MEMORY_PIECE_BYTES; }
};
