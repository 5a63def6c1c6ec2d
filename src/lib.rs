//! Mainstay is an etcd v3 store and a Kubernetes API server in one process.
//!
//! This package installs the three programs, and lets Rust tests start a [`TestServer`].

pub use mainstay_apiserver::serve::ServeError;
pub use mainstay_apiserver::testing::TestServer;

#[cfg(test)]
mod tests {
    #[test]
    fn the_programs_are_those_of_their_own_packages() {
        let read = |path| std::fs::read_to_string(path).expect(path);
        for (copy, original) in [
            ("src/bin/mainstay.rs", "apiserver/src/main.rs"),
            ("src/bin/mainstayctl.rs", "tools/src/bin/mainstayctl.rs"),
            ("src/bin/mainstay-bench.rs", "bench/src/main.rs"),
        ] {
            assert!(read(copy) == read(original), "run: cp {original} {copy}");
        }
    }
}
