//! The `mainstayctl` binary.

fn main() -> std::process::ExitCode {
    mainstay_net::build_info::set_commit(option_env!("MAINSTAY_COMMIT"));
    mainstay_tools::run()
}
