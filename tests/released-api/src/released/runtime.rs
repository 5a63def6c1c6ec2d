// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_runtime as T_;
    async fn yield_now() { T_::yield_now().await }
    const _: () = { use runtime::{barriers, blocking, busy_time, huge_pages, io_backend, net, peer, random, recycling, run_blocking, run_standalone, signal, spawn_local, timer, yield_now}; };
    fn random() -> std::io::Result<u64> { T_::random() }
    fn run_standalone<T, F>(_0: impl FnOnce() -> F + Send + 'static) -> std::io::Result<T> where T: Send + 'static, F: Future<Output = T> + 'static { T_::run_standalone::<T, F>(_0) }
    fn spawn_local<F: Future<Output = ()> + 'static>(_0: F) { T_::spawn_local::<F>(_0) }
};

const _: () = { use runtime::barriers as T_;
    const _: () = { use runtime::barriers::{register}; };
    fn register() { T_::register() }
};

const _: () = { use runtime::busy_time as T_;
    const _: () = { use runtime::busy_time::{per_core}; };
    fn per_core() -> Vec<Duration> { T_::per_core() }
};

const _: () = { use runtime::huge_pages as T_;
    const _: () = { use runtime::huge_pages::{put_off}; };
    fn put_off() { T_::put_off() }
};

const _: () = { use runtime::io_backend as T_;
    const _: () = { use runtime::io_backend::{IoBackend, IoOptions, IoRequest, current}; };
    fn current() -> runtime::io_backend::IoBackend { T_::current() }
};

