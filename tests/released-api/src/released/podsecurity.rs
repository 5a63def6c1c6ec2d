// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_podsecurity as T_;
    const _: () = { use podsecurity::{BadLabel, Level, LevelVersion, Policy, Version, Violation, detailed, evaluate, reasons}; };
    fn detailed(_0: &[podsecurity::Violation]) -> String { T_::detailed(_0) }
    fn evaluate(_0: podsecurity::LevelVersion, _1: &json::Value, _2: &json::Value) -> Vec<podsecurity::Violation> { T_::evaluate(_0, _1, _2) }
    fn reasons(_0: &[podsecurity::Violation]) -> String { T_::reasons(_0) }
};

const _: () = { use podsecurity::BadLabel as T_;
    fn members_(value: &T_) { members!(value, [T_ { label: String, value: String, why: &'static str }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use podsecurity::Level as T_;
    fn members_(value: &T_) { members!(value, [T_::Privileged {}, T_::Baseline {}, T_::Restricted {}]) }
    fn parse(_0: &str) -> Result<T_, &'static str> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Display {}
};

const _: () = { use podsecurity::LevelVersion as T_;
    fn PRIVILEGED() -> T_ { T_::PRIVILEGED }
    fn members_(value: &T_) { members!(value, [T_ { level: podsecurity::Level, version: podsecurity::Version }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use podsecurity::Policy as T_;
    fn exemption_warning(_0: &T_, _1: &str, _2: Option<&json::Map>, _3: &T_) -> Option<String> { T_::exemption_warning(_0, _1, _2, _3) }
    fn is_fully_privileged(_0: &T_) -> bool { T_::is_fully_privileged(_0) }
    fn members_(value: &T_) { members!(value, [T_ { enforce: podsecurity::LevelVersion, audit: podsecurity::LevelVersion, warn: podsecurity::LevelVersion }]) }
    fn of_labels(_0: Option<&json::Map>, _1: T_) -> (T_, Vec<podsecurity::BadLabel>) { T_::of_labels(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use podsecurity::Version as T_;
    fn members_(value: &T_) { members!(value, [T_::Minor { 0: u64 }, T_::Latest {}]) }
    fn parse(_0: &str) -> Result<T_, &'static str> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Display {}
};

const _: () = { use podsecurity::Violation as T_;
    fn members_(value: &T_) { members!(value, [T_ { reason: &'static str, detail: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};
