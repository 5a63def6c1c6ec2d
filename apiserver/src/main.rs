//! The `mainstay` binary.

use std::process::ExitCode;

use mainstay_apiserver::allocator::Mimalloc;
use mainstay_apiserver::cli::{Cli, Command};
use mainstay_apiserver::serve;
use mainstay_engine::runtime::recycling::Recycling;
use mainstay_engine::runtime::{barriers, huge_pages};

#[global_allocator]
#[allow(unsafe_code)]
// SAFETY: it is the only one.
static ALLOCATOR: Recycling<Mimalloc> = unsafe { Recycling::new(Mimalloc) };

fn main() -> ExitCode {
    huge_pages::put_off();
    barriers::register();
    let served = match Cli::read() {
        Command::Store(flags) => serve::store(&flags),
        Command::Serve(flags) => serve::serve(&flags),
        Command::Apiserver(flags) => serve::apiserver(&flags),
    };
    match served {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("mainstay: {error}");
            ExitCode::FAILURE
        }
    }
}
