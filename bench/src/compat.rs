//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod catchup_measure {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::catchup::measure::PhaseLatency as Felt;
}

pub(crate) mod compare_comparison {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::comparison::{CLIENT_METRICS as SEEN, COST_METRICS as SPENT};
}

pub(crate) mod compare_peer {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::peer::MemberConfig as MemberPlace;
}

pub(crate) mod failover_prober {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::failover::prober::{Ack as Answer, ProbeResults as Seen};
}

pub(crate) mod kube {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod door {
        pub use crate::kube::api_server::ApiServer as Door;
    }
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

impl crate::failover::prober::Prober {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `acknowledged_since`")]
    pub fn answered_since(&self, moment: std::time::Instant) -> Option<std::time::Instant> {
        self.acknowledged_since(moment)
    }
}
