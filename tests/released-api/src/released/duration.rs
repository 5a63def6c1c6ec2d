// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_duration as T_;
    const _: () = { use duration::{Error, nanoseconds, parse}; };
    fn nanoseconds(_0: &str) -> Result<i64, duration::Error<'_>> { T_::nanoseconds(_0) }
    fn parse(_0: &str) -> Result<Duration, String> { T_::parse(_0) }
};

const _: () = { use duration::Error as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Invalid {}, T_::MissingUnit {}, T_::UnknownUnit { 0: &'a str }]) }
};
