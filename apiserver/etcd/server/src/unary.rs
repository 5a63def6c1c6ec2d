//! What every unary call passes: decoding, limits, authorization, its service function and encoding.

use std::any::Any;
use std::rc::Rc;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes};
use futures_util::TryFutureExt as _;
use futures_util::future::LocalBoxFuture;
use http::Response;
use mainstay_net::client_memory::{self, Pressure};
use mainstay_net::grpc::{self, Code, Status};
use mainstay_net::limits::CLIENT_MEMORY_BYTES_ALWAYS;
use mainstay_net::request::latency::{self, Api};
use mainstay_net::request::{Held, wait_to_begin};
use mainstay_net::usage::key_prefix;
use mainstay_net::{BoxedBody, RequestBody, in_a_box};
use mainstay_runtime::classes::{Class, Group};
use mainstay_runtime::thread::offload;
use prost::encoding::{DecodeContext, WireType, skip_field};
use prost::{DecodeError, Message};

use crate::auth::{Authorized, Caller, Guarded, RequiredPermissions};
use crate::metrics::CallGuard;
use crate::placement::{Stepped, by_size};
use crate::{EtcdServer, Method, ResponseFuture, kv, limits, validate};

/// A unary call before it is dispatched to its service function.
pub(super) struct Unary {
    pub(super) server: Rc<EtcdServer>,
    pub(super) caller: Rc<Caller>,
    pub(super) timeout: Option<Duration>,
    pub(super) body: RequestBody,
    pub(super) call: CallGuard,
}

impl Unary {
    pub(super) fn run<Q, A, F>(
        self,
        handle: impl Fn(Authorized, Q) -> F + 'static,
    ) -> ResponseFuture
    where
        Q: Message + Default + Guarded + Send + 'static,
        A: Message + Send + 'static,
        F: Future<Output = Result<A, Status>> + 'static,
    {
        in_a_box(|| self.run_checked(grpc::decode, handle, usize::MAX))
    }

    /// Like [`run_rare`](Unary::run_rare), for a function that needs the caller.
    pub(super) fn run_as<Q, A, F>(
        self,
        handle: impl Fn(Authorized, Rc<Caller>, Q) -> F + 'static,
    ) -> ResponseFuture
    where
        Q: Message + Default + Guarded + Send + 'static,
        A: Message + Send + 'static,
        F: Future<Output = Result<A, Status>> + 'static,
    {
        let caller = self.caller.clone();
        self.run_rare(move |server, request| handle(server, caller.clone(), request))
    }

    /// Like [`run`](Unary::run), with etcd's limit on the size of a write.
    pub(super) fn run_write<Q, A, F>(
        self,
        handle: impl Fn(Authorized, Q) -> F + 'static,
    ) -> ResponseFuture
    where
        Q: Message + Default + Guarded + Send + 'static,
        A: Message + Send + 'static,
        F: Future<Output = Result<A, Status>> + 'static,
    {
        let limit = self.server.options.request_bytes;
        let decode = |bytes: Bytes| {
            if is_large::<Q>(&bytes) {
                grpc::decode_from(Stepped(bytes))
            } else {
                grpc::decode(bytes)
            }
        };
        in_a_box(|| self.run_checked(decode, handle, limit))
    }

    /// Like [`run`](Unary::run), for the many methods where a few allocations do not matter. They share
    /// one copy of [`run_checked`](Unary::run_checked).
    pub(super) fn run_rare<Q, A, F>(
        self,
        handle: impl Fn(Authorized, Q) -> F + 'static,
    ) -> ResponseFuture
    where
        Q: Message + Default + Guarded + Send + 'static,
        A: Message + Send + 'static,
        F: Future<Output = Result<A, Status>> + 'static,
    {
        const { assert!(!Q::READS && !Q::WAITS && !Q::HAS_OPERATIONS) };
        let decode = |bytes| grpc::decode::<Q>(bytes).map(AnyRequest::of);
        self.run_erased(
            decode,
            Box::new(move |server, request| {
                let request = request.message.downcast().expect("`decode` made it");
                Box::pin(
                    handle(server, *request).map_ok(|response| Encoded(response.encode_to_vec())),
                )
            }),
        )
    }

    fn run_erased(
        self,
        decode: fn(Bytes) -> Result<AnyRequest, Status>,
        handle: AnyHandler,
    ) -> ResponseFuture {
        in_a_box(|| self.run_checked(decode, handle, usize::MAX))
    }