const _: () = { use runtime::io_backend::IoBackend as T_;
    fn members_(value: &T_) { members!(value, [T_::IoUring {}, T_::Threads {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use runtime::io_backend::IoOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { backend: runtime::io_backend::IoRequest, sqpoll: bool, iopoll: bool, polling: bool; .. }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use runtime::io_backend::IoRequest as T_;
    fn members_(value: &T_) { members!(value, [T_::Auto {}, T_::Only { 0: runtime::io_backend::IoBackend }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::str::FromStr {}
};

const _: () = { use runtime::net as T_;
    async fn look_up(_0: &str, _1: u16) -> std::io::Result<Vec<std::net::SocketAddr>> { T_::look_up(_0, _1).await }
    async fn look_up_name(_0: std::net::IpAddr) -> Option<String> { T_::look_up_name(_0).await }
    const _: () = { use runtime::net::{Batching, Listener, Stream, UnixSocket, check_free, check_path_free, look_up, look_up_name}; };
    fn check_free(_0: std::net::SocketAddr) -> std::io::Result<std::net::SocketAddr> { T_::check_free(_0) }
};

const _: () = { use runtime::net::Batching as T_;
    fn begin(_0: &T_) { T_::begin(_0) }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use runtime::net::Listener as T_;
    async fn accept(_0: &T_) -> std::io::Result<runtime::net::Stream> { T_::accept(_0).await }
    fn balanced(_0: T_) -> T_ { T_::balanced(_0) }
    fn tcp(_0: std::net::SocketAddr) -> std::io::Result<T_> { T_::tcp(_0) }
    fn unix(_0: &Arc<runtime::net::UnixSocket>) -> std::io::Result<T_> { T_::unix(_0) }
};

const _: () = { use runtime::net::Stream as T_;
    async fn connect(_0: &str, _1: u16, _2: Duration) -> std::io::Result<T_> { T_::connect(_0, _1, _2).await }
    fn batching(_0: &T_) -> runtime::net::Batching { T_::batching(_0) }
    fn connect_unix(_0: &Path) -> std::io::Result<T_> { T_::connect_unix(_0) }
    fn peer_address(_0: &T_) -> Option<std::net::SocketAddr> { T_::peer_address(_0) }
    fn traits_() where T_: futures_util::AsyncRead + futures_util::AsyncWrite {}
};

const _: () = { use runtime::net::UnixSocket as T_;
    fn bind(_0: &Path, _1: u32) -> std::io::Result<T_> { T_::bind(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use runtime::peer as T_;
    const _: () = { use runtime::peer::{BoxedStream, Incoming, LocalFuture, PeerListener, PeerNetwork, PeerStream, PeerUrl, PlainNetwork, UrlError}; };
    fn BoxedStream(value: *mut T_::BoxedStream) -> *mut Box<dyn runtime::peer::PeerStream> { value }
    fn LocalFuture<'a, T>(value: *mut T_::LocalFuture<'a, T>) -> *mut std::pin::Pin<Box<dyn Future<Output = T> + 'a>> { value }
};

const _: () = { use runtime::peer::Incoming as T_;
    fn members_(value: &T_) { members!(value, [T_ { address: String, stream: runtime::peer::LocalFuture<'static, std::io::Result<runtime::peer::BoxedStream>> }]) }
};

const _: () = { use runtime::peer::PeerListener as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn accept(self: &Self) -> runtime::peer::LocalFuture<'_, std::io::Result<runtime::peer::Incoming>> { panic!() } } };
};

const _: () = { use runtime::peer::PeerNetwork as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Send + Sync { fn dial(self: &Self, _: &runtime::peer::PeerUrl) -> runtime::peer::LocalFuture<'static, std::io::Result<runtime::peer::BoxedStream>> { panic!() } fn listen(self: &Self) -> std::io::Result<Vec<Box<dyn runtime::peer::PeerListener>>> { panic!() } } };
};

const _: () = { use runtime::peer::PeerUrl as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: bool, host: String, port: u16 }]) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Display + std::str::FromStr {}
};

const _: () = { use runtime::peer::PlainNetwork as T_;
    fn members_(value: &T_) { members!(value, [T_ { addresses: Vec<std::net::SocketAddr> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + runtime::peer::PeerNetwork {}
};

const _: () = { use runtime::peer::UrlError as T_;
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use runtime::recycling as T_;
    const _: () = { use runtime::recycling::{Recycling}; };
};

const _: () = { use runtime::recycling::Recycling as T_;
    const fn new<A>(_0: A) -> T_<A> { unsafe { <T_<A>>::new(_0) } }
};

const _: () = { use runtime::signal as T_;
    const _: () = { use runtime::signal::{Shutdown, Work}; };
};

const _: () = { use runtime::signal::Shutdown as T_;
    async fn requested(_0: &T_) { T_::requested(_0).await }
    fn finish_work(_0: &T_, _1: Duration) { T_::finish_work(_0, _1) }
    fn is_announced(_0: &T_) -> bool { T_::is_announced(_0) }
    fn is_requested(_0: &T_) -> bool { T_::is_requested(_0) }
    fn request(_0: &T_) { T_::request(_0) }
    fn set_delay(_0: &T_, _1: Duration) { T_::set_delay(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn work(_0: &T_) -> Option<Option<runtime::signal::Work>> { T_::work(_0) }
};

const _: () = { use runtime::signal::Work as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use runtime::timer as T_;
    async fn sleep(_0: Duration) { T_::sleep(_0).await }
    async fn timeout<F: Future>(_0: Duration, _1: F) -> Option<F::Output> { T_::timeout::<F>(_0, _1).await }
    const _: () = { use runtime::timer::{monotonic_ms, monotonic_us, sleep, timeout, wall_clock}; };
    fn monotonic_ms() -> u64 { T_::monotonic_ms() }
    fn monotonic_us() -> u64 { T_::monotonic_us() }
    fn wall_clock() -> std::time::SystemTime { T_::wall_clock() }
};

const _: () = { use mainstay_runtime as T_;
    const _: () = { use runtime::{barriers, blocking, busy_time, counters, huge_pages, io_backend, net, peer, random, recycling, run_blocking, run_standalone, signal, spawn_local, timer, yield_now}; };
};

const _: () = { use runtime::counters as T_;
    const _: () = { use runtime::counters::{Counter, Distribution, durations}; };
};

const _: () = { use runtime::counters::Counter as T_;
    const fn new() -> T_ { T_::new() }
    fn add(_0: &T_, _1: u64) { T_::add(_0, _1) }
    fn get(_0: &T_) -> u64 { T_::get(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use runtime::counters::Distribution as T_;
    fn add<B: AsRef<[u64]> + std::convert::AsMut<[u64]>>(_0: &mut T_<B>, _1: &[f64], _2: f64) { <T_<B>>::add(_0, _1, _2) }
    fn members_<B>(value: &T_<B>) { members!(value, [T_ { buckets: B, count: u64, sum: f64 }]) }
    fn merge<B: AsRef<[u64]> + std::convert::AsMut<[u64]>>(_0: &mut T_<B>, _1: &T_<B>) { <T_<B>>::merge(_0, _1) }
};

const _: () = { use runtime::counters::durations as T_;
    const _: () = { use runtime::counters::durations::{BUCKETS_US, DurationCounts, Durations}; };
    fn BUCKETS_US() { let _: [u64; 17] = T_::BUCKETS_US; }
};

const _: () = { use runtime::counters::durations::DurationCounts as T_;
    fn and(_0: T_, _1: T_) -> T_ { T_::and(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { buckets: [u64; 17], count: u64, sum_us: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use runtime::counters::durations::Durations as T_;
    const fn new() -> T_ { T_::new() }
    fn counts(_0: &T_) -> runtime::counters::durations::DurationCounts { T_::counts(_0) }
    fn record(_0: &T_, _1: u64) { T_::record(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use runtime::huge_pages as T_;
    const _: () = { use runtime::huge_pages::{}; };
};
