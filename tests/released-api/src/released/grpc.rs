// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_grpc as T_;
    const _: () = { use grpc::{Error, Limits, PREFIX_BYTES, Responses, frame, start}; };
    fn PREFIX_BYTES() { let _: usize = T_::PREFIX_BYTES; }
    fn frame(_0: &[u8]) -> Bytes { T_::frame(_0) }
    fn start(_0: h2::client::SendRequest<Bytes>, _1: http::request::Request<()>, _2: Bytes, _3: bool) -> Result<(h2::client::ResponseFuture, h2::SendStream<Bytes>), grpc::Error> { T_::start(_0, _1, _2, _3) }
};

const _: () = { use grpc::Error as T_;
    fn members_(value: &T_) { members!(value, [T_::Transport { 0: h2::Error }, T_::Status { code: u32, message: String }, T_::Http { 0: http::StatusCode }, T_::Protocol { 0: &'static str }, T_::Silent { 0: Duration }] _) }
    fn traits_() where T_: Debug + From<h2::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use grpc::Limits as T_;
    const fn new(_0: usize, _1: Option<Duration>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use grpc::Responses as T_;
    async fn next(_0: &mut T_) -> Result<Option<Bytes>, grpc::Error> { T_::next(_0).await }
    async fn receive(_0: h2::client::ResponseFuture, _1: grpc::Limits) -> Result<T_, grpc::Error> { T_::receive(_0, _1).await }
    async fn single(_0: &mut T_) -> Result<Bytes, grpc::Error> { T_::single(_0).await }
    fn traits_() where T_: Send + Sync {}
};
