//! What a write needs to know besides the object: who, when and how.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_machinery::clock::Now;
use mainstay_machinery::request::options::WriteOptions;

use crate::authn::User;

/// Facts about one request that writes.
#[derive(Debug)]
pub struct WriteContext {
    pub options: WriteOptions,
    /// Who is written into `managedFields`.
    pub field_manager: String,
    pub now: Now,
    /// Texts for `Warning` headers.
    pub warnings: Warnings,
    /// Who asked for it.
    pub user: Rc<User>,
}

/// What is told besides the answer, gathered while a request is worked on: warnings for the client,
/// and annotations for the audit log.
#[derive(Debug, Default)]
pub struct Warnings {
    texts: RefCell<Vec<String>>,
    annotations: RefCell<BTreeMap<String, Annotation>>,
}

/// An annotation of an audit event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Annotation {
    pub value: String,
    /// Only for policies that log whole requests: it may hold what is secret.
    pub of_request: bool,
}

impl Warnings {
    pub fn add(&self, text: impl Into<String>) {
        let text = text.into();
        let mut texts = self.texts.borrow_mut();
        if !texts.contains(&text) {
            texts.push(text);
        }
    }

    pub fn take(&self) -> Vec<String> {
        self.texts.take()
    }

    /// Adds an annotation to the audit event. The first one of a key counts.
    pub fn annotate(&self, key: impl Into<String>, value: impl Into<String>) {
        self.insert(key.into(), Annotation { value: value.into(), of_request: false });
    }

    /// Like [`annotate`](Self::annotate), for what only logs of whole requests may show.
    pub fn annotate_request(&self, key: impl Into<String>, value: impl Into<String>) {
        self.insert(key.into(), Annotation { value: value.into(), of_request: true });
    }

    fn insert(&self, key: String, annotation: Annotation) {
        self.annotations.borrow_mut().entry(key).or_insert(annotation);
    }

    pub fn take_annotations(&self) -> BTreeMap<String, Annotation> {
        self.annotations.take()
    }

    /// Takes over everything that another one has gathered.
    pub fn absorb(&self, other: &Warnings) {
        other.take().into_iter().for_each(|text| self.add(text));
        let annotations = other.take_annotations();
        annotations.into_iter().for_each(|(key, annotation)| self.insert(key, annotation));
    }
}
