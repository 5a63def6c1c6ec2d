// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_test_support as T_;
    const _: () = { use test_support::{data, data_directory, recordings, skip}; };
    fn data(_0: &str) -> Option<PathBuf> { T_::data(_0) }
    fn data_directory() -> PathBuf { T_::data_directory() }
    fn skip(_0: &str, _1: impl std::fmt::Display) { T_::skip(_0, _1) }
};

const _: () = { use test_support::recordings as T_;
    const _: () = { use test_support::recordings::{Exchange, exchanges, first_difference, report, scenario_texts, shared}; };
    fn exchanges(_0: &[&str]) -> Vec<test_support::recordings::Exchange> { T_::exchanges(_0) }
    fn first_difference(_0: &json::Value, _1: &json::Value, _2: &str) -> String { T_::first_difference(_0, _1, _2) }
    fn report(_0: &str, _1: usize, _2: usize) { T_::report(_0, _1, _2) }
    fn scenario_texts(_0: &[&str]) -> Vec<(String, String)> { T_::scenario_texts(_0) }
    fn shared(_0: &str) -> Option<String> { T_::shared(_0) }
};

const _: () = { use test_support::recordings::Exchange as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: String, method: String, path: String, headers: json::Value, body: Option<json::Value>, protobuf: Option<Vec<u8>>, status: u64, expect: json::Value, recorded_base64: Option<String> }]) }
    fn traits_() where T_: Send + Sync {}
};
