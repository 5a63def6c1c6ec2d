//! The `mainstayctl` binary.

fn main() -> std::process::ExitCode {
    mainstay_tools::run()
}
