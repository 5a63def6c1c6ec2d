//! HorizontalPodAutoscalers.

pub(crate) mod table;
pub(crate) mod validation;
pub(crate) mod versions;
