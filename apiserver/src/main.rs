//! The `mainstay` binary.

use std::process::ExitCode;

use mainstay_apiserver::allocator::Mimalloc;
use mainstay_apiserver::serve;
use mainstay_net::log::{self, LogLevel};
use mainstay_runtime::recycling::Recycling;
use mainstay_runtime::{barriers, huge_pages};

#[global_allocator]
#[allow(unsafe_code)]
// SAFETY: this is the only `Recycling` instance in the process.
static ALLOCATOR: Recycling<Mimalloc> = unsafe { Recycling::new(Mimalloc) };

/// Runs before mimalloc's constructor (priority 101), which would otherwise fault in two huge pages
/// for a few kilobytes.
#[used]
#[allow(unsafe_code)]
// SAFETY: the section holds pointers to `extern "C"` functions, and this one needs no
// initialization: it makes one system call.
#[unsafe(link_section = ".init_array.00100")]
static BEFORE_THE_ALLOCATOR: extern "C" fn() = {
    extern "C" fn defer_huge_pages() {
        huge_pages::disable();
    }
    defer_huge_pages
};

fn main() -> ExitCode {
    mainstay_net::build_info::set_commit(option_env!("MAINSTAY_COMMIT"));
    barriers::register();
    log::capture_panics();
    match serve::run_command_line() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log::write(LogLevel::Error, format_args!("{error}"));
            ExitCode::FAILURE
        }
    }
}
