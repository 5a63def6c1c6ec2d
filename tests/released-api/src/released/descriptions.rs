// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_descriptions as T_;
    const _: () = { use descriptions::{Descriptions, descriptions, field_description}; };
    fn descriptions() -> &'static descriptions::Descriptions { T_::descriptions() }
    fn field_description(_0: &str, _1: &str) -> Option<&'static str> { T_::field_description(_0, _1) }
};

const _: () = { use descriptions::Descriptions as T_;
    fn of_field<'this>(_0: &'this T_, _1: &str, _2: &str) -> Option<&'this str> { T_::of_field(_0, _1, _2) }
    fn of_type<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::of_type(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};