    async fn run_checked<Q, A, F>(
        self,
        decode: impl Fn(Bytes) -> Result<Q, Status> + Copy + Send + 'static,
        handle: impl Fn(Authorized, Q) -> F,
        limit: usize,
    ) -> Response<BoxedBody>
    where
        Q: Guarded + Send + 'static,
        A: Message + Send + 'static,
        F: Future<Output = Result<A, Status>>,
    {
        let Unary { server, caller, timeout, body, call } = self;
        if !Q::WAITS {
            latency::begin(Api::Etcd, None, call.begun_us);
        }
        let Some(waited_us) = wait_to_begin(
            Class::Ordinary,
            Group::ETCD_CALLS,
            call.begun_us,
            Held::HeadAndHandler,
            || 0,
        )
        .await
        else {
            let status = grpc::too_busy();
            call.end(status.code);
            return grpc::refuse(&status);
        };
        let timeout = timeout.map(|whole| whole.saturating_sub(Duration::from_micros(waited_us)));
        let received = &call;
        let request_bytes = server.options.request_bytes;
        let response = async move |bytes: Bytes| {
            let size = bytes.len();
            let is_large = is_large::<Q>(&bytes);
            let allowed = server.options.transaction_operations;
            let decode = async || {
                let bytes = bytes.clone();
                by_size(is_large, move || {
                    let request: Q = decode(bytes)?;
                    if is_large {
                        request.check_operations(allowed)?;
                    }
                    Ok::<_, Status>(request)
                })
                .await?
            };
            let request = decode().await?;
            let service = || received.method().service().as_bytes();
            server.auth.charge(&caller, request.first_key().map_or_else(service, key_prefix));
            request.first_key().into_iter().for_each(latency::set_key);
            received.received(size);
            if received.method() == Method::Txn && request.is_read() {
                received.mark_read_only_transaction();
            }
            server.check_leadership(&caller, request.is_served_by_learners())?;
            validate::size(size, limit).map_err(Status::from)?;
            server.serve_authorized(&caller, request, decode, handle).await
        };
        let most = limits::message_bytes(request_bytes);
        let result = grpc::unary_undecoded(body, timeout, most, response).await;
        let has_many_keys = result.as_ref().is_ok_and(|message| kv::has_many_keys(message));
        let measure = move || (result.as_ref().map_or(0, Message::encoded_len), result);
        let (bytes, result) =
            if has_many_keys { Box::pin(offload(measure)).await } else { measure() };
        call.sent(bytes);
        call.end(result.as_ref().map_or_else(|status| status.code, |_| Code::Ok));
        match result {
            Ok(message)
                if !Q::READS
                    && bytes > CLIENT_MEMORY_BYTES_ALWAYS
                    && client_memory::pressure() == Pressure::Over =>
            {
                grpc::deferred_response(bytes, encode_reserved(message))
            }
            Ok(message) if has_many_keys || bytes > limits::INLINE_RESPONSE_BYTES => {
                let encoded = encode_reserved(message);
                Box::pin(grpc::large_response(bytes, Q::READS, encoded)).await
            }
            result if Q::READS => grpc::read_response(result),
            result => grpc::write_response(result),
        }
    }
}

/// Encodes a large message on another thread, while its response holds the memory for that.
async fn encode_reserved(message: impl Message + 'static) -> Bytes {
    offload(move || mainstay_request::without_request(|| grpc::encode(&message))).await
}

/// Whether a message is decoded on another thread, which is the only place where that can be interrupted.
fn is_large<Q: Guarded>(message: &Bytes) -> bool {
    Q::HAS_OPERATIONS && message.len() > limits::INLINE_REQUEST_BYTES
}

type AnyHandler =
    Box<dyn Fn(Authorized, AnyRequest) -> LocalBoxFuture<'static, Result<Encoded, Status>>>;

/// A request of any type, with what [`Guarded`] says of it.
struct AnyRequest {
    required: Result<RequiredPermissions, Status>,
    first_key: Option<Vec<u8>>,
    is_served_by_learners: bool,
    is_read: bool,
    needs_read_index: bool,
    message: Box<dyn Any + Send>,
}

impl AnyRequest {
    fn of(message: impl Guarded + Send + 'static) -> AnyRequest {
        AnyRequest {
            required: message.required(),
            first_key: message.first_key().map(<[u8]>::to_vec),
            is_served_by_learners: message.is_served_by_learners(),
            is_read: message.is_read(),
            needs_read_index: message.needs_read_index(),
            message: Box::new(message),
        }
    }
}

impl Guarded for AnyRequest {
    fn is_read(&self) -> bool {
        self.is_read
    }

    fn needs_read_index(&self) -> bool {
        self.needs_read_index
    }

    fn is_served_by_learners(&self) -> bool {
        self.is_served_by_learners
    }

    fn first_key(&self) -> Option<&[u8]> {
        self.first_key.as_deref()
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        self.required.clone()
    }
}

/// A response of any type, which is only written.
struct Encoded(Vec<u8>);

impl Message for Encoded {
    fn encode_raw(&self, out: &mut impl BufMut) {
        out.put_slice(&self.0);
    }

    fn merge_field(
        &mut self,
        tag: u32,
        wire_type: WireType,
        input: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        skip_field(wire_type, tag, input, context)
    }

    fn encoded_len(&self) -> usize {
        self.0.len()
    }

    fn clear(&mut self) {
        self.0.clear();
    }
}
