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
    let cli = Cli::read();
    let served = match &cli.command {
        Some(Command::Store(flags)) => serve::store(flags),
        Some(Command::Serve(flags)) => serve::serve(flags),
        Some(Command::Apiserver(flags)) => serve::apiserver(flags),
        None => serve::serve(&cli.serve),
    };
    match served {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("mainstay: {error}");
            ExitCode::FAILURE
        }
    }
}
