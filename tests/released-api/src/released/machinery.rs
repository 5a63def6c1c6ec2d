// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_machinery as T_;
    const _: () = { use machinery::{clock, codec, gates, go_format, limits, metadata, names, object, patch, request, schema, status, value}; };
};

const _: () = { use machinery::clock as T_;
    const _: () = { use machinery::clock::{Now, parse_time}; };
    fn parse_time(_0: &str) -> Option<i64> { T_::parse_time(_0) }
};

const _: () = { use machinery::clock::Now as T_;
    fn new(_0: std::time::SystemTime) -> T_ { T_::new(_0) }
    fn seconds(_0: T_) -> String { T_::seconds(_0) }
    fn seconds_after(_0: T_, _1: i64) -> String { T_::seconds_after(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
    fn unix_seconds(_0: T_) -> i64 { T_::unix_seconds(_0) }
};

const _: () = { use machinery::codec as T_;
    const _: () = { use machinery::codec::{DecodeError, Decoded, Format, ObjectError, TypeMeta, api_version, canonicalize, canonicalize_to_store, cbor, decode_node, decode_object, decode_tree, decode_value, forget_empty, json_text, limits, normalize, protobuf, type_meta, yaml, yaml_text}; };
    fn api_version(_0: &machinery::schema::GroupVersionKind) -> String { T_::api_version(_0) }
    fn canonicalize(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &mut machinery::object::Object) { T_::canonicalize(_0, _1, _2) }
    fn canonicalize_to_store(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &mut machinery::object::Object) { T_::canonicalize_to_store(_0, _1, _2) }
    fn decode_node(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: json::node::Node<'_>) -> Result<machinery::codec::Decoded, json::DecodeError> { T_::decode_node(_0, _1, _2) }
    fn decode_object(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &machinery::schema::GroupVersionKind, _3: machinery::codec::Format, _4: &[u8]) -> Result<machinery::codec::Decoded, machinery::codec::ObjectError> { T_::decode_object(_0, _1, _2, _3, _4) }
    fn decode_tree(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &machinery::schema::GroupVersionKind, _3: &json::Value) -> Result<machinery::codec::Decoded, machinery::codec::ObjectError> { T_::decode_tree(_0, _1, _2, _3) }
    fn decode_value(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &json::Value) -> Result<machinery::codec::Decoded, json::DecodeError> { T_::decode_value(_0, _1, _2) }
    fn forget_empty(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &mut json::Value) { T_::forget_empty(_0, _1, _2) }
    fn normalize(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &mut json::Value) { T_::normalize(_0, _1, _2) }
    fn type_meta(_0: &json::node::Node<'_>) -> Result<machinery::codec::TypeMeta, json::DecodeError> { T_::type_meta(_0) }
};

const _: () = { use machinery::codec::Decoded as T_;
    fn members_(value: &T_) { members!(value, [T_ { value: json::Value, strict_errors: Vec<String> }]) }
    fn strict_problem(_0: &T_) -> Option<String> { T_::strict_problem(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
    fn warnings(_0: &T_) -> Vec<String> { T_::warnings(_0) }
};

const _: () = { use machinery::codec::Format as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Yaml {}, T_::Protobuf {}, T_::Cbor {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::codec::ObjectError as T_;
    fn cannot_be_handled(_0: &machinery::schema::GroupVersionKind, _1: &str, _2: impl Into<String>) -> T_ { T_::cannot_be_handled(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_::Unrecognized { expected: String, problem: String, shown: String }, T_::CannotBeHandled { kind: String, version: String, expected: String, problem: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
    fn unrecognized(_0: &str, _1: impl Into<String>, _2: &[u8]) -> T_ { T_::unrecognized(_0, _1, _2) }
};

const _: () = { use machinery::codec::TypeMeta as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::codec::cbor as T_;
    const _: () = { use machinery::codec::cbor::{PREFIX, array_head, encode, encode_watch_event, first_length, parse}; };
    fn PREFIX() { let _: [u8; 3] = T_::PREFIX; }
    fn array_head(_0: usize) -> Vec<u8> { T_::array_head(_0) }
    fn encode(_0: &machinery::schema::Schema, _1: Option<machinery::schema::TypeId>, _2: &json::Value) -> Vec<u8> { T_::encode(_0, _1, _2) }
    fn encode_watch_event(_0: &str, _1: &[u8]) -> Vec<u8> { T_::encode_watch_event(_0, _1) }
    fn first_length(_0: &[u8]) -> Option<usize> { T_::first_length(_0) }
    fn parse(_0: &[u8]) -> Result<json::node::Node<'_>, json::DecodeError> { T_::parse(_0) }
};

const _: () = { use machinery::codec::json_text as T_;
    const _: () = { use machinery::codec::json_text::{write, write_any}; };
    fn write(_0: &machinery::schema::Schema, _1: &machinery::schema::FieldKind, _2: &json::Value, _3: &mut String) { T_::write(_0, _1, _2, _3) }
    fn write_any(_0: &json::Value, _1: &mut String) { T_::write_any(_0, _1) }
};

const _: () = { use machinery::codec::limits as T_;
    const _: () = { use machinery::codec::limits::{DEPTH, ERROR_HEX_BYTES, STRICT_ERRORS, TEMPLATES, TEMPLATE_BYTES, YAML_COPIED_BYTES, YAML_NODES}; };
    fn ERROR_HEX_BYTES() { let _: usize = T_::ERROR_HEX_BYTES; }
    fn STRICT_ERRORS() { let _: usize = T_::STRICT_ERRORS; }
    fn TEMPLATES() { let _: usize = T_::TEMPLATES; }
    fn TEMPLATE_BYTES() { let _: usize = T_::TEMPLATE_BYTES; }
    fn YAML_COPIED_BYTES() { let _: usize = T_::YAML_COPIED_BYTES; }
    fn YAML_NODES() { let _: usize = T_::YAML_NODES; }
};

const _: () = { use machinery::codec::protobuf as T_;
    const _: () = { use machinery::codec::protobuf::{EncodingTemplates, Envelope, ListEncoder, PREFIX, decode_message, enclose, encode_message, encode_object, encode_watch_event, heartbeat, open, put_watch_frame, transcode, wire}; };
    fn PREFIX() { let _: &[u8; 4] = T_::PREFIX; }
    fn decode_message(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &[u8]) -> Result<json::Value, json::DecodeError> { T_::decode_message(_0, _1, _2) }
    fn enclose(_0: &machinery::codec::TypeMeta, _1: &[u8]) -> Vec<u8> { T_::enclose(_0, _1) }
    fn encode_message(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &json::Value) -> Vec<u8> { T_::encode_message(_0, _1, _2) }
    fn encode_object(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &json::Value) -> Vec<u8> { T_::encode_object(_0, _1, _2) }
    fn encode_watch_event(_0: &str, _1: &[u8]) -> Vec<u8> { T_::encode_watch_event(_0, _1) }
    fn open(_0: &[u8]) -> Result<machinery::codec::protobuf::Envelope<'_>, json::DecodeError> { T_::open(_0) }
    fn put_watch_frame(_0: &str, _1: [&str; 2], _2: &[u8], _3: &mut Vec<u8>) { T_::put_watch_frame(_0, _1, _2, _3) }
    fn transcode(_0: machinery::schema::TypeId, _1: &[u8]) -> Option<Vec<u8>> { T_::transcode(_0, _1) }
};

const _: () = { use machinery::codec::protobuf::EncodingTemplates as T_;
    fn new(_0: machinery::schema::TypeId) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn transcode(_0: &mut T_, _1: &[u8]) -> Option<Vec<u8>> { T_::transcode(_0, _1) }
};

const _: () = { use machinery::codec::protobuf::Envelope as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { meta: machinery::codec::TypeMeta, raw: &'a [u8] }]) }
};

const _: () = { use machinery::codec::protobuf::ListEncoder as T_;
    fn around<'own>(_0: &T_<'own>, _1: &json::Value, _2: usize) -> [Vec<u8>; 2] { <T_<'own>>::around(_0, _1, _2) }
    fn item_bytes<'own>(_0: &[u8]) -> usize { <T_<'own>>::item_bytes(_0) }
    fn members_<'s>(value: &T_<'s>) { members!(value, [T_ { schema: &'s machinery::schema::Schema, item_type: machinery::schema::TypeId, type_meta: machinery::codec::TypeMeta }]) }
    fn message<'own>(_0: &T_<'own>, _1: &json::Value) -> Vec<u8> { <T_<'own>>::message(_0, _1) }
    fn put_item<'own>(_0: &[u8], _1: &mut bytes::BytesMut) { <T_<'own>>::put_item(_0, _1) }
};

const _: () = { use machinery::codec::protobuf::heartbeat as T_;
    const _: () = { use machinery::codec::protobuf::heartbeat::{Echo, Parts, Sent, parts}; };
    fn parts<'a>(_0: &'a [u8], _1: [u32; 2], _2: impl FnMut(&'a [u8])) -> Option<machinery::codec::protobuf::heartbeat::Parts<'a>> { T_::parts(_0, _1, _2) }
};

const _: () = { use machinery::codec::protobuf::heartbeat::Echo as T_;
    fn at(_0: T_, _1: i64) -> Option<Vec<u8>> { T_::at(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use machinery::codec::protobuf::heartbeat::Parts as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { revision: &'a str, renewed: String, managed: Option<String>, sent: machinery::codec::protobuf::heartbeat::Sent<'a> }]) }
};

const _: () = { use machinery::codec::protobuf::heartbeat::Sent as T_;
    fn echo<'own>(_0: &T_<'own>, _1: machinery::schema::timestamp::Timestamp) -> Option<machinery::codec::protobuf::heartbeat::Echo> { <T_<'own>>::echo(_0, _1) }
};

const _: () = { use machinery::codec::protobuf::wire as T_;
    const _: () = { use machinery::codec::protobuf::wire::{Fields, Short, Wire, around, bytes_width, fields, put_bytes, put_double, put_head, put_varint, take_varint}; };
    fn around(_0: &[u8], _1: u32) -> Option<[&[u8]; 3]> { T_::around(_0, _1) }
    fn bytes_width(_0: u32, _1: usize) -> usize { T_::bytes_width(_0, _1) }
    fn fields<'a>(_0: &'a str, _1: &'a [u8]) -> machinery::codec::protobuf::wire::Fields<'a> { T_::fields(_0, _1) }
    fn put_bytes(_0: &mut Vec<u8>, _1: u32, _2: &[u8]) { T_::put_bytes(_0, _1, _2) }
    fn put_double(_0: &mut Vec<u8>, _1: u32, _2: f64) { T_::put_double(_0, _1, _2) }
    fn put_head(_0: &mut Vec<u8>, _1: u32, _2: usize) { T_::put_head(_0, _1, _2) }
    fn put_varint(_0: &mut Vec<u8>, _1: u32, _2: u64) { T_::put_varint(_0, _1, _2) }
    fn take_varint(_0: &mut &[u8]) -> Result<u64, json::DecodeError> { T_::take_varint(_0) }
};

const _: () = { use machinery::codec::protobuf::wire::Short as T_;
    fn bytes<'this>(_0: &'this T_) -> &'this [u8] { T_::bytes(_0) }
    fn head(_0: u32, _1: usize) -> T_ { T_::head(_0, _1) }
    fn put_varint(_0: &mut T_, _1: u32, _2: u64) { T_::put_varint(_0, _1, _2) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use machinery::codec::protobuf::wire::Wire as T_;
    fn bytes<'a>(_0: T_<'a>) -> Result<&'a [u8], json::DecodeError> { <T_<'a>>::bytes(_0) }
    fn double<'a>(_0: T_<'a>) -> Result<f64, json::DecodeError> { <T_<'a>>::double(_0) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Varint { 0: u64 }, T_::Fixed64 { 0: u64 }, T_::Fixed32 { 0: u32 }, T_::Bytes { 0: &'a [u8] }]) }
    fn text<'a>(_0: T_<'a>) -> Result<String, json::DecodeError> { <T_<'a>>::text(_0) }
    fn varint<'a>(_0: T_<'a>) -> Result<u64, json::DecodeError> { <T_<'a>>::varint(_0) }
};

const _: () = { use machinery::codec::yaml as T_;
    const _: () = { use machinery::codec::yaml::{Document, parse, parse_patch, parse_untyped}; };
    fn parse(_0: &[u8]) -> Result<machinery::codec::yaml::Document, json::DecodeError> { T_::parse(_0) }
    fn parse_patch(_0: &[u8]) -> Result<(json::Value, Option<String>), json::DecodeError> { T_::parse_patch(_0) }
    fn parse_untyped(_0: &[u8]) -> Result<json::Value, json::DecodeError> { T_::parse_untyped(_0) }
};

const _: () = { use machinery::codec::yaml::Document as T_;
    fn members_(value: &T_) { members!(value, [T_ { node: json::node::Node<'static>, duplicates: Vec<String> }]) }
    fn strict_error(_0: &T_) -> Option<String> { T_::strict_error(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use machinery::codec::yaml_text as T_;
    const _: () = { use machinery::codec::yaml_text::{write}; };
    fn write(_0: &json::Value) -> String { T_::write(_0) }
};

const _: () = { use machinery::gates as T_;
    const _: () = { use machinery::gates::{Gate, Gates, is_on}; };
    fn is_on(_0: machinery::gates::Gate) -> bool { T_::is_on(_0) }
};

const _: () = { use machinery::gates::Gate as T_;
    fn members_(value: &T_) { members!(value, [T_::CBORServingAndStorage {}, T_::ClusterTrustBundleProjection {}, T_::ContainerStopSignals {}, T_::CoordinatedLeaderElection {}, T_::GenericWorkload {}, T_::PodCertificateRequest {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::gates::Gates as T_;
    fn choose(_0: T_) { T_::choose(_0) }
    fn parse(_0: &[String]) -> Result<(T_, Vec<String>), String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::go_format as T_;
    const _: () = { use machinery::go_format::{difference, read, text}; };
    fn difference(_0: &'static str, _1: &json::Value, _2: &json::Value) -> String { T_::difference(_0, _1, _2) }
    fn read(_0: &'static str, _1: &json::Value) -> json::Value { T_::read(_0, _1) }
    fn text(_0: &'static str, _1: &json::Value) -> String { T_::text(_0, _1) }
};

const _: () = { use machinery::limits as T_;
    const _: () = { use machinery::limits::{ANNOTATION_BYTES, AUDIT_FLUSH_TIMEOUT, AUDIT_WAITING_BYTES, BODY_BYTES, BOOKMARK_INTERVAL, BY_NODE_FEW, BY_NODE_IDLE_TIMEOUT, BY_NODE_TIMEOUT_MS, BY_NODE_WAITERS, CACHED_LENGTHS, CACHED_MESSAGE_BYTES, CACHED_OBJECT_BYTES, CHECKED_PODS, CHECKED_PODS_MS, CONTROLLER_TASKS, CONTROLLER_WORKERS, CONVERSION_BYTES, DATA_BYTES, DISRUPTED_PODS, DRAINED_BYTES, FEED_BYTES, FEED_CHANGES, FEED_IDLE_INTERVAL, FEED_SLICE, FRESHNESS_WAIT, GENERATE_NAME_TRIES, GZIP_MIN_BYTES, HEALTH_BOOTSTRAP_WAIT, HEARTBEAT_BYTES, INLINE_BODY_BYTES, INLINE_CEL_COST, INLINE_SCHEMA_BYTES, INLINE_VALUES, JSON_DEPTH, LEASE_OBJECTS, LEASE_REUSE_SECONDS, LIST_AHEAD_BYTES, LIST_CHUNK_BYTES, LIST_CHUNK_RECORDS, LIST_DECODED_AT_ONCE, MEASURED_SERIES, RELATED_OBJECTS, REMOTE_PROGRESS_INTERVAL, REMOTE_READ_TRIES, REMOTE_RETRY_INTERVAL, REMOTE_TIMEOUT, REMOTE_WATCH_TRIES, REVIEWED_TOKENS, SELECTOR_BYTES, UPDATE_TRIES, VALIDATED_OBJECTS, VERIFIED_TOKENS, WARNINGS_PER_REQUEST, WATCH_BATCH_BYTES, WATCH_SECONDS_MAX, WEBHOOK_DECISIONS, WEBHOOK_REDIRECTS, WEBHOOK_RESPONSE_BYTES, WRITES_IN_FLIGHT, WRITTEN_OBJECT_BYTES}; };
    fn ANNOTATION_BYTES() { let _: usize = T_::ANNOTATION_BYTES; }
    fn AUDIT_FLUSH_TIMEOUT() { let _: Duration = T_::AUDIT_FLUSH_TIMEOUT; }
    fn AUDIT_WAITING_BYTES() { let _: usize = T_::AUDIT_WAITING_BYTES; }
    fn BODY_BYTES() { let _: usize = T_::BODY_BYTES; }
    fn BOOKMARK_INTERVAL() { let _: Duration = T_::BOOKMARK_INTERVAL; }
    fn BY_NODE_FEW() { let _: usize = T_::BY_NODE_FEW; }
    fn BY_NODE_IDLE_TIMEOUT() { let _: Duration = T_::BY_NODE_IDLE_TIMEOUT; }
    fn BY_NODE_TIMEOUT_MS() { let _: u64 = T_::BY_NODE_TIMEOUT_MS; }
    fn BY_NODE_WAITERS() { let _: usize = T_::BY_NODE_WAITERS; }
    fn CACHED_LENGTHS() { let _: usize = T_::CACHED_LENGTHS; }
    fn CACHED_MESSAGE_BYTES() { let _: usize = T_::CACHED_MESSAGE_BYTES; }
    fn CACHED_OBJECT_BYTES() { let _: usize = T_::CACHED_OBJECT_BYTES; }
    fn CHECKED_PODS() { let _: usize = T_::CHECKED_PODS; }
    fn CHECKED_PODS_MS() { let _: u64 = T_::CHECKED_PODS_MS; }
    fn CONTROLLER_TASKS() { let _: usize = T_::CONTROLLER_TASKS; }
    fn CONTROLLER_WORKERS() { let _: usize = T_::CONTROLLER_WORKERS; }
    fn CONVERSION_BYTES() { let _: usize = T_::CONVERSION_BYTES; }
    fn DATA_BYTES() { let _: usize = T_::DATA_BYTES; }
    fn DISRUPTED_PODS() { let _: usize = T_::DISRUPTED_PODS; }
    fn DRAINED_BYTES() { let _: usize = T_::DRAINED_BYTES; }
    fn FEED_BYTES() { let _: usize = T_::FEED_BYTES; }
    fn FEED_CHANGES() { let _: usize = T_::FEED_CHANGES; }
    fn FEED_IDLE_INTERVAL() { let _: Duration = T_::FEED_IDLE_INTERVAL; }
    fn FEED_SLICE() { let _: usize = T_::FEED_SLICE; }
    fn FRESHNESS_WAIT() { let _: Duration = T_::FRESHNESS_WAIT; }
    fn GENERATE_NAME_TRIES() { let _: usize = T_::GENERATE_NAME_TRIES; }
    fn GZIP_MIN_BYTES() { let _: usize = T_::GZIP_MIN_BYTES; }
    fn HEALTH_BOOTSTRAP_WAIT() { let _: Duration = T_::HEALTH_BOOTSTRAP_WAIT; }
    fn HEARTBEAT_BYTES() { let _: usize = T_::HEARTBEAT_BYTES; }
    fn INLINE_BODY_BYTES() { let _: usize = T_::INLINE_BODY_BYTES; }
    fn INLINE_CEL_COST() { let _: u64 = T_::INLINE_CEL_COST; }
    fn INLINE_SCHEMA_BYTES() { let _: usize = T_::INLINE_SCHEMA_BYTES; }
    fn INLINE_VALUES() { let _: usize = T_::INLINE_VALUES; }
    fn JSON_DEPTH() { let _: usize = T_::JSON_DEPTH; }
    fn LEASE_OBJECTS() { let _: usize = T_::LEASE_OBJECTS; }
    fn LEASE_REUSE_SECONDS() { let _: i64 = T_::LEASE_REUSE_SECONDS; }
    fn LIST_AHEAD_BYTES() { let _: usize = T_::LIST_AHEAD_BYTES; }
    fn LIST_CHUNK_BYTES() { let _: usize = T_::LIST_CHUNK_BYTES; }
    fn LIST_CHUNK_RECORDS() { let _: usize = T_::LIST_CHUNK_RECORDS; }
    fn LIST_DECODED_AT_ONCE() { let _: usize = T_::LIST_DECODED_AT_ONCE; }
    fn MEASURED_SERIES() { let _: usize = T_::MEASURED_SERIES; }
    fn RELATED_OBJECTS() { let _: usize = T_::RELATED_OBJECTS; }
    fn REMOTE_PROGRESS_INTERVAL() { let _: Duration = T_::REMOTE_PROGRESS_INTERVAL; }
    fn REMOTE_READ_TRIES() { let _: usize = T_::REMOTE_READ_TRIES; }
    fn REMOTE_RETRY_INTERVAL() { let _: Duration = T_::REMOTE_RETRY_INTERVAL; }
    fn REMOTE_TIMEOUT() { let _: Duration = T_::REMOTE_TIMEOUT; }
    fn REMOTE_WATCH_TRIES() { let _: usize = T_::REMOTE_WATCH_TRIES; }
    fn REVIEWED_TOKENS() { let _: usize = T_::REVIEWED_TOKENS; }
    fn SELECTOR_BYTES() { let _: usize = T_::SELECTOR_BYTES; }
    fn UPDATE_TRIES() { let _: usize = T_::UPDATE_TRIES; }
    fn VALIDATED_OBJECTS() { let _: usize = T_::VALIDATED_OBJECTS; }
    fn VERIFIED_TOKENS() { let _: usize = T_::VERIFIED_TOKENS; }
    fn WARNINGS_PER_REQUEST() { let _: usize = T_::WARNINGS_PER_REQUEST; }
    fn WATCH_BATCH_BYTES() { let _: usize = T_::WATCH_BATCH_BYTES; }
    fn WATCH_SECONDS_MAX() { let _: u64 = T_::WATCH_SECONDS_MAX; }
    fn WEBHOOK_DECISIONS() { let _: usize = T_::WEBHOOK_DECISIONS; }
    fn WEBHOOK_REDIRECTS() { let _: usize = T_::WEBHOOK_REDIRECTS; }
    fn WEBHOOK_RESPONSE_BYTES() { let _: usize = T_::WEBHOOK_RESPONSE_BYTES; }
    fn WRITES_IN_FLIGHT() { let _: usize = T_::WRITES_IN_FLIGHT; }
    fn WRITTEN_OBJECT_BYTES() { let _: usize = T_::WRITTEN_OBJECT_BYTES; }
};

const _: () = { use machinery::metadata as T_;
    const _: () = { use machinery::metadata::{FOREGROUND_FINALIZER, MetadataRules, ORPHAN_FINALIZER, annotations, carry_over, dedup_owner_references, finalizer_warnings, known_finalizers, labels, validate, validate_update}; };
    fn FOREGROUND_FINALIZER() { let _: &str = T_::FOREGROUND_FINALIZER; }
    fn ORPHAN_FINALIZER() { let _: &str = T_::ORPHAN_FINALIZER; }
    fn annotations(_0: Option<&machinery::object::Object>) -> Vec<machinery::status::FieldError> { T_::annotations(_0) }
    fn carry_over(_0: &mut machinery::object::Object, _1: &machinery::object::Object) { T_::carry_over(_0, _1) }
    fn dedup_owner_references(_0: &mut machinery::object::Object) -> Vec<String> { T_::dedup_owner_references(_0) }
    fn finalizer_warnings(_0: &machinery::object::Object, _1: Option<&machinery::object::Object>) -> Vec<String> { T_::finalizer_warnings(_0, _1) }
    fn known_finalizers(_0: &machinery::object::Object) -> Vec<machinery::status::FieldError> { T_::known_finalizers(_0) }
    fn labels(_0: Option<&machinery::object::Object>, _1: &str) -> Vec<machinery::status::FieldError> { T_::labels(_0, _1) }
    fn validate(_0: &machinery::object::Object, _1: bool, _2: machinery::names::NameRule) -> Vec<machinery::status::FieldError> { T_::validate(_0, _1, _2) }
    fn validate_update(_0: &machinery::object::Object, _1: &machinery::object::Object) -> Vec<machinery::status::FieldError> { T_::validate_update(_0, _1) }
};

const _: () = { use machinery::metadata::MetadataRules as T_;
    fn members_(value: &T_) { members!(value, [T_::Strict {}, T_::Plain {}, T_::None {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::names as T_;
    const _: () = { use machinery::names::{NameRule, config_key, dns_1035_label, dns_label, dns_subdomain, label_value, masked_trailing_dash, path_segment, qualified_name, relaxed_subdomain, wildcard_subdomain}; };
    fn NameRule(value: *mut T_::NameRule) -> *mut fn(&str) -> Vec<String> { value }
    fn config_key(_0: &str) -> Vec<String> { T_::config_key(_0) }
    fn dns_1035_label(_0: &str) -> Vec<String> { T_::dns_1035_label(_0) }
    fn dns_label(_0: &str) -> Vec<String> { T_::dns_label(_0) }
    fn dns_subdomain(_0: &str) -> Vec<String> { T_::dns_subdomain(_0) }
    fn label_value(_0: &str) -> Vec<String> { T_::label_value(_0) }
    fn masked_trailing_dash(_0: &str) -> String { T_::masked_trailing_dash(_0) }
    fn path_segment(_0: &str) -> Vec<String> { T_::path_segment(_0) }
    fn qualified_name(_0: &str) -> Vec<String> { T_::qualified_name(_0) }
    fn relaxed_subdomain(_0: &str) -> Vec<String> { T_::relaxed_subdomain(_0) }
    fn wildcard_subdomain(_0: &str) -> Vec<String> { T_::wildcard_subdomain(_0) }
};

const _: () = { use machinery::object as T_;
    const _: () = { use machinery::object::{Object, at, copy_field, default, default_text, finalizers, integer_at, into_object, is_being_deleted, labels, list, list_at, map, map_mut, meta_text, metadata, metadata_mut, name, namespace, same, text, text_at, uid}; };
    fn Object(value: *mut T_::Object) -> *mut json::Map { value }
    fn at<'a>(_0: &'a machinery::object::Object, _1: &[&str]) -> Option<&'a json::Value> { T_::at(_0, _1) }
    fn copy_field(_0: &machinery::object::Object, _1: &mut machinery::object::Object, _2: &str) { T_::copy_field(_0, _1, _2) }
    fn default(_0: &mut machinery::object::Object, _1: &str, _2: impl Into<json::Value>) { T_::default(_0, _1, _2) }
    fn default_text(_0: &mut machinery::object::Object, _1: &str, _2: &str) { T_::default_text(_0, _1, _2) }
    fn finalizers(_0: &machinery::object::Object) -> Vec<String> { T_::finalizers(_0) }
    fn integer_at(_0: &machinery::object::Object, _1: &[&str]) -> i64 { T_::integer_at(_0, _1) }
    fn into_object(_0: json::Value) -> machinery::object::Object { T_::into_object(_0) }
    fn is_being_deleted(_0: &machinery::object::Object) -> bool { T_::is_being_deleted(_0) }
    fn labels(_0: &machinery::object::Object) -> Option<&machinery::object::Object> { T_::labels(_0) }
    fn list<'a>(_0: &'a machinery::object::Object, _1: &str) -> &'a [json::Value] { T_::list(_0, _1) }
    fn list_at<'a>(_0: &'a machinery::object::Object, _1: &[&str]) -> &'a [json::Value] { T_::list_at(_0, _1) }
    fn map<'a>(_0: &'a machinery::object::Object, _1: &str) -> Option<&'a machinery::object::Object> { T_::map(_0, _1) }
    fn map_mut<'a>(_0: &'a mut machinery::object::Object, _1: &str) -> &'a mut machinery::object::Object { T_::map_mut(_0, _1) }
    fn meta_text<'a>(_0: &'a machinery::object::Object, _1: &str) -> &'a str { T_::meta_text(_0, _1) }
    fn metadata(_0: &machinery::object::Object) -> Option<&machinery::object::Object> { T_::metadata(_0) }
    fn metadata_mut(_0: &mut machinery::object::Object) -> &mut machinery::object::Object { T_::metadata_mut(_0) }
    fn name(_0: &machinery::object::Object) -> &str { T_::name(_0) }
    fn namespace(_0: &machinery::object::Object) -> &str { T_::namespace(_0) }
    fn same(_0: Option<&json::Value>, _1: Option<&json::Value>) -> bool { T_::same(_0, _1) }
    fn text<'a>(_0: &'a machinery::object::Object, _1: &str) -> &'a str { T_::text(_0, _1) }
    fn text_at<'a>(_0: &'a machinery::object::Object, _1: &[&str]) -> &'a str { T_::text_at(_0, _1) }
    fn uid(_0: &machinery::object::Object) -> &str { T_::uid(_0) }
};

const _: () = { use machinery::patch as T_;
    const _: () = { use machinery::patch::{apply, depth, go_value, json, limits, merge, repeated_keys, strategic}; };
    fn go_value(_0: &json::Value) -> String { T_::go_value(_0) }
    fn repeated_keys(_0: &json::node::Node<'_>, _1: &str, _2: &mut Vec<String>) { T_::repeated_keys(_0, _1, _2) }
};

const _: () = { use machinery::patch::apply as T_;
    const _: () = { use machinery::patch::apply::{ApplyError, Conflict, Conflicts, FieldFilter, FieldSet, Operation, PathElement, Request, apply, check_managed_fields, decode_fields_v1, empty_object, encode_fields_v1, keep_times_when_unchanged, manager_of_user_agent, merge_unowned, same_but_for_times, update_managed_fields}; };
    fn apply(_0: &machinery::patch::apply::Request<'_>, _1: Option<&json::Map>, _2: &json::Value, _3: bool) -> Result<json::Map, machinery::patch::apply::ApplyError> { T_::apply(_0, _1, _2, _3) }
    fn check_managed_fields(_0: &json::Map) -> Result<(), String> { T_::check_managed_fields(_0) }
    fn decode_fields_v1(_0: &json::Value) -> Option<machinery::patch::apply::FieldSet> { T_::decode_fields_v1(_0) }
    fn empty_object(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId) -> json::Map { T_::empty_object(_0, _1) }
    fn encode_fields_v1(_0: &machinery::patch::apply::FieldSet) -> json::Value { T_::encode_fields_v1(_0) }
    fn keep_times_when_unchanged(_0: &json::Map, _1: &mut json::Map) -> bool { T_::keep_times_when_unchanged(_0, _1) }
    fn manager_of_user_agent(_0: &str) -> String { T_::manager_of_user_agent(_0) }
    fn merge_unowned(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &json::Map, _3: &json::Value) -> Result<json::Value, String> { T_::merge_unowned(_0, _1, _2, _3) }
    fn same_but_for_times(_0: &json::Map, _1: &json::Map) -> bool { T_::same_but_for_times(_0, _1) }
    fn update_managed_fields(_0: &machinery::patch::apply::Request<'_>, _1: Option<&json::Map>, _2: &mut json::Map) { T_::update_managed_fields(_0, _1, _2) }
};

const _: () = { use machinery::patch::apply::ApplyError as T_;
    fn members_(value: &T_) { members!(value, [T_::Conflicts { 0: machinery::patch::apply::Conflicts }, T_::BadRequest { 0: String }, T_::Internal { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use machinery::patch::apply::Conflict as T_;
    fn CAUSE() -> &'static str { T_::CAUSE }
    fn cause_message(_0: &T_) -> String { T_::cause_message(_0) }
    fn members_(value: &T_) { members!(value, [T_ { manager: String, path: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::patch::apply::Conflicts as T_;
    fn list(_0: &T_) -> Vec<machinery::patch::apply::Conflict> { T_::list(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use machinery::patch::apply::FieldFilter as T_;
    fn except_fields(_0: &[&[&str]]) -> T_ { T_::except_fields(_0) }
    fn members_(value: &T_) { members!(value, [T_::All {}, T_::Except { 0: machinery::patch::apply::FieldSet }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::patch::apply::FieldSet as T_;
    fn contains(_0: &T_, _1: &[machinery::patch::apply::PathElement]) -> bool { T_::contains(_0, _1) }
    fn insert(_0: &mut T_, _1: &[machinery::patch::apply::PathElement]) { T_::insert(_0, _1) }
    fn intersection(_0: &T_, _1: &T_) -> T_ { T_::intersection(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn merge(_0: &mut T_, _1: T_) { T_::merge(_0, _1) }
    fn of_fields(_0: &[&[&str]]) -> T_ { T_::of_fields(_0) }
    fn paths(_0: &T_) -> Vec<String> { T_::paths(_0) }
    fn subtract(_0: &mut T_, _1: &T_) { T_::subtract(_0, _1) }
    fn subtract_recursively(_0: &mut T_, _1: &T_) { T_::subtract_recursively(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::patch::apply::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_::Apply {}, T_::Update {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use machinery::patch::apply::PathElement as T_;
    fn members_(value: &T_) { members!(value, [T_::Field { 0: smol_str::SmolStr }, T_::Key { 0: Vec<(smol_str::SmolStr, json::Value)> }, T_::Value { 0: json::Value }, T_::Index { 0: i64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Display {}
};

const _: () = { use machinery::patch::apply::Request as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { schema: &'a machinery::schema::Schema, type_id: machinery::schema::TypeId, api_version: &'a str, manager: &'a str, subresource: &'a str, now: &'a str, filter: &'a machinery::patch::apply::FieldFilter }]) }
};

const _: () = { use machinery::patch::depth as T_;
    const _: () = { use machinery::patch::depth::{nests_at_most}; };
    fn nests_at_most(_0: &json::Value, _1: usize, _2: &mut usize) -> bool { T_::nests_at_most(_0, _1, _2) }
};

const _: () = { use machinery::patch::json as T_;
    const _: () = { use machinery::patch::json::{JsonPatchError, UNPROCESSABLE_MESSAGE, apply}; };
    fn UNPROCESSABLE_MESSAGE() { let _: &str = T_::UNPROCESSABLE_MESSAGE; }
    fn apply(_0: &json::Value, _1: &json::Value) -> Result<json::Value, machinery::patch::json::JsonPatchError> { T_::apply(_0, _1) }
};

const _: () = { use machinery::patch::json::JsonPatchError as T_;
    fn is_failed_test(_0: &T_) -> bool { T_::is_failed_test(_0) }
    fn members_(value: &T_) { members!(value, [T_::Decode { 0: String }, T_::TooManyOperations { 0: usize }, T_::DoesNotApply { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use machinery::patch::limits as T_;
    const _: () = { use machinery::patch::limits::{MAX_ANNOTATION_BYTES, MAX_APPLY_PROBLEMS, MAX_DUPLICATE_FIELDS, MAX_JSON_PATCH_COPY_BYTES, MAX_JSON_PATCH_DEPTH, MAX_JSON_PATCH_OPERATIONS, MAX_JSON_PATCH_WORK, MAX_MANAGER_BYTES, MAX_OWNED_DEPTH, MAX_PATCH_DEPTH, MAX_UPDATE_MANAGERS}; };
    fn MAX_ANNOTATION_BYTES() { let _: usize = T_::MAX_ANNOTATION_BYTES; }
    fn MAX_APPLY_PROBLEMS() { let _: usize = T_::MAX_APPLY_PROBLEMS; }
    fn MAX_DUPLICATE_FIELDS() { let _: usize = T_::MAX_DUPLICATE_FIELDS; }
    fn MAX_JSON_PATCH_COPY_BYTES() { let _: usize = T_::MAX_JSON_PATCH_COPY_BYTES; }
    fn MAX_JSON_PATCH_DEPTH() { let _: usize = T_::MAX_JSON_PATCH_DEPTH; }
    fn MAX_JSON_PATCH_OPERATIONS() { let _: usize = T_::MAX_JSON_PATCH_OPERATIONS; }
    fn MAX_JSON_PATCH_WORK() { let _: usize = T_::MAX_JSON_PATCH_WORK; }
    fn MAX_MANAGER_BYTES() { let _: usize = T_::MAX_MANAGER_BYTES; }
    fn MAX_OWNED_DEPTH() { let _: usize = T_::MAX_OWNED_DEPTH; }
    fn MAX_PATCH_DEPTH() { let _: usize = T_::MAX_PATCH_DEPTH; }
    fn MAX_UPDATE_MANAGERS() { let _: usize = T_::MAX_UPDATE_MANAGERS; }
};

const _: () = { use machinery::patch::merge as T_;
    const _: () = { use machinery::patch::merge::{MergePatchError, apply, diff}; };
    fn apply(_0: &mut json::Value, _1: json::Value) -> Result<(), machinery::patch::merge::MergePatchError> { T_::apply(_0, _1) }
    fn diff(_0: &json::Value, _1: &json::Value) -> Option<json::Value> { T_::diff(_0, _1) }
};

const _: () = { use machinery::patch::merge::MergePatchError as T_;
    fn members_(value: &T_) { members!(value, [T_::NotAnObject { 0: &'static str }, T_::TooDeep {}, T_::Null {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use machinery::patch::strategic as T_;
    const _: () = { use machinery::patch::strategic::{StrategicError, apply, conversion_problem}; };
    fn apply(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: json::Value, _3: json::Value) -> Result<json::Value, machinery::patch::strategic::StrategicError> { T_::apply(_0, _1, _2, _3) }
    fn conversion_problem(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &json::Value) -> Option<String> { T_::conversion_problem(_0, _1, _2) }
};

const _: () = { use machinery::patch::strategic::StrategicError as T_;
    fn members_(value: &T_) { members!(value, [T_::BadRequest { 0: String }, T_::Unprocessable { 0: String }, T_::Internal { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use machinery::request as T_;
    const _: () = { use machinery::request::{field_selector, label_selector, negotiation, options, path, query}; };
};

const _: () = { use machinery::request::field_selector as T_;
    const _: () = { use machinery::request::field_selector::{FieldRequirement, FieldSelector}; };
};

const _: () = { use machinery::request::field_selector::FieldRequirement as T_;
    fn members_(value: &T_) { members!(value, [T_ { field: String, equal: bool, value: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::field_selector::FieldSelector as T_;
    fn exact<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::exact(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn matches(_0: &T_, _1: impl Fn(&str) -> String) -> bool { T_::matches(_0, _1) }
    fn parse(_0: &str) -> Result<T_, machinery::status::ApiError> { T_::parse(_0) }
    fn requirements<'this>(_0: &'this T_) -> &'this [machinery::request::field_selector::FieldRequirement] { T_::requirements(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::label_selector as T_;
    const _: () = { use machinery::request::label_selector::{LabelSelector}; };
};

const _: () = { use machinery::request::label_selector::LabelSelector as T_;
    fn exact<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact(_0) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn matches_value(_0: &T_, _1: Option<&json::Map>) -> bool { T_::matches_value(_0, _1) }
    fn parse(_0: &str) -> Result<T_, machinery::status::ApiError> { T_::parse(_0) }
    fn required<'this>(_0: &'this T_) -> impl Iterator<Item = (&'this str, Option<&'this [String]>)> { T_::required(_0) }
    fn to_requirements(_0: &T_) -> Vec<json::Value> { T_::to_requirements(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::negotiation as T_;
    const _: () = { use machinery::request::negotiation::{CBOR, Encoding, MetaVersion, Offer, Representation, Shape, bodies, negotiate}; };
    fn CBOR() { let _: &str = T_::CBOR; }
    fn bodies() -> Vec<&'static str> { T_::bodies() }
    fn negotiate(_0: &str, _1: machinery::request::negotiation::Offer) -> Result<machinery::request::negotiation::Representation, machinery::status::ApiError> { T_::negotiate(_0, _1) }
};

const _: () = { use machinery::request::negotiation::Encoding as T_;
    fn content_type(_0: T_) -> &'static str { T_::content_type(_0) }
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Yaml {}, T_::Protobuf {}, T_::Cbor {}]) }
    fn stream_content_type(_0: T_) -> &'static str { T_::stream_content_type(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::negotiation::MetaVersion as T_;
    fn group_version(_0: T_) -> &'static str { T_::group_version(_0) }
    fn members_(value: &T_) { members!(value, [T_::V1 {}, T_::V1Beta1 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::negotiation::Offer as T_;
    fn members_(value: &T_) { members!(value, [T_::Resource {}, T_::Custom {}, T_::Watch {}, T_::Document {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::negotiation::Representation as T_;
    fn members_(value: &T_) { members!(value, [T_ { encoding: machinery::request::negotiation::Encoding, shape: machinery::request::negotiation::Shape, pretty: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::negotiation::Shape as T_;
    fn members_(value: &T_) { members!(value, [T_::Object {}, T_::Table { 0: machinery::request::negotiation::MetaVersion }, T_::PartialMetadata { 0: machinery::request::negotiation::MetaVersion }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::options as T_;
    const _: () = { use machinery::request::options::{DeleteOptions, FieldValidation, ListOptions, Propagation, VersionMatch, WriteOptions, parse_version, read_resource_version}; };
    fn parse_version(_0: &str) -> Option<i64> { T_::parse_version(_0) }
    fn read_resource_version(_0: &str) -> Result<Option<i64>, machinery::status::ApiError> { T_::read_resource_version(_0) }
};

const _: () = { use machinery::request::options::DeleteOptions as T_;
    fn from_body(_0: &json::Value) -> Result<T_, machinery::status::ApiError> { T_::from_body(_0) }
    fn from_query(_0: &machinery::request::query::Query) -> Result<T_, machinery::status::ApiError> { T_::from_query(_0) }
    fn members_(value: &T_) { members!(value, [T_ { grace_period_seconds: Option<i64>, uid: Option<String>, resource_version: Option<String>, propagation: Option<machinery::request::options::Propagation>, dry_run: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::options::FieldValidation as T_;
    fn members_(value: &T_) { members!(value, [T_::Ignore {}, T_::Warn {}, T_::Strict {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::options::ListOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { labels: machinery::request::label_selector::LabelSelector, fields: machinery::request::field_selector::FieldSelector, limit: usize, continue_token: String, resource_version: Option<i64>, version_match: Option<machinery::request::options::VersionMatch>, timeout_seconds: Option<u64>, allow_bookmarks: bool, send_initial_events: bool }]) }
    fn read(_0: &machinery::request::query::Query, _1: bool) -> Result<T_, machinery::status::ApiError> { T_::read(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::options::Propagation as T_;
    fn members_(value: &T_) { members!(value, [T_::Orphan {}, T_::Background {}, T_::Foreground {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::options::VersionMatch as T_;
    fn members_(value: &T_) { members!(value, [T_::Exact {}, T_::NotOlderThan {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::options::WriteOptions as T_;
    fn field_manager_or_agent(_0: &T_, _1: &http::header::HeaderMap) -> String { T_::field_manager_or_agent(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { dry_run: bool, field_manager: String, field_validation: machinery::request::options::FieldValidation, force: bool }]) }
    fn read(_0: &machinery::request::query::Query, _1: &str) -> Result<T_, machinery::status::ApiError> { T_::read(_0, _1) }
    fn read_patch(_0: &machinery::request::query::Query, _1: bool) -> Result<T_, machinery::status::ApiError> { T_::read_patch(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::path as T_;
    const _: () = { use machinery::request::path::{RequestInfo, parse, percent_decode}; };
    fn parse(_0: &http::Method, _1: &str, _2: bool, _3: Option<&str>) -> machinery::request::path::RequestInfo { T_::parse(_0, _1, _2, _3) }
    fn percent_decode(_0: &str) -> String { T_::percent_decode(_0) }
};

const _: () = { use machinery::request::path::RequestInfo as T_;
    fn group_version(_0: &T_) -> String { T_::group_version(_0) }
    fn members_(value: &T_) { members!(value, [T_ { verb: &'static str, is_resource: bool, group: smol_str::SmolStr, version: smol_str::SmolStr, resource: smol_str::SmolStr, subresource: smol_str::SmolStr, namespace: smol_str::SmolStr, name: smol_str::SmolStr, path: String, surplus: bool, malformed: bool, legacy_watch: bool }]) }
    fn resource_and_subresource(_0: &T_) -> String { T_::resource_and_subresource(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::request::query as T_;
    const _: () = { use machinery::request::query::{Query}; };
};

const _: () = { use machinery::request::query::Query as T_;
    fn all<'a>(_0: &'a T_, _1: &'a str) -> impl Iterator<Item = &'a str> { T_::all(_0, _1) }
    fn boolean(_0: &T_, _1: &str) -> Option<bool> { T_::boolean(_0, _1) }
    fn get<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::get(_0, _1) }
    fn integer(_0: &T_, _1: &str) -> Result<Option<i64>, machinery::status::ApiError> { T_::integer(_0, _1) }
    fn parse(_0: &str) -> T_ { T_::parse(_0) }
    fn text<'this>(_0: &'this T_, _1: &str) -> &'this str { T_::text(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::schema as T_;
    const _: () = { use machinery::schema::{Field, FieldKind, GroupVersionKind, ListKind, Names, Resource, RuntimeConfig, Schema, SchemaOr, Subresource, TableError, TypeDef, TypeId, published, quantity, timestamp}; };
};

const _: () = { use machinery::schema::Field as T_;
    fn is_always_written(_0: &T_) -> bool { T_::is_always_written(_0) }
    fn members_(value: &T_) { members!(value, [T_ { json_name: String, kind: machinery::schema::FieldKind, required: bool, by_value: bool, always_written: bool, omitted: bool, protobuf: u32, protobuf_outer: Vec<u32>, patch_merge_key: Option<String>, patch_merge: bool, patch_retain_keys: bool }]) }
    fn new(_0: impl Into<String>, _1: machinery::schema::FieldKind) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use machinery::schema::FieldKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Boolean {}, T_::Int32 {}, T_::Int64 {}, T_::Double {}, T_::String {}, T_::Bytes {}, T_::Time {}, T_::MicroTime {}, T_::Quantity {}, T_::IntOrString {}, T_::Any {}, T_::SchemaOr { 0: machinery::schema::SchemaOr, 1: machinery::schema::TypeId }, T_::Struct { 0: machinery::schema::TypeId }, T_::List { 0: machinery::schema::ListKind, 1: Box<T_> }, T_::Map { atomic: bool, value: Box<T_> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::schema::GroupVersionKind as T_;
    fn members_(value: &T_) { members!(value, [T_ { group: String, version: String, kind: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use machinery::schema::ListKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Atomic {}, T_::Set {}, T_::Map { 0: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::schema::Names as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use machinery::schema::Resource as T_;
    fn gvk(_0: &T_) -> machinery::schema::GroupVersionKind { T_::gvk(_0) }
    fn members_(value: &T_) { members!(value, [T_ { group: String, version: String, plural: String, singular: String, kind: String, namespaced: bool, short_names: Vec<String>, categories: Vec<String>, verbs: Vec<String>, subresources: Vec<machinery::schema::Subresource>, storage_prefix: String, type_id: machinery::schema::TypeId, stored_as: machinery::schema::GroupVersionKind, stored: bool, served: bool, on_request: bool, field_selectors: Vec<String> }]) }
    fn subresource<'this>(_0: &'this T_, _1: &str) -> Option<&'this machinery::schema::Subresource> { T_::subresource(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use machinery::schema::RuntimeConfig as T_;
    fn parse(_0: &[String]) -> Result<T_, String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::schema::Schema as T_;
    fn builtin() -> &'static T_ { T_::builtin() }
    fn choose(_0: machinery::schema::RuntimeConfig) { T_::choose(_0) }
    fn new(_0: Vec<Arc<machinery::schema::TypeDef>>, _1: Vec<Arc<machinery::schema::Resource>>) -> T_ { T_::new(_0, _1) }
    fn parse(_0: &[&str], _1: &str) -> Result<T_, machinery::schema::TableError> { T_::parse(_0, _1) }
    fn resource<'this>(_0: &'this T_, _1: &str, _2: &str, _3: &str) -> Option<&'this Arc<machinery::schema::Resource>> { T_::resource(_0, _1, _2, _3) }
    fn resources<'this>(_0: &'this T_) -> &'this [Arc<machinery::schema::Resource>] { T_::resources(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn type_def<'this>(_0: &'this T_, _1: machinery::schema::TypeId) -> &'this Arc<machinery::schema::TypeDef> { T_::type_def(_0, _1) }
    fn type_named(_0: &T_, _1: &str) -> Option<machinery::schema::TypeId> { T_::type_named(_0, _1) }
    fn type_of_kind(_0: &T_, _1: &machinery::schema::GroupVersionKind) -> Option<machinery::schema::TypeId> { T_::type_of_kind(_0, _1) }
    fn types<'this>(_0: &'this T_) -> &'this [Arc<machinery::schema::TypeDef>] { T_::types(_0) }
    fn with_key_defaults(_0: T_, _1: Vec<(machinery::schema::TypeId, String, json::Value)>) -> T_ { T_::with_key_defaults(_0, _1) }
};

const _: () = { use machinery::schema::SchemaOr as T_;
    fn members_(value: &T_) { members!(value, [T_::Array {}, T_::Boolean {}, T_::Strings {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::schema::Subresource as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, kind: machinery::schema::GroupVersionKind, verbs: Vec<String>, served: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use machinery::schema::TableError as T_;
    fn members_(value: &T_) { members!(value, [T_ { line: usize, problem: String }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use machinery::schema::TypeDef as T_;
    fn field<'this>(_0: &'this T_, _1: &str) -> Option<&'this machinery::schema::Field> { T_::field(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, fields: Vec<machinery::schema::Field>, gvk: Option<machinery::schema::GroupVersionKind>, atomic: bool, open: bool, names: machinery::schema::Names }]) }
    fn position(_0: &T_, _1: &str) -> Option<usize> { T_::position(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use machinery::schema::TypeId as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use machinery::schema::published as T_;
    const _: () = { use machinery::schema::published::{default_of, enum_of}; };
    fn default_of(_0: &machinery::schema::TypeDef, _1: &machinery::schema::Field) -> Option<json::Value> { T_::default_of(_0, _1) }
    fn enum_of(_0: &machinery::schema::TypeDef, _1: &machinery::schema::Field) -> Option<json::Value> { T_::enum_of(_0, _1) }
};

const _: () = { use machinery::schema::quantity as T_;
    const _: () = { use machinery::schema::quantity::{Quantity, QuantityError}; };
};

const _: () = { use machinery::schema::timestamp as T_;
    const _: () = { use machinery::schema::timestamp::{Precision, Timestamp}; };
};

const _: () = { use machinery::schema::timestamp::Precision as T_;
    fn members_(value: &T_) { members!(value, [T_::Seconds {}, T_::Micros {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::schema::timestamp::Timestamp as T_;
    fn format(_0: T_, _1: machinery::schema::timestamp::Precision) -> String { T_::format(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { seconds: i64, nanos: u32 }]) }
    fn parse(_0: &str, _1: machinery::schema::timestamp::Precision) -> Result<T_, String> { T_::parse(_0, _1) }
    fn parse_written(_0: &str, _1: machinery::schema::timestamp::Precision) -> Option<T_> { T_::parse_written(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
    fn writable(_0: T_) -> T_ { T_::writable(_0) }
};

const _: () = { use machinery::status as T_;
    const _: () = { use machinery::status::{ApiError, FieldError, FieldErrorKind, Named, Status, quoted}; };
    fn quoted(_0: &str) -> String { T_::quoted(_0) }
};

const _: () = { use machinery::status::ApiError as T_;
    fn already_exists(_0: machinery::status::Named<'_>, _1: &str) -> T_ { T_::already_exists(_0, _1) }
    fn bad_request(_0: impl Into<String>) -> T_ { T_::bad_request(_0) }
    fn code(_0: &T_) -> http::StatusCode { T_::code(_0) }
    fn conflict(_0: machinery::status::Named<'_>, _1: &str, _2: &str) -> T_ { T_::conflict(_0, _1, _2) }
    fn expired(_0: impl Into<String>) -> T_ { T_::expired(_0) }
    fn forbidden(_0: machinery::status::Named<'_>, _1: &str, _2: &str) -> T_ { T_::forbidden(_0, _1, _2) }
    fn forbidden_path(_0: String) -> T_ { T_::forbidden_path(_0) }
    fn internal(_0: impl Into<String>) -> T_ { T_::internal(_0) }
    fn internal_error(_0: &str) -> T_ { T_::internal_error(_0) }
    fn invalid(_0: machinery::status::Named<'_>, _1: &str, _2: &[machinery::status::FieldError]) -> T_ { T_::invalid(_0, _1, _2) }
    fn method_not_allowed() -> T_ { T_::method_not_allowed() }
    fn modified(_0: machinery::status::Named<'_>, _1: &str) -> T_ { T_::modified(_0, _1) }
    fn new(_0: http::StatusCode, _1: &'static str, _2: impl Into<String>) -> T_ { T_::new(_0, _1, _2) }
    fn no_such_path() -> T_ { T_::no_such_path() }
    fn not_acceptable(_0: &[&str]) -> T_ { T_::not_acceptable(_0) }
    fn not_found(_0: machinery::status::Named<'_>, _1: &str) -> T_ { T_::not_found(_0, _1) }
    fn prefixed(_0: T_, _1: &str) -> T_ { T_::prefixed(_0, _1) }
    fn status<'this>(_0: &'this T_) -> &'this machinery::status::Status { T_::status(_0) }
    fn timeout(_0: impl Into<String>, _1: u32) -> T_ { T_::timeout(_0, _1) }
    fn to_value(_0: &T_) -> json::Value { T_::to_value(_0) }
    fn too_large(_0: usize) -> T_ { T_::too_large(_0) }
    fn too_large_version(_0: i64, _1: i64) -> T_ { T_::too_large_version(_0, _1) }
    fn too_many_requests(_0: impl Into<String>, _1: u32) -> T_ { T_::too_many_requests(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + std::fmt::Display {}
    fn unauthorized() -> T_ { T_::unauthorized() }
    fn unsupported_media_type(_0: &[&str]) -> T_ { T_::unsupported_media_type(_0) }
    fn with_continue(_0: T_, _1: String) -> T_ { T_::with_continue(_0, _1) }
    fn with_details(_0: T_, _1: json::Map) -> T_ { T_::with_details(_0, _1) }
    fn with_reason(_0: u16, _1: String, _2: String) -> T_ { T_::with_reason(_0, _1, _2) }
    fn without_a_free_name(_0: T_) -> T_ { T_::without_a_free_name(_0) }
};

const _: () = { use machinery::status::FieldError as T_;
    fn duplicate(_0: impl Into<String>, _1: impl Into<json::Value>) -> T_ { T_::duplicate(_0, _1) }
    fn duplicate_raw(_0: impl Into<String>, _1: &str, _2: &str) -> T_ { T_::duplicate_raw(_0, _1, _2) }
    fn forbidden(_0: impl Into<String>, _1: impl std::fmt::Display) -> T_ { T_::forbidden(_0, _1) }
    fn internal(_0: impl Into<String>, _1: impl std::fmt::Display) -> T_ { T_::internal(_0, _1) }
    fn invalid(_0: impl Into<String>, _1: impl Into<json::Value>, _2: impl std::fmt::Display) -> T_ { T_::invalid(_0, _1, _2) }
    fn invalid_raw(_0: impl Into<String>, _1: &str, _2: impl std::fmt::Display) -> T_ { T_::invalid_raw(_0, _1, _2) }
    fn invalid_without_value(_0: impl Into<String>, _1: impl std::fmt::Display) -> T_ { T_::invalid_without_value(_0, _1) }
    fn is_structural(_0: &T_) -> bool { T_::is_structural(_0) }
    fn members_(value: &T_) { members!(value, [T_ { field: String; .. }]) }
    fn message(_0: &T_) -> String { T_::message(_0) }
    fn not_found(_0: impl Into<String>, _1: impl Into<json::Value>) -> T_ { T_::not_found(_0, _1) }
    fn not_found_because(_0: impl Into<String>, _1: impl Into<json::Value>, _2: &str) -> T_ { T_::not_found_because(_0, _1, _2) }
    fn not_supported(_0: impl Into<String>, _1: impl Into<json::Value>, _2: &[&str]) -> T_ { T_::not_supported(_0, _1, _2) }
    fn not_supported_raw(_0: impl Into<String>, _1: &str, _2: &[&str]) -> T_ { T_::not_supported_raw(_0, _1, _2) }
    fn required(_0: impl Into<String>, _1: &str) -> T_ { T_::required(_0, _1) }
    fn too_long(_0: impl Into<String>, _1: usize) -> T_ { T_::too_long(_0, _1) }
    fn too_many(_0: impl Into<String>, _1: usize, _2: usize) -> T_ { T_::too_many(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
    fn type_invalid(_0: impl Into<String>, _1: &str, _2: impl std::fmt::Display) -> T_ { T_::type_invalid(_0, _1, _2) }
};

const _: () = { use machinery::status::FieldErrorKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Required {}, T_::Invalid {}, T_::NotSupported {}, T_::Forbidden {}, T_::Duplicate {}, T_::NotFound {}, T_::TooLong {}, T_::TooMany {}, T_::TypeInvalid {}, T_::Internal {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use machinery::status::Named as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, kind: &'a str }]) }
    fn qualified<'own>(_0: &T_<'own>) -> String { <T_<'own>>::qualified(_0) }
};

const _: () = { use machinery::status::Status as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: u16, reason: std::borrow::Cow<'static, str>, message: String, details: Option<json::Map>, retry_after_seconds: Option<u32>, continue_token: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use machinery::value as T_;
    const _: () = { use machinery::value::{PROTOBUF_PREFIX, Splice, ValueError, decode, encode, set_revision, write_json}; };
    fn PROTOBUF_PREFIX() { let _: &[u8] = T_::PROTOBUF_PREFIX; }
    fn decode(_0: &[u8], _1: &[u8], _2: i64) -> Result<machinery::object::Object, machinery::value::ValueError> { T_::decode(_0, _1, _2) }
    fn encode(_0: &machinery::object::Object) -> Bytes { T_::encode(_0) }
    fn set_revision(_0: &mut machinery::object::Object, _1: i64) { T_::set_revision(_0, _1) }
    fn write_json(_0: &machinery::object::Object, _1: &mut Vec<u8>) { T_::write_json(_0, _1) }
};

const _: () = { use machinery::value::Splice as T_;
    fn append(_0: &T_, _1: &[u8], _2: i64, _3: bool, _4: &mut impl bytes::BufMut) -> bool { T_::append(_0, _1, _2, _3, _4) }
    fn new(_0: &str, _1: &str) -> T_ { T_::new(_0, _1) }
    fn rest<'a>(_0: &T_, _1: &'a [u8]) -> Option<&'a [u8]> { T_::rest(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn write(_0: &T_, _1: &[u8], _2: i64, _3: bool, _4: &mut bytes::BytesMut) -> bool { T_::write(_0, _1, _2, _3, _4) }
};

const _: () = { use machinery::value::ValueError as T_;
    fn members_(value: &T_) { members!(value, [T_::Malformed { key: String, why: String }, T_::Protobuf { key: String }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use machinery::gates as T_;
    const _: () = { use machinery::gates::{Gates}; };
};

const _: () = { use machinery::gates::Gates as T_;
    fn is_on() { let _ = T_::is_on; }
};

const _: () = { use machinery::limits as T_;
    const _: () = { use machinery::limits::{ANNOTATION_BYTES, SELECTOR_BYTES}; };
};

const _: () = { use machinery::request::negotiation as T_;
    const _: () = { use machinery::request::negotiation::{CBOR, Encoding, MetaVersion, Offer, Representation, Shape, body_types, representation}; };
    fn body_types(_0: machinery::gates::Gates) -> Vec<&'static str> { T_::body_types(_0) }
    fn representation(_0: &str, _1: machinery::request::negotiation::Offer, _2: machinery::gates::Gates) -> Result<machinery::request::negotiation::Representation, machinery::status::ApiError> { T_::representation(_0, _1, _2) }
};

const _: () = { use machinery::schema::Field as T_;
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};
