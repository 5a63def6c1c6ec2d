// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_json as T_;
    const _: () = { use json::{Entry, Map, Number, Place, Text, Value, from_value, json, map, to_value, write_text}; };
    fn from_value<T: serde::de::DeserializeOwned>(_0: json::Value) -> Result<T, serde_json::Error> { T_::from_value::<T>(_0) }
    fn to_value(_0: impl serde::Serialize) -> Result<json::Value, serde_json::Error> { T_::to_value(_0) }
    fn write_text(_0: &str, _1: &mut Vec<u8>) { T_::write_text(_0, _1) }
};

const _: () = { use json::Entry as T_;
    fn or_insert<'a>(_0: T_<'a>, _1: json::Value) -> &'a mut json::Value { <T_<'a>>::or_insert(_0, _1) }
    fn or_insert_with<'a>(_0: T_<'a>, _1: impl FnOnce() -> json::Value) -> &'a mut json::Value { <T_<'a>>::or_insert_with(_0, _1) }
};

const _: () = { use json::Map as T_;
    const fn new() -> T_ { T_::new() }
    fn clear(_0: &mut T_) { T_::clear(_0) }
    fn contains_key(_0: &T_, _1: &str) -> bool { T_::contains_key(_0, _1) }
    fn entry<'this>(_0: &'this mut T_, _1: impl Into<smol_str::SmolStr>) -> json::Entry<'this> { T_::entry(_0, _1) }
    fn get<'this>(_0: &'this T_, _1: &str) -> Option<&'this json::Value> { T_::get(_0, _1) }
    fn get_key_value<'this>(_0: &'this T_, _1: &str) -> Option<(&'this smol_str::SmolStr, &'this json::Value)> { T_::get_key_value(_0, _1) }
    fn get_mut<'this>(_0: &'this mut T_, _1: &str) -> Option<&'this mut json::Value> { T_::get_mut(_0, _1) }
    fn insert(_0: &mut T_, _1: impl Into<smol_str::SmolStr>, _2: json::Value) -> Option<json::Value> { T_::insert(_0, _1, _2) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn iter<'this>(_0: &'this T_) -> json::map::Iter<'this> { T_::iter(_0) }
    fn iter_mut<'this>(_0: &'this mut T_) -> json::map::IterMut<'this> { T_::iter_mut(_0) }
    fn keys<'this>(_0: &'this T_) -> impl std::iter::DoubleEndedIterator<Item = &'this smol_str::SmolStr> + std::iter::ExactSizeIterator { T_::keys(_0) }
    fn len(_0: &T_) -> usize { T_::len(_0) }
    fn remove(_0: &mut T_, _1: &str) -> Option<json::Value> { T_::remove(_0, _1) }
    fn retain(_0: &mut T_, _1: impl FnMut(&smol_str::SmolStr, &mut json::Value) -> bool) { T_::retain(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + FromIterator<(String, json::Value)> + FromIterator<(smol_str::SmolStr, json::Value)> + Hash + IntoIterator + PartialEq + Send + Sync + serde::Serialize + std::iter::Extend<(smol_str::SmolStr, json::Value)> + std::ops::Index<&'static str> + std::ops::IndexMut<&'static str>, json::Value: From<T_> {}
    fn values<'this>(_0: &'this T_) -> impl std::iter::DoubleEndedIterator<Item = &'this json::Value> + std::iter::ExactSizeIterator { T_::values(_0) }
    fn values_mut<'this>(_0: &'this mut T_) -> impl std::iter::DoubleEndedIterator<Item = &'this mut json::Value> + std::iter::ExactSizeIterator { T_::values_mut(_0) }
    fn with_capacity(_0: usize) -> T_ { T_::with_capacity(_0) }
    fn write(_0: &T_, _1: &mut Vec<u8>) { T_::write(_0, _1) }
};

const _: () = { use json::Place as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn find(self: Self, _: &json::Value) -> Option<&json::Value> { panic!() } fn find_mut(self: Self, _: &mut json::Value) -> Option<&mut json::Value> { panic!() } fn find_or_insert(self: Self, _: &mut json::Value) -> &mut json::Value { panic!() } } };
};

