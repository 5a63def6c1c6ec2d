// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_tools as T_;
    const _: () = { use tools::{command, run}; };
    fn command() -> clap::Command { T_::command() }
    fn run() -> std::process::ExitCode { T_::run() }
};
