//! The command line of `mainstay-bench`: reads options, runs, and turns errors into exit codes.

use std::process::ExitCode;

/// The loader makes and drops a few small objects per request: a faster allocator leaves more of
/// the machine to the server.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    match mainstay_bench::cli::run() {
        Ok(code) => code,
        Err(error) => {
            eprintln!("mainstay-bench: {error}");
            ExitCode::FAILURE
        }
    }
}
