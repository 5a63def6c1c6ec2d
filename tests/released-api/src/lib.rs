//! Uses every public item of the releases as a program could: each path, each function with its
//! signature, each field and variant with its type, and the traits that types implement.
//!
//! If this stops compiling, a released program breaks. Keep the old item, in the `compat` module of
//! its crate if it has been replaced. `generate.py` writes `released`, which is never edited.

#![allow(dead_code, deprecated, non_snake_case, unsafe_code, unused, clippy::all)]
#![allow(irrefutable_let_patterns, mismatched_lifetime_syntaxes, clippy::large_futures)]

use std::fmt::Debug;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mainstay_apiserver as apiserver;
use mainstay_bbolt as bbolt;
use mainstay_bench as bench;
use mainstay_cel as cel;
use mainstay_descriptions as descriptions;
use mainstay_duration as duration;
use mainstay_encryption as encryption;
use mainstay_engine as engine;
use mainstay_etcd as etcd;
use mainstay_fairness as fairness;
use mainstay_gate as gate;
use mainstay_grpc as grpc;
use mainstay_join as join;
use mainstay_json as json;
use mainstay_jwt as jwt;
use mainstay_kube as kube;
use mainstay_location as location;
use mainstay_machinery as machinery;
use mainstay_net as net;
use mainstay_podsecurity as podsecurity;
use mainstay_proto as proto;
use mainstay_raft as raft;
use mainstay_request as request;
use mainstay_resources as resources;
use mainstay_runtime as runtime;
use mainstay_simulation as simulation;
use mainstay_test_support as test_support;
use mainstay_tests as tests;
use mainstay_tools as tools;
use mainstay_version as version;

/// Matches `value` against its struct or all variants of its enum, and checks the fields' types.
/// Without `..` or `_`, it also fails when there is a new field or variant.
macro_rules! members {
    ($value:ident, [$($path:path { $($field:tt: $type:ty),* $(; $rest:tt)? }),*] $($other:pat)?) => {
        match *$value {
            $($path { $($field: _,)* $($rest)? } => {
                $(if let $path { $field: field, .. } = $value {
                    let _: *const $type = &raw const *field;
                })*
            })*
            $($other => {})?
        }
    };
}

#[rustfmt::skip]
mod released;
