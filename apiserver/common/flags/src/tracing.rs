//! etcd's flags for OpenTelemetry tracing.

use std::sync::Arc;

use clap::{ArgAction, Args};
use mainstay_net::trace::{Collector, Tracer};

/// Tracing of the etcd API's gRPC calls.
#[derive(Debug, Clone, Args)]
pub(crate) struct TracingFlags {
    /// Export spans of the etcd API's gRPC calls to an OpenTelemetry collector
    #[arg(long, alias = "experimental-enable-distributed-tracing", value_name = "BOOL",
          default_value_t = false, action = ArgAction::Set, num_args = 0..=1,
          default_missing_value = "true", require_equals = true)]
    enable_distributed_tracing: bool,
    /// Address of the collector, which is reached by OTLP over gRPC without TLS
    #[arg(long, alias = "experimental-distributed-tracing-address", value_name = "HOST:PORT",
          default_value = Collector::DEFAULT)]
    distributed_tracing_address: String,
    /// Service name of the spans
    #[arg(
        long,
        alias = "experimental-distributed-tracing-service-name",
        value_name = "NAME",
        default_value = "etcd"
    )]
    distributed_tracing_service_name: String,
    /// Service instance ID of the spans
    #[arg(long, alias = "experimental-distributed-tracing-instance-id", value_name = "ID")]
    distributed_tracing_instance_id: Option<String>,
    /// Calls per million that are sampled, of those whose client has not decided it
    #[arg(
        long,
        alias = "experimental-distributed-tracing-sampling-rate",
        value_name = "N",
        default_value = "0",
        allow_hyphen_values = true
    )]
    distributed_tracing_sampling_rate: String,
}

impl TracingFlags {
    /// `None` unless tracing is enabled. As in etcd, the other flags are only checked if it is.
    pub(crate) fn tracer(&self) -> Result<Option<Arc<Tracer>>, String> {
        if !self.enable_distributed_tracing {
            return Ok(None);
        }
        let collector = self.distributed_tracing_address.parse();
        let collector = collector.map_err(|it| format!("--distributed-tracing-address: {it}"))?;
        let rate = sampling_rate(self.distributed_tracing_sampling_rate.parse().ok())
            .map_err(|reason| format!("--distributed-tracing-sampling-rate: {reason}"))?;
        let service = &self.distributed_tracing_service_name;
        let instance = self.distributed_tracing_instance_id.as_deref().unwrap_or_default();
        let collector = (collector, mainstay_net::trace::headers_of_environment()?);
        Ok(Some(Tracer::new(collector, None, rate, service, instance)))
    }
}

/// Checks a rate per million. `None` stands for a number that is not whole.
pub(crate) fn sampling_rate(rate: Option<i64>) -> Result<u32, &'static str> {
    let rate = rate.and_then(|rate| u32::try_from(rate).ok()).filter(|rate| *rate <= 1_000_000);
    rate.ok_or("must be a whole number from 0 to 1000000")
}
