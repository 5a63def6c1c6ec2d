//! Ctrl-C and SIGTERM. The first signal requests an orderly stop; the second exits at once.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

static REQUESTED: AtomicBool = AtomicBool::new(false);
static CAUSE: OnceLock<String> = OnceLock::new();

/// Whether a stop has been requested.
#[must_use]
pub fn requested() -> bool {
    REQUESTED.load(Ordering::Relaxed)
}

/// Fails if a stop has been requested.
pub fn check() -> Result<(), String> {
    if requested() { Err(reason()) } else { Ok(()) }
}

/// Why a stop has been requested.
pub fn reason() -> String {
    CAUSE.get().map_or("stopped by a signal".to_owned(), |cause| format!("stopped because {cause}"))
}

/// Requests an orderly stop, as the first signal does, and says why.
pub(crate) fn request(cause: String) {
    eprintln!("mainstay-bench: stopping, because {cause}");
    CAUSE.get_or_init(|| cause);
    REQUESTED.store(true, Ordering::Relaxed);
}

/// Starts listening for signals on a thread of its own.
pub fn watch() {
    std::thread::spawn(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
        let Ok(runtime) = runtime else { return };
        runtime.block_on(async {
            use tokio::signal::unix::{SignalKind, signal};
            let (Ok(mut interrupt), Ok(mut terminate)) =
                (signal(SignalKind::interrupt()), signal(SignalKind::terminate()))
            else {
                return;
            };
            loop {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
                if REQUESTED.swap(true, Ordering::Relaxed) {
                    std::process::exit(130);
                }
                eprintln!("mainstay-bench: stopping (once more to stop at once)");
            }
        });
    });
}
