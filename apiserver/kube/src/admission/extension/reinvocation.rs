//! Who is asked a second time because the object changed after the first.

use std::collections::BTreeSet;

use mainstay_machinery::object::Object;

/// The second round of everybody who changes an object. There is no third.
#[derive(Debug, Default)]
pub struct Rounds {
    pub is_second: bool,
    pub wants_second: bool,
    pub webhooks: Reinvocation,
    pub policies: Reinvocation,
}

/// What one plugin remembers from its first round.
#[derive(Debug, Default)]
pub struct Reinvocation {
    /// Called so far, and ready to be called again.
    called: BTreeSet<String>,
    /// To be called again: the object changed after they saw it.
    due: BTreeSet<String>,
    /// The object as the last of them left it.
    left: Option<Object>,
}

impl Reinvocation {
    /// Begins the second round: others may have changed the object meanwhile.
    pub fn begin_second(&mut self, object: Option<&Object>) {
        if self.left.as_ref() != object {
            self.changed();
        }
    }

    /// The object changed: whoever saw it before sees it again.
    pub fn changed(&mut self) {
        self.due.append(&mut self.called);
    }

    pub fn called(&mut self, id: String) {
        self.called.insert(id);
    }

    pub fn is_due(&self, id: &str) -> bool {
        self.due.contains(id)
    }

    /// Ends a round.
    pub fn end(&mut self, object: Option<&Object>) {
        if !self.called.is_empty() {
            self.left = object.cloned();
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn those_who_saw_an_older_object_are_called_again() {
        let (first, second) = (into_object(json!({"a": 1})), into_object(json!({"a": 2})));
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
