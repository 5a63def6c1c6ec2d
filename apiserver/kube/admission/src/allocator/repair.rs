//! Reconciles `IPAddress` objects and the node port bitmap with the Services, at startup and periodically.
//!
//! This server writes a Service and its allocations in one transaction. They still diverge when a user
//! deletes an `IPAddress`, when they are kept in different stores, or when another kind or version of API
//! server is interrupted. A missing allocation is restored at once. An unused one is freed when two
//! rounds, [`REPAIR_GRACE`] apart, have found it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;

use crate::limits::{REPAIR_BACKOFF, REPAIR_GRACE, REPAIR_INTERVAL};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::lister::View;
use mainstay_kube_base::options::port_range::PortRange;
use mainstay_kube_base::storage::{SideWrite, Written};
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;
use mainstay_resources::address_range::AddressRange;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::addresses::{self, Allocation};
use super::findings::{Finding, Service};
use super::node_ports::{self, StoredBitmap};
use super::{Allocator, scan};

/// The allocations that no Service used in one round.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Unused {
    /// With the revision of their `IPAddress`.
    addresses: BTreeSet<(IpAddr, i64)>,
    ports: BTreeSet<i64>,
}

/// Repairs allocations until shutdown.
pub async fn run(allocator: &Allocator, client: &dyn Client, shutdown: &Shutdown) {
    let mut unused = Unused::default();
    let mut is_failing = false;
    loop {
        let result = round(allocator, client, &unused).await;
        let pause = match &result {
            Ok(found) if *found == Unused::default() => REPAIR_INTERVAL,
            Ok(_) => REPAIR_GRACE,
            Err(error) => {
                if is_failing {
                    tracing::debug!(%error, "cannot check Service allocations yet")
                } else {
                    tracing::warn!(%error, "cannot check Service allocations, retrying")
                }
                REPAIR_BACKOFF
            }
        };
        is_failing = result.is_err();
        unused = result.unwrap_or(unused);
        if timer::wait_timeout(pause, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

/// Restores missing allocations, frees those of `suspects` that are still unused, and returns the other
/// unused ones.
pub async fn round(
    allocator: &Allocator,
    client: &dyn Client,
    suspects: &Unused,
) -> Result<Unused, ApiError> {
    // Allocations are read first, so one that is written with its Service is never seen without it.
    let bitmap = StoredBitmap::load(allocator, View::QUORUM).await?;
    let mut allocations = HashMap::new();
    scan(allocator, "ipaddresses", |object, stored| {
        if let Ok(address) = object::name(&object).parse::<IpAddr>() {
            allocations.insert(address, Allocation::new(&object, stored));
        }
    })
    .await?;
    let mut users = HashMap::<IpAddr, Vec<Service>>::new();
    let mut ports = BTreeMap::<i64, Vec<Service>>::new();
    scan(allocator, "services/specs", |service, _| {
        for port in node_ports::ports_of(&service) {
            ports.entry(port).or_default().push(Service::of(&service));
        }
        for address in addresses::of(&service) {
            users.entry(address).or_default().push(Service::of(&service));
        }
    })
    .await?;
    // Read after the Services, so that a range is never missed that one of them was allocated from.
    let mut ranges = allocator.other_ranges("").await?;
    if ranges.is_empty() {
        ranges.extend(allocator.service_addresses.iter());
    }

    for (&address, services) in &users {
        let holder = allocations.remove(&address).and_then(|allocation| allocation.service);
        if !services.iter().any(|service| Some(&service.name) == holder.as_ref()) {
            restore_address(allocator, client, address, &services[0]).await?;
        }
    }
    let mut unused = Unused::default();
    for (address, allocation) in allocations.into_iter().filter(|(_, one)| one.is_managed) {
        if !suspects.addresses.contains(&(address, allocation.revision)) {
            unused.addresses.insert((address, allocation.revision));
        } else if store(client, addresses::write(allocator, address, Some(allocation), None))
            .await?
        {
            Finding::AddressLeaked(address).report(client).await;
        }
    }
    unused.ports = repair_ports(allocator, client, bitmap, &ports, &suspects.ports).await?;
    for finding in conflicts(&users, &ranges, &ports, allocator.node_ports) {
        finding.report(client).await;
    }
    Ok(unused)
}

/// What only recreating a Service can repair.
fn conflicts<'a>(
    addresses: &'a HashMap<IpAddr, Vec<Service>>,
    ranges: &[AddressRange],
    ports: &'a BTreeMap<i64, Vec<Service>>,
    port_range: PortRange,
) -> Vec<Finding<'a>> {
    let mut found = Vec::new();
    for (&address, services) in addresses {
        if services.len() > 1 {
            found.extend(services.iter().map(|service| Finding::AddressShared(service, address)));
        }
        if !ranges.iter().any(|range| range.contains(address)) {
            found.push(Finding::AddressOutOfRange(&services[0], address));
        }
    }
    for (&port, services) in ports {
        if services.len() > 1 {
            found.extend(services.iter().map(|service| Finding::PortShared(service, port)));
        }
        if !port_range.contains(port) {
            found.push(Finding::PortOutOfRange(&services[0], port, port_range));
        }
    }
    found
}

/// Allocates an address to a Service, unless either has changed since they were listed.
async fn restore_address(
    allocator: &Allocator,
    client: &dyn Client,
    address: IpAddr,
    user: &Service,
) -> Result<(), ApiError> {
    let service = &user.name;
    let current = addresses::find(allocator, address, View::QUORUM).await?;
    let is_held = current.as_ref().is_some_and(|current| current.service.as_ref() == Some(service));
    if !is_held
        && addresses::is_used_by(allocator, address, service).await?
        && store(client, addresses::write(allocator, address, current, Some(service))).await?
    {
        Finding::AddressNotAllocated(user, address).report(client).await;
    }
    Ok(())
}

/// Returns the ports that are allocated and unused but were not freed.
async fn repair_ports(
    allocator: &Allocator,
    client: &dyn Client,
    listed: StoredBitmap,
    used: &BTreeMap<i64, Vec<Service>>,
    suspects: &BTreeSet<i64>,
) -> Result<BTreeSet<i64>, ApiError> {
    let unused: BTreeSet<i64> =
        listed.bitmap.ports().filter(|port| !used.contains_key(port)).collect();
    let missing: Vec<i64> =
        used.keys().copied().filter(|port| listed.bitmap.is_free(*port)).collect();
    if missing.is_empty() && unused.is_disjoint(suspects) {
        return Ok(unused);
    }
    let mut attempts = client.attempts();
    loop {
        attempts.next(|| node_ports::KEY.to_owned()).await?;
        let mut current = StoredBitmap::load(allocator, View::QUORUM).await?;
        // After any other write, a port that looked unused may belong to a new Service.
        let is_unchanged = current.revision() == listed.revision();
        let freed: BTreeSet<i64> = if is_unchanged { &unused & suspects } else { BTreeSet::new() };
        let restored: Vec<i64> =
            missing.iter().copied().filter(|port| current.bitmap.is_free(*port)).collect();
        restored.iter().for_each(|port| current.bitmap.set(*port, true));
        freed.iter().for_each(|port| current.bitmap.set(*port, false));
        let Some(write) = current.into_write() else { return Ok(unused) };
        if store(client, write).await? {
            // The Events take time, in which other writers need the bitmap.
            drop(attempts);
            for port in restored {
                Finding::PortNotAllocated(&used[&port][0], port).report(client).await;
            }
            if !freed.is_empty() {
                tracing::warn!(ports = ?freed, "freed node ports that no Service used");
            }
            return Ok(&unused - &freed);
        }
    }
}

/// Returns false on a conflict.
async fn store(client: &dyn Client, write: SideWrite) -> Result<bool, ApiError> {
    let written = client.write(write.to_write()).await?;
    Ok(matches!(written, Written::Done(_)))
}
