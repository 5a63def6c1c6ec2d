//! Names every public module and item of release 0.1.0, and the fields, variants and methods of
//! its non-generic types. If this file stops compiling, a released program breaks: add an alias to
//! the `compat` module of the crate instead of editing this list.

#![allow(deprecated, unused_imports)]

#[rustfmt::skip]
mod members;
#[rustfmt::skip]
mod paths;
