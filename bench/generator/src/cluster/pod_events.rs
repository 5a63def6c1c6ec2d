//! What the kubelets and the user learn from their watches about the pods of real controllers.

use super::layout::Deployment;
use super::objects::{Objects, ROLLED};
use crate::load::wire::{self, Field, Fields};

/// Whose watch it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Watcher {
    Kubelet(u64),
    User,
}

#[derive(Debug)]
pub(super) enum PodEvent {
    Changed(PodState),
    Removed(PodState),
    /// All pods that the watcher selects.
    Listed(Vec<PodState>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PodState {
    pub(super) uid: String,
    pub(super) name: String,
    pub(super) deployment: Deployment,
    pub(super) is_bound: bool,
    pub(super) is_running: bool,
    pub(super) is_terminating: bool,
    /// It is of the changed template.
    pub(super) is_rolled: bool,
}

impl PodState {
    /// Reads a pod in protobuf, without its envelope. `None` if it is not one of ours.
    pub(super) fn parse(pod: &[u8], objects: &Objects) -> Option<Self> {
        let metadata = field(pod, 1)?;
        let application = entry(metadata, 11, "app")?;
        Some(Self {
            uid: text(metadata, 5)?.to_owned(),
            name: text(metadata, 1)?.to_owned(),
            deployment: objects.deployment_in(text(metadata, 3)?, application)?,
            is_bound: text(field(pod, 2)?, 10).is_some_and(|node| !node.is_empty()),
            is_running: field(pod, 3).and_then(|status| text(status, 1)) == Some("Running"),
            is_terminating: field(metadata, 9).is_some(),
            is_rolled: entry(metadata, 12, ROLLED).is_some(),
        })
    }
}

fn field(message: &[u8], number: u64) -> Option<&[u8]> {
    wire::message(message, number).ok()?
}

fn text(message: &[u8], number: u64) -> Option<&str> {
    std::str::from_utf8(field(message, number)?).ok()
}

/// The messages of a repeated field.
pub(super) fn repeated(message: &[u8], number: u64) -> impl Iterator<Item = &[u8]> {
    Fields::of(message).map_while(Result::ok).filter_map(move |found| match found {
        (own, Field::Bytes(item)) if own == number => Some(item),
        _ => None,
    })
}

/// The value of `key` in a map of strings.
fn entry<'a>(message: &'a [u8], number: u64, key: &str) -> Option<&'a str> {
    text(repeated(message, number).find(|entry| text(entry, 1) == Some(key))?, 2)
}
