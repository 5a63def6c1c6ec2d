//! What a write needs to know besides the object: who, when and how.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_credentials::User;
use mainstay_machinery::clock::Now;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_runtime::timer;

use crate::journal;
use crate::limits::WARNINGS_PER_REQUEST;

/// The context of one write request.
#[derive(Debug)]
pub struct WriteContext {
    pub options: WriteOptions,
    /// The manager recorded in `managedFields`.
    pub field_manager: String,
    pub now: Now,
    /// Texts for `Warning` headers.
    pub warnings: Warnings,
    /// The authenticated user.
    pub user: Rc<User>,
}

/// Warnings for the client and annotations for the audit log, collected during a request.
#[derive(Debug, Default)]
pub struct Warnings {
    texts: RefCell<Vec<String>>,
    annotations: RefCell<BTreeMap<String, Annotation>>,
}

/// An annotation of an audit event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Annotation {
    pub value: String,
    /// Logged only at the Request level or above, because it may contain secrets.
    pub of_request: bool,
}

impl Warnings {
    pub fn add(&self, text: impl Into<String>) {
        let text = text.into();
        let mut texts = self.texts.borrow_mut();
        if texts.len() < WARNINGS_PER_REQUEST && !texts.contains(&text) {
            texts.push(text);
        }
    }

    pub fn take(&self) -> Vec<String> {
        self.texts.take()
    }

    /// Adds an annotation to the audit event. The first value of a key wins.
    pub fn annotate(&self, key: impl Into<String>, value: impl Into<String>) {
        self.insert(key.into(), Annotation { value: value.into(), of_request: false });
    }

    /// Like [`annotate`](Self::annotate), for the Request level and above.
    pub fn annotate_request(&self, key: impl Into<String>, value: impl Into<String>) {
        self.insert(key.into(), Annotation { value: value.into(), of_request: true });
    }

    fn insert(&self, key: String, annotation: Annotation) {
        self.annotations.borrow_mut().entry(key).or_insert(annotation);
    }

    pub fn take_annotations(&self) -> BTreeMap<String, Annotation> {
        self.annotations.take()
    }

    /// Moves all warnings and annotations of `other` here.
    pub fn absorb(&self, other: &Warnings) {
        other.take().into_iter().for_each(|text| self.add(text));
        let annotations = other.take_annotations();
        annotations.into_iter().for_each(|(key, annotation)| self.insert(key, annotation));
    }
}

/// The user who deletes an object, and where warnings go.
#[derive(Clone, Copy)]
pub struct Deletion<'a> {
    pub user: &'a User,
    pub notes: &'a Warnings,
    /// The request is a deletecollection, which names no object.
    pub of_collection: bool,
}

/// The context of a write that the server makes itself.
pub fn server_context() -> WriteContext {
    WriteContext {
        options: WriteOptions::default(),
        field_manager: "kube-apiserver".to_owned(),
        now: journal::time(Now::new(timer::wall_clock())),
        warnings: Default::default(),
        user: User::server().into(),
    }
}
