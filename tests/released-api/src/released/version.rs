// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_version as T_;
    const _: () = { use version::{VERSION, version}; };
    fn VERSION() { let _: &str = T_::VERSION; }
};
