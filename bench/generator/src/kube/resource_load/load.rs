//! A validated load: sets of objects, and weighted operations on them.

use super::template::Template;
use crate::kube::mix::Mix;
use crate::kube::scope::NODE;
use http::HeaderValue;
use serde::Deserialize;
use serde_json::Value;

/// What the clients of `mainstay-bench kube` do.
#[derive(Debug)]
pub struct ResourceLoad {
    /// Its name, its watchers and who its clients are. The actions are in `operations`.
    pub mix: Mix,
    /// Objects that the load depends on, such as a CustomResourceDefinition.
    pub(super) setup: Vec<Value>,
    pub(super) sets: Vec<ObjectSet>,
    pub(super) operations: Vec<Operation>,
    pub(super) watched: Watched,
    /// The clients and watchers speak HTTP/1.1.
    pub http1: bool,
}

/// What the measuring watchers receive.
#[derive(Debug)]
pub(super) struct Watched {
    /// An index into the load's sets.
    pub(super) set: usize,
    pub(super) accept: Accept,
    /// The field selector of one more watch for each group of objects.
    pub(super) group_selector: Option<Template>,
    /// The text before the timestamp in each event.
    pub(super) stamp_marker: &'static str,
}

/// Objects of one kind, made from one template.
#[derive(Debug, PartialEq)]
pub(super) struct ObjectSet {
    pub(super) api_version: String,
    pub(super) kind: String,
    pub(super) naming: Naming,
    pub(super) object: Template,
    /// A merge patch of each object's status, applied once after its creation.
    pub(super) status: Option<Template>,
    /// The objects are created by server-side apply.
    pub(super) is_applied: bool,
    pub(super) retained: Retained,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Naming {
    /// By the object's number.
    #[default]
    Numbered,
    /// As the node with the object's number.
    Node,
    /// By process, client and request. No objects exist before the run.
    Serial,
}

/// What a client remembers of each of its objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retained {
    Nothing,
    Version,
    Object,
}

/// Requests for one object, sent one after the other.
#[derive(Debug)]
pub(super) struct Operation {
    /// An index into the load's sets.
    pub(super) set: usize,
    pub(super) weight: u32,
    pub(super) pick: Pick,
    pub(super) requests: Vec<Request>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Pick {
    /// The next of the objects that only this client writes.
    #[default]
    Own,
    /// A random object.
    Any,
}

#[derive(Debug)]
pub(super) struct Request {
    /// Its name in results.
    pub(super) name: &'static str,
    pub(super) verb: Verb,
    /// `None` leaves the format to the connection.
    pub(super) accept: Option<Accept>,
    pub(super) gzip: bool,
    /// `/status`, for example, or empty.
    pub(super) subresource: String,
    /// The object, the patch, or the new text of `member`.
    pub(super) body: Template,
    /// The string member that an update changes in the stored object.
    pub(super) member: Option<String>,
    pub(super) content_type: HeaderValue,
    /// The query parameters of a list.
    pub(super) query: Vec<(&'static str, Template)>,
    pub(super) all_namespaces: bool,
    /// Text that the beginning of a list must contain.
    pub(super) expected: Option<Template>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verb {
    Create,
    Get,
    List,
    /// A watch up to the end of its initial events.
    Stream,
    Update,
    Patch,
    Apply,
    Delete,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Accept {
    #[default]
    Json,
    Protobuf,
    Table,
    Metadata,
}

impl Naming {
    pub(super) fn infix(self) -> &'static str {
        match self {
            Self::Numbered => "",
            Self::Node => NODE,
            Self::Serial => "life-",
        }
    }
}

impl Verb {
    pub(super) fn name(self) -> &'static str {
        ["create", "get", "list", "stream", "update", "patch", "apply", "delete"][self as usize]
    }

    pub(super) fn writes(self) -> bool {
        !matches!(self, Self::Get | Self::List | Self::Stream)
    }

    pub(super) fn reads_collection(self) -> bool {
        matches!(self, Self::List | Self::Stream)
    }
}

impl Accept {
    pub(super) fn header(self) -> HeaderValue {
        HeaderValue::from_static(match self {
            Self::Json => "application/json",
            Self::Protobuf => "application/vnd.kubernetes.protobuf",
            Self::Table => "application/json;as=Table;g=meta.k8s.io;v=v1",
            Self::Metadata => {
                "application/vnd.kubernetes.protobuf;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
            }
        })
    }
}

impl Operation {
    /// Whether it begins by creating an object.
    pub(super) fn creates(&self) -> bool {
        self.requests[0].verb == Verb::Create
    }
}
