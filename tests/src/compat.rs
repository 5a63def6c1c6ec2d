//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod api {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::api::{ApiServer as Door, Response as Answer};
}

pub(crate) mod cluster {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::cluster::NetworkKind as Wanted;
}

pub(crate) mod etcdctl {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::etcdctl::CommandOutput as Said;
}

pub(crate) mod grpc {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::grpc::Response as Answer;
}

pub(crate) mod history {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::history::{CallResult as Asked, LeaseHistory as LeaseStory};
}

pub(crate) mod http {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::http::HttpResponse as HttpAnswer;
}

pub(crate) mod kube {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::kube::{Response as Answer, TestServer as Door};
}

pub(crate) mod kubectl {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::kubectl::CommandOutput as Said;
}

pub(crate) mod migration {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::migration::StoreContents as Seen;
}

pub(crate) mod transcript {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::transcript::Session as Place;
}

pub(crate) mod users {
    #[doc(hidden)]
    #[deprecated(note = "use `wait::wait_for_async`")]
    pub async fn until<F: Future<Output = bool>>(what: &str, mut condition: impl FnMut() -> F) {
        crate::wait::wait_for_async(what, async || condition().await).await;
    }
}

impl crate::history::Run {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `wait_for_responses`")]
    pub fn wait_answered(&self, more: u64) {
        self.wait_for_responses(more)
    }
}

impl crate::kube::TestServer {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `try_request`")]
    pub fn try_ask(
        &self,
        who: &crate::kube::Caller,
        method: &str,
        path: &str,
        body: &str,
    ) -> std::io::Result<crate::kube::Response> {
        self.try_request(who, method, path, body)
    }
}
