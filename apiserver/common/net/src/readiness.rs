//! A readiness check that a background task decides and the health endpoints of all cores report.

use mainstay_request::Lock;

/// A named check and its current result.
#[derive(Debug)]
pub struct Condition {
    name: &'static str,
    result: Lock<Result<(), String>>,
}

impl Condition {
    pub fn new(name: &'static str, result: Result<(), String>) -> Condition {
        Condition { name, result: Lock::new(result) }
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The reason why the check fails, if it does.
    pub fn result(&self) -> Result<(), String> {
        self.result.lock().clone()
    }

    /// Returns the previous result.
    pub fn set(&self, result: Result<(), String>) -> Result<(), String> {
        std::mem::replace(&mut self.result.lock(), result)
    }
}
