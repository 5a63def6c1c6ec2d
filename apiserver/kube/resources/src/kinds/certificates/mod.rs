//! The group `certificates.k8s.io`.

pub mod certificate_signing_request;
pub(super) mod cluster_trust_bundle;
pub(crate) mod pod_certificate_request;
