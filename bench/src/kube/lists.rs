//! Lists as kubelets, controllers and kubectl send them, with `resourceVersion=0` where they use
//! it, which kube-apiserver serves from its watch cache.

use crate::load::runtime::within;
use std::time::Duration;

use http::HeaderValue;
use memchr::memmem;

use super::client::{ApiRequest, Client};
use super::objects::{self, PODS};
use crate::load::grpc::CallError;

pub(super) struct Lister<'a> {
    pub(super) client: &'a Client,
    pub(super) timeout: Duration,
}

impl Lister<'_> {
    /// The pods on the node of pod `number`.
    pub(super) async fn of_node(&self, number: u64) -> Result<(), CallError> {
        self.neighbours("fieldSelector=spec.nodeName", number).await
    }

    /// The same pods, by their label.
    pub(super) async fn with_label(&self, number: u64) -> Result<(), CallError> {
        self.neighbours("labelSelector=set", number).await
    }

    async fn neighbours(&self, selector: &str, number: u64) -> Result<(), CallError> {
        let node = objects::node_of_pod(number);
        let path = format!("/api/v1/pods?{selector}%3D{node}&limit=500&resourceVersion=0");
        self.expect(&path, None, &node).await
    }

    pub(super) async fn table(&self) -> Result<(), CallError> {
        let accept = "application/json;as=Table;g=meta.k8s.io;v=v1";
        self.expect(&format!("{PODS}?limit=500"), Some(accept), "columnDefinitions").await
    }

    pub(super) async fn metadata(&self) -> Result<(), CallError> {
        let accept =
            "application/vnd.kubernetes.protobuf;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
        self.expect(&format!("{PODS}?resourceVersion=0"), Some(accept), objects::NAMESPACE).await
    }

    /// Lists and checks that `word` occurs, because an empty list would be misleadingly fast.
    async fn expect(
        &self,
        path: &str,
        accept: Option<&'static str>,
        word: &str,
    ) -> Result<(), CallError> {
        let request =
            ApiRequest { accept: accept.map(HeaderValue::from_static), ..ApiRequest::get(path) };
        let list = within(self.timeout, async {
            self.client.send(&request).await?.successful().await?.drain().await
        })
        .await?;
        memmem::find(&list, word.as_bytes())
            .map(drop)
            .ok_or(CallError::Protocol("the list lacks its pods"))
    }

    /// Watches up to the bookmark that ends the initial events.
    pub(super) async fn stream(&self) -> Result<(), CallError> {
        const END: &[u8] = b"k8s.io/initial-events-end";
        let path = format!(
            "{PODS}?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
        );
        let work = async {
            let mut body = self.client.send(&ApiRequest::get(&path)).await?.successful().await?;
            let mut tail = Vec::new();
            while let Some(chunk) = body.chunk().await? {
                tail.drain(..tail.len().saturating_sub(END.len()));
                tail.extend_from_slice(&chunk);
                if memmem::find(&tail, END).is_some() {
                    return Ok(());
                }
            }
            Err(CallError::Protocol("the watch ended before its initial events did"))
        };
        tokio::time::timeout(self.timeout, work).await.unwrap_or(Err(CallError::Timeout))
    }
}
