//! PodTemplates.