const _: () = { use json::Value as T_;
    fn as_array<'this>(_0: &'this T_) -> Option<&'this Vec<T_>> { T_::as_array(_0) }
    fn as_array_mut<'this>(_0: &'this mut T_) -> Option<&'this mut Vec<T_>> { T_::as_array_mut(_0) }
    fn as_bool(_0: &T_) -> Option<bool> { T_::as_bool(_0) }
    fn as_f64(_0: &T_) -> Option<f64> { T_::as_f64(_0) }
    fn as_i64(_0: &T_) -> Option<i64> { T_::as_i64(_0) }
    fn as_number<'this>(_0: &'this T_) -> Option<&'this serde_json::Number> { T_::as_number(_0) }
    fn as_object<'this>(_0: &'this T_) -> Option<&'this json::Map> { T_::as_object(_0) }
    fn as_object_mut<'this>(_0: &'this mut T_) -> Option<&'this mut json::Map> { T_::as_object_mut(_0) }
    fn as_str<'this>(_0: &'this T_) -> Option<&'this str> { T_::as_str(_0) }
    fn as_u64(_0: &T_) -> Option<u64> { T_::as_u64(_0) }
    fn get<'this>(_0: &'this T_, _1: impl json::Place) -> Option<&'this T_> { T_::get(_0, _1) }
    fn get_mut<'this>(_0: &'this mut T_, _1: impl json::Place) -> Option<&'this mut T_> { T_::get_mut(_0, _1) }
    fn is_array(_0: &T_) -> bool { T_::is_array(_0) }
    fn is_boolean(_0: &T_) -> bool { T_::is_boolean(_0) }
    fn is_null(_0: &T_) -> bool { T_::is_null(_0) }
    fn is_number(_0: &T_) -> bool { T_::is_number(_0) }
    fn is_object(_0: &T_) -> bool { T_::is_object(_0) }
    fn is_string(_0: &T_) -> bool { T_::is_string(_0) }
    fn members_(value: &T_) { members!(value, [T_::Null {}, T_::Bool { 0: bool }, T_::Number { 0: serde_json::Number }, T_::String { 0: smol_str::SmolStr }, T_::Array { 0: Vec<T_> }, T_::Object { 0: json::Map }]) }
    fn pointer<'this>(_0: &'this T_, _1: &str) -> Option<&'this T_> { T_::pointer(_0, _1) }
    fn pointer_mut<'this>(_0: &'this mut T_, _1: &str) -> Option<&'this mut T_> { T_::pointer_mut(_0, _1) }
    fn take(_0: &mut T_) -> T_ { T_::take(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + From<&'static String> + From<&'static str> + From<String> + From<bool> + From<f64> + From<i32> + From<i64> + From<json::Map> + From<serde_json::Number> + From<serde_json::Value> + From<smol_str::SmolStr> + From<std::borrow::Cow<'static, str>> + From<u16> + From<u32> + From<u64> + From<usize> + Hash + PartialEq + PartialEq<&'static str> + PartialEq<String> + PartialEq<bool> + PartialEq<f64> + PartialEq<i32> + PartialEq<i64> + PartialEq<smol_str::SmolStr> + PartialEq<str> + PartialEq<u16> + PartialEq<u32> + PartialEq<u64> + PartialEq<usize> + Send + Sync + serde::Serialize + std::fmt::Display + std::str::FromStr, str: PartialEq<T_>, &'static str: PartialEq<T_>, String: PartialEq<T_>, smol_str::SmolStr: PartialEq<T_>, &'static T_: PartialEq<bool> + PartialEq<f64> + PartialEq<i32> + PartialEq<i64> + PartialEq<u16> + PartialEq<u32> + PartialEq<u64> + PartialEq<usize> {}
    fn write(_0: &T_, _1: &mut Vec<u8>) { T_::write(_0, _1) }
};

const _: () = { use json::map as T_;
    const _: () = { use json::map::{Entry, IntoIter, Iter, IterMut, Map}; };
};

const _: () = { use json::map::IntoIter as T_;
    fn traits_() where T_: Iterator + Send + Sync + std::iter::DoubleEndedIterator + std::iter::ExactSizeIterator {}
};

const _: () = { use mainstay_json as T_;
    const _: () = { use json::{DecodeError, Entry, Extent, Map, Number, Text, Value, ValueIndex, copy, from_value, intern, json, map, node, parser, to_value, write_text}; };
    fn intern(_0: &[u8]) -> Option<json::Map> { T_::intern(_0) }
};

const _: () = { use json::DecodeError as T_;
    fn new(_0: impl Into<String>) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use json::Extent as T_;
    fn TEXT_BYTES() -> usize { T_::TEXT_BYTES }
    fn members_(value: &T_) { members!(value, [T_ { values: usize, depth: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use json::Map as T_;
    fn derived<T: json::map::Derived + Clone>(_0: &T_, _1: impl Fn() -> T) -> T { T_::derived::<T>(_0, _1) }
    fn extent(_0: &T_, _1: usize) -> Option<json::Extent> { T_::extent(_0, _1) }
    fn is_identical(_0: &T_, _1: &T_) -> bool { T_::is_identical(_0, _1) }
    fn mark(_0: &T_) -> u32 { T_::mark(_0) }
    fn set_mark(_0: &T_, _1: u32) { T_::set_mark(_0, _1) }
};

const _: () = { use json::Value as T_;
    fn extent(_0: &T_, _1: usize) -> Option<json::Extent> { T_::extent(_0, _1) }
    fn get<'this>(_0: &'this T_, _1: impl json::ValueIndex) -> Option<&'this T_> { T_::get(_0, _1) }
    fn get_mut<'this>(_0: &'this mut T_, _1: impl json::ValueIndex) -> Option<&'this mut T_> { T_::get_mut(_0, _1) }
    fn is_identical(_0: &T_, _1: &T_) -> bool { T_::is_identical(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + From<&'static String> + From<&'static str> + From<String> + From<bool> + From<f64> + From<i32> + From<i64> + From<json::Map> + From<serde_json::Number> + From<serde_json::Value> + From<smol_str::SmolStr> + From<std::borrow::Cow<'static, str>> + From<u16> + From<u32> + From<u64> + From<usize> + Hash + PartialEq + PartialEq<&'static str> + PartialEq<String> + PartialEq<bool> + PartialEq<f64> + PartialEq<i32> + PartialEq<i64> + PartialEq<smol_str::SmolStr> + PartialEq<str> + PartialEq<u16> + PartialEq<u32> + PartialEq<u64> + PartialEq<usize> + Send + Sync + json::parser::Tree<'static> + serde::Serialize + std::fmt::Display + std::str::FromStr, str: PartialEq<T_>, &'static str: PartialEq<T_>, String: PartialEq<T_>, smol_str::SmolStr: PartialEq<T_>, &'static T_: PartialEq<bool> + PartialEq<f64> + PartialEq<i32> + PartialEq<i64> + PartialEq<u16> + PartialEq<u32> + PartialEq<u64> + PartialEq<usize> {}
};

const _: () = { use json::ValueIndex as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn find(self: Self, _: &json::Value) -> Option<&json::Value> { panic!() } fn find_mut(self: Self, _: &mut json::Value) -> Option<&mut json::Value> { panic!() } fn find_or_insert(self: Self, _: &mut json::Value) -> &mut json::Value { panic!() } } };
};

const _: () = { use json::copy as T_;
    const _: () = { use json::copy::{PIECE_BYTES, pieces}; };
    fn PIECE_BYTES() { let _: usize = T_::PIECE_BYTES; }
    fn pieces(_0: &[u8]) -> std::slice::Chunks<'_, u8> { T_::pieces(_0) }
};

const _: () = { use json::map as T_;
    const _: () = { use json::map::{Derived, Entry, Extent, IntoIter, Iter, IterMut, Map, is_same_name}; };
    fn is_same_name(_0: &str, _1: &str) -> bool { T_::is_same_name(_0, _1) }
};

const _: () = { use json::node as T_;
    const _: () = { use json::node::{Node, number}; };
    fn number(_0: &str) -> Option<serde_json::Number> { T_::number(_0) }
};

const _: () = { use json::node::Node as T_;
    fn from_value<'a>(_0: &'a json::Value) -> T_<'a> { <T_<'a>>::from_value(_0) }
    fn into_value<'a>(_0: T_<'a>) -> json::Value { <T_<'a>>::into_value(_0) }
    fn member<'this, 'a>(_0: &'this T_<'a>, _1: &str) -> Option<&'this T_<'a>> { <T_<'a>>::member(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Null {}, T_::Boolean { 0: bool }, T_::Number { 0: std::borrow::Cow<'a, str> }, T_::String { 0: std::borrow::Cow<'a, str> }, T_::List { 0: Vec<T_<'a>> }, T_::Object { 0: Vec<(std::borrow::Cow<'a, str>, T_<'a>)> }]) }
    fn to_value<'a>(_0: &T_<'a>) -> json::Value { <T_<'a>>::to_value(_0) }
    fn word<'a>(_0: &T_<'a>) -> &'static str { <T_<'a>>::word(_0) }
};

