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

pub mod kubernetes {
    use std::path::Path;
    use std::time::Duration;

    use serde_json::Value;

    use crate::api::{ApiServer, Response};

    #[derive(Debug, Clone)]
    pub struct Api(ApiServer);

    #[derive(Debug, Clone)]
    pub struct Reply {
        pub status: u16,
        pub warnings: Vec<String>,
        pub body: Value,
    }

    impl Reply {
        fn of(response: &Response) -> Reply {
            let body = serde_json::from_slice(&response.body).unwrap_or_default();
            Reply { status: response.status, warnings: response.warnings(), body }
        }

        pub fn message(&self) -> &str {
            self.body["message"].as_str().unwrap_or_default()
        }
    }

    impl Api {
        pub fn new(data_dir: &Path) -> Api {
            Api(ApiServer::new(data_dir))
        }

        pub fn with_timeout(&self, response_timeout: Duration) -> Api {
            Api(self.0.with_timeout(response_timeout))
        }

        pub fn get(&self, path: &str) -> Reply {
            Reply::of(&self.0.get(path))
        }

        pub fn post(&self, path: &str, body: &Value) -> Reply {
            Reply::of(&self.0.post(path, body))
        }

        pub fn put(&self, path: &str, body: &Value) -> Reply {
            Reply::of(&self.0.put(path, body))
        }

        pub fn merge(&self, path: &str, patch: &Value) -> Reply {
            Reply::of(&self.0.merge(path, patch))
        }

        pub fn delete(&self, path: &str) -> Reply {
            Reply::of(&self.0.delete(path))
        }

        pub fn call(&self, method: &str, path: &str, content_type: &str, body: &Value) -> Reply {
            Reply::of(&self.0.call(method, path, content_type, body))
        }

        pub fn send(&self, method: &str, path: &str, types: [&str; 2], body: &str) -> Reply {
            Reply::of(&self.0.send(method, path, types, body))
        }

        pub fn text(&self, path: &str) -> String {
            let response = self.0.send("GET", path, ["", "*/*"], "");
            format!("{}{}", response.head, response.text())
        }

        pub fn until(
            &self,
            condition: impl Fn(&Reply) -> bool,
            request: impl Fn(&Api) -> Reply,
        ) -> Reply {
            crate::wait::wait_for("another reply", || Some(request(self)).filter(&condition))
        }
    }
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
