//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod kube_objects;

pub(crate) mod compare_peer {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::servers::peer::MemberConfig as MemberPlace;
}

pub(crate) mod compare_machine {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::servers::machine::MachineInfo as Facts;
}

pub(crate) mod failover_prober {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::load::prober::{Ack as Answer, ProbeResults as Seen};
}

pub(crate) mod kube_client {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::kube::client::ApiRequest as Ask;
}

pub(crate) mod load_recorder {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::load::recorder::Metrics as Measures;
}

pub(crate) mod load_wire {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::load::wire::{WriteResponse as WriteAnswer, write_response as write_answer};
}

pub(crate) mod result_figures {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::result::figures::Parameters as Asked;
}

impl crate::kube::watchers::Watch {
    #[doc(hidden)]
    pub async fn config_maps(
        client: &crate::kube::client::Client,
        timeout: std::time::Duration,
    ) -> Result<Self, crate::load::grpc::CallError> {
        let (collection, accept) = (kube_objects::CONFIG_MAPS, crate::kube::client::JSON);
        Self::from_now(client, collection, "", accept, timeout).await
    }
}

impl crate::load::prober::Prober {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `acknowledged_since`")]
    pub fn answered_since(&self, moment: std::time::Instant) -> Option<std::time::Instant> {
        self.acknowledged_since(moment)
    }
}

impl crate::kube::client::Client {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `exchange`")]
    pub async fn ask(
        &self,
        request: crate::kube::client::ApiRequest<'_>,
        timeout: std::time::Duration,
    ) -> Result<(http::StatusCode, bytes::Bytes), crate::load::grpc::CallError> {
        self.exchange(request, timeout).await
    }
}
