// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_request as T_;
    const _: () = { use request::{}; };
};
