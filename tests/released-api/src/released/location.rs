// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_location as T_;
    const _: () = { use location::{}; };
};
