//! The group `batch`.

pub(crate) mod cron_job;
pub(crate) mod job;
pub(crate) mod job_spec;
