// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_join as T_;
    const _: () = { use join::{}; };
};
