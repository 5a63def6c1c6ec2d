//! What the repair finds, reported in the log and as Events with kube-apiserver's reasons and texts.

use std::net::IpAddr;

use mainstay_json::{Value, json};
use mainstay_kube_base::client::Client;
use mainstay_machinery::object::{self, Object};
use mainstay_resources::address_range::family_of;

use super::PortRange;
use super::addresses::{self, ServiceName};

/// A Service as an Event refers to it.
#[derive(Debug, Clone)]
pub(super) struct Service {
    pub(super) name: ServiceName,
    uid: String,
}

impl Service {
    pub(super) fn of(service: &Object) -> Service {
        Service { name: addresses::name_of(service), uid: object::uid(service).to_owned() }
    }

    fn reference(&self) -> Value {
        let namespace = self.name.0.as_str();
        let name = self.name.1.as_str();
        let uid = self.uid.as_str();
        json!({"apiVersion": "v1", "kind": "Service", "namespace": namespace, "name": name, "uid": uid})
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Finding<'a> {
    AddressNotAllocated(&'a Service, IpAddr),
    AddressShared(&'a Service, IpAddr),
    AddressOutOfRange(&'a Service, IpAddr),
    AddressLeaked(IpAddr),
    PortNotAllocated(&'a Service, i64),
    PortShared(&'a Service, i64),
    PortOutOfRange(&'a Service, i64, PortRange),
}

impl Finding<'_> {
    /// The object concerned, the reason and the message.
    fn describe(self) -> (Value, &'static str, String) {
        let ip = |address| format!("Cluster IP [{}]: {address}", family_of(address));
        let (service, reason, message) = match self {
            Finding::AddressLeaked(address) => {
                let reference = json!({
                    "apiVersion": "networking.k8s.io/v1", "kind": "IPAddress", "name": address.to_string(),
                });
                let message = format!("IPAddress: {address} appears to have leaked: cleaning up");
                return (reference, "IPAddressNotAllocated", message);
            }
            Finding::AddressNotAllocated(service, address) => {
                (service, "ClusterIPNotAllocated", ip(address) + " is not allocated; repairing")
            }
            Finding::AddressShared(service, address) => (
                service,
                "ClusterIPAlreadyAllocated",
                ip(address) + " was assigned to multiple services; please recreate service",
            ),
            Finding::AddressOutOfRange(service, address) => (
                service,
                "ClusterIPOutOfRange",
                ip(address) + " is not within any configured Service CIDR; please recreate service",
            ),
            Finding::PortNotAllocated(service, port) => {
                (service, "PortNotAllocated", format!("Port {port} is not allocated; repairing"))
            }
            Finding::PortShared(service, port) => (
                service,
                "PortAlreadyAllocated",
                format!("Port {port} was assigned to multiple services; please recreate service"),
            ),
            Finding::PortOutOfRange(service, port, range) => (
                service,
                "PortOutOfRange",
                format!(
                    "Port {port} is not within the port range {range}; please recreate service"
                ),
            ),
        };
        (service.reference(), reason, message)
    }

    /// Logs the finding and records it as an Event. A repair does not depend on its Event.
    pub(super) async fn report(self, client: &dyn Client) {
        let (reference, reason, message) = self.describe();
        let text = |field: &str| reference[field].as_str().unwrap_or_default();
        tracing::warn!(reason, namespace = text("namespace"), name = text("name"), "{message}");
        let component = if reason.starts_with("Port") {
            "portallocator-repair-controller"
        } else {
            "ipallocator-repair-controller"
        };
        client.warn(component, &reference, reason, &message).await;
    }
}