const _: () = { use json::parser as T_;
    const _: () = { use json::parser::{DEPTH, Parser, Skipped, Tree, glance, glance_at_text, may_mention, parse, parse_exact, parse_value, parse_value_interning}; };
    fn DEPTH() { let _: usize = T_::DEPTH; }
    fn glance<'p>(_0: &[u8], _1: impl IntoIterator<Item = &'p str>) -> Option<json::Value> { T_::glance(_0, _1) }
    fn glance_at_text<'p>(_0: &[u8], _1: impl IntoIterator<Item = &'p str>) -> Option<&[u8]> { T_::glance_at_text(_0, _1) }
    fn may_mention(_0: &[u8], _1: &str) -> bool { T_::may_mention(_0, _1) }
    fn parse(_0: &[u8]) -> Result<json::node::Node<'_>, json::DecodeError> { T_::parse(_0) }
    fn parse_exact(_0: &[u8], _1: Option<(usize, &str)>) -> Option<json::Value> { T_::parse_exact(_0, _1) }
    fn parse_value(_0: &[u8]) -> Result<json::Value, json::DecodeError> { T_::parse_value(_0) }
    fn parse_value_interning(_0: &[u8], _1: usize, _2: &str) -> Result<json::Value, json::DecodeError> { T_::parse_value_interning(_0, _1, _2) }
};

