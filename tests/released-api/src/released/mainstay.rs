// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay as T_;
    const _: () = { use mainstay::{ServeError, TestServer}; };
};
