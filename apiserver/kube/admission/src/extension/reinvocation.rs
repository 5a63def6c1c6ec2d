//! Tracks which mutating webhooks and policies are reinvoked because the object changed after their
//! call.

use std::collections::BTreeSet;

use mainstay_machinery::object::Object;

/// The reinvocation state of a request. There are at most two rounds.
#[derive(Debug, Default)]
pub struct Rounds {
    pub is_second: bool,
    pub wants_second: bool,
    pub webhooks: Reinvocation,
    pub policies: Reinvocation,
}

/// The state that one plugin keeps from the first round.
#[derive(Debug, Default)]
pub struct Reinvocation {
    /// Already called, with `reinvocationPolicy: IfNeeded`.
    called: BTreeSet<String>,
    /// To be reinvoked, because the object changed after their call.
    due: BTreeSet<String>,
    /// The object at the end of the plugin's round.
    last_output: Option<Object>,
}

impl Reinvocation {
    /// Begins the second round. Other plugins may have changed the object since the first.
    pub(crate) fn begin_second(&mut self, object: Option<&Object>) {
        if self.last_output.as_ref() != object {
            self.changed();
        }
    }

    /// Marks all earlier calls for reinvocation.
    pub fn changed(&mut self) {
        self.due.append(&mut self.called);
    }

    pub(crate) fn called(&mut self, id: String) {
        self.called.insert(id);
    }

    pub fn is_due(&self, id: &str) -> bool {
        self.due.contains(id)
    }

    /// Ends a round.
    pub fn end(&mut self, object: Option<&Object>) {
        if !self.called.is_empty() {
            self.last_output = object.cloned();
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn earlier_mutators_are_reinvoked_after_a_change() {
        let first = into_object(json!({"a": 1}));
        let second = into_object(json!({"a": 2}));
        let mut calls = Reinvocation::default();
        calls.called("a".to_owned());
        calls.changed();
        calls.called("b".to_owned());
        assert!(calls.is_due("a") && !calls.is_due("b"));
        calls.end(Some(&first));
        calls.begin_second(Some(&first));
        assert!(!calls.is_due("b"));
        calls.begin_second(Some(&second));
        assert!(calls.is_due("b"));
    }
}