const _: () = { use json::parser::Parser as T_;
    fn accepts_null<'a>(_0: &mut T_<'a>) -> bool { <T_<'a>>::accepts_null(_0) }
    fn behind<'a>(_0: &T_<'a>) -> &'a [u8] { <T_<'a>>::behind(_0) }
    fn boolean<'a>(_0: &mut T_<'a>) -> Option<bool> { <T_<'a>>::boolean(_0) }
    fn goes_on<'a>(_0: &mut T_<'a>, _1: u8) -> Option<bool> { <T_<'a>>::goes_on(_0, _1) }
    fn is_at_end<'a>(_0: &mut T_<'a>) -> bool { <T_<'a>>::is_at_end(_0) }
    fn is_text<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_text(_0) }
    fn key<'a>(_0: &mut T_<'a>) -> Option<std::borrow::Cow<'a, str>> { <T_<'a>>::key(_0) }
    fn key_is<'a>(_0: &mut T_<'a>, _1: &str) -> Option<bool> { <T_<'a>>::key_is(_0, _1) }
    fn new<'a, T: json::parser::Tree<'a>>(_0: &'a [u8]) -> T_<'a, T> { <T_<'a, T>>::new(_0) }
    fn opens<'a>(_0: &mut T_<'a>, _1: u8, _2: u8) -> Option<bool> { <T_<'a>>::opens(_0, _1, _2) }
    fn skip<'a>(_0: &mut T_<'a>) -> Option<json::parser::Skipped<'a>> { <T_<'a>>::skip(_0) }
    fn text<'a>(_0: &mut T_<'a>) -> Option<std::borrow::Cow<'a, str>> { <T_<'a>>::text(_0) }
    fn whole_number<'a>(_0: &mut T_<'a>) -> Option<i64> { <T_<'a>>::whole_number(_0) }
};

const _: () = { use json::parser::Skipped as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { json: &'a [u8], is_compact: bool }]) }
};

const _: () = { use json::parser::Tree as T_;
    const _: () = { struct Own_<T>(T); impl<'a, Name_: , Any_> T_<'a> for Own_<(Name_, Any_,)> where Self: Sized { type Name = Name_; fn null() -> Self { panic!() } fn boolean(_: bool) -> Self { panic!() } fn number(_: std::borrow::Cow<'a, str>) -> Self { panic!() } fn string(_: std::borrow::Cow<'a, str>) -> Self { panic!() } fn list(_: std::vec::Drain<'_, Self>) -> Self { panic!() } fn name(_: std::borrow::Cow<'a, str>) -> Self::Name { panic!() } fn object(_: std::vec::Drain<'_, (Self::Name, Self)>) -> Self { panic!() } } };
};

const _: () = { use json::parser::Parser as T_;
    fn consumed<'a>(_0: &T_<'a>) -> &'a [u8] { <T_<'a>>::consumed(_0) }
};
