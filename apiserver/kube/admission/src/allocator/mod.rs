//! Allocates and releases the cluster IPs and node ports of Services.
//!
//! The allocator only plans: it returns conditional writes, which the registry commits in one transaction
//! with the Service. `repair` reconciles what diverges nevertheless. Addresses come from the ready
//! `ServiceCIDR`s.

mod addresses;
mod findings;
mod ip_families;
pub mod node_ports;
pub mod repair;

use std::net::IpAddr;
use std::rc::Rc;

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::lister::{Lister, Read, Records, View};
use mainstay_kube_base::random::Random;
use mainstay_kube_base::storage::{PageItem, SharedKey, SideWrite, Stored, keys};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_resources::address_range::{AddressRange, ServiceRanges};

pub use mainstay_kube_base::options::port_range::PortRange;

const SERVICE: Named<'_> = Named { group: "", kind: "Service" };
/// The name of the `ServiceCIDR` that is made from the flags.
pub const DEFAULT_RANGE: &str = "kubernetes";
const NO_RANGE: &str = "the provided network does not match the current range";

/// Plans the allocations of Services. In its methods `old` is `None` for a create, and `new` for a
/// deletion.
pub struct Allocator {
    pub records: Rc<dyn Records>,
    pub random: Random,
    /// The ranges in the flags.
    pub service_addresses: ServiceRanges,
    pub node_ports: PortRange,
}

fn is_service(entry: &Entry) -> bool {
    entry.resource.group.is_empty() && entry.resource.plural == "services"
}

fn needs_address(service: &Object) -> bool {
    object::text_at(service, &["spec", "type"]) != "ExternalName"
}

/// The ranges of a `ServiceCIDR`.
pub fn ranges_of(range: &Object) -> Vec<AddressRange> {
    let texts = object::list_at(range, &["spec", "cidrs"]).iter().filter_map(Value::as_str);
    texts.filter_map(|text| AddressRange::parse(text).ok()).collect()
}

/// A `ServiceCIDR` is ready unless it is being deleted or its `Ready` condition is not true.
fn is_ready(range: &Object) -> bool {
    let conditions = object::list_at(range, &["status", "conditions"]);
    let ready = conditions.iter().find(|condition| condition["type"] == "Ready");
    !object::is_being_deleted(range) && ready.is_none_or(|ready| ready["status"] == "True")
}

/// Passes every object of a resource, in its stored version, to `each`.
pub async fn scan(
    allocator: &Allocator,
    storage_prefix: &str,
    mut each: impl FnMut(Object, Stored),
) -> Result<(), ApiError> {
    allocator
        .records
        .scan(&keys::directory(storage_prefix, ""), &mut |stored| {
            each(allocator.records.decode_stored(&stored)?, stored);
            Ok(())
        })
        .await
        .map(drop)
}

/// What allocation needs of a `ServiceCIDR`, whose metadata may be large.
struct ServiceCidr {
    name: String,
    ranges: Vec<AddressRange>,
    is_ready: bool,
}

async fn service_cidrs(allocator: &Allocator, read: Read) -> Result<Vec<ServiceCidr>, ApiError> {
    let page = allocator.records.range(&keys::directory("servicecidrs", ""), b"", 0, read).await?;
    let read = |item: &PageItem| {
        let object = allocator.records.decode_stored(&item.load())?;
        let name = object::name(&object).to_owned();
        Ok(ServiceCidr { name, ranges: ranges_of(&object), is_ready: is_ready(&object) })
    };
    page.items.iter().map(read).collect()
}

/// The ranges available for allocation, those of the default `ServiceCIDR` first. The flags stand in
/// for it only until there is any.
async fn ranges(allocator: &Allocator) -> Result<Vec<AddressRange>, ApiError> {
    let mut objects = service_cidrs(allocator, Read::Local).await?;
    if objects.is_empty() {
        return Ok(allocator.service_addresses.iter().collect());
    }
    objects.sort_by_key(|object| object.name != DEFAULT_RANGE);
    let mut ranges = Vec::new();
    for range in
        objects.into_iter().filter(|object| object.is_ready).flat_map(|object| object.ranges)
    {
        if !ranges.contains(&range) {
            ranges.push(range);
        }
    }
    Ok(ranges)
}

/// The cluster's IP families, the primary one first: those of the flags, unless the default
/// `ServiceCIDR` shows that the flags are not this cluster's.
async fn families(allocator: &Allocator) -> Result<Vec<&'static str>, ApiError> {
    let objects = service_cidrs(allocator, Read::Local).await?;
    let default = objects.into_iter().find(|object| object.name == DEFAULT_RANGE);
    let stored = default.map(|object| object.ranges).unwrap_or_default();
    Ok(match stored.first() {
        Some(first) if *first != allocator.service_addresses.first => {
            stored.iter().map(|range| range.family()).collect()
        }
        _ => allocator.service_addresses.families(),
    })
}

impl Allocator {
    fn lister(&self) -> &dyn Lister {
        &*self.records
    }

    /// Whether a write may allocate or free anything.
    pub fn changes_allocations(
        &self,
        entry: &Entry,
        old: Option<&Object>,
        new: Option<&Object>,
    ) -> bool {
        is_service(entry)
            && old.zip(new).is_none_or(|(old, new)| old.get("spec") != new.get("spec"))
    }

    pub fn has_node_ports(service: &Object) -> bool {
        node_ports::has_node_ports(service)
    }

    /// Where this write takes turns with other allocations. Addresses conflict only by chance.
    pub fn shared_key(old: Option<&Object>, new: Option<&Object>) -> SharedKey {
        if old.into_iter().chain(new).any(node_ports::has_node_ports) {
            SharedKey::Often(node_ports::KEY.to_owned())
        } else {
            SharedKey::Seldom(node_ports::KEY.to_owned())
        }
    }

    /// Fills in the allocations of `new` and returns the writes that record them and free those of `old`.
    /// If the `view` was stale, one of those writes fails, or a refusal may be wrong.
    pub async fn allocate(
        &self,
        old: Option<&Object>,
        mut new: Option<&mut Object>,
        dry_run: bool,
        view: View<'_>,
    ) -> Result<Vec<SideWrite>, ApiError> {
        let mut writes = match new.as_deref_mut() {
            Some(new) => assign_addresses(self, old, new, dry_run, view).await?,
            None => Vec::new(),
        };
        if let Some(old) = old {
            let retained = new.as_deref().map(addresses::of).unwrap_or_default();
            writes.extend(addresses::release(self, old, &retained, view).await?);
        }
        writes.extend(node_ports::assign(self, old, new, dry_run, view).await?);
        Ok(writes)
    }

    /// The ranges of all `ServiceCIDR`s except the one called `name`.
    pub async fn other_ranges(&self, name: &str) -> Result<Vec<AddressRange>, ApiError> {
        let objects = service_cidrs(self, Read::Quorum).await?;
        let others = objects.into_iter().filter(|object| object.name != name);
        Ok(others.flat_map(|object| object.ranges).collect())
    }

    /// All allocated cluster IPs.
    pub async fn taken_addresses(&self) -> Result<Vec<IpAddr>, ApiError> {
        let directory = keys::directory("ipaddresses", "");
        let mut taken = Vec::new();
        self.records
            .scan(&directory, &mut |stored| {
                taken.extend(
                    String::from_utf8_lossy(&stored.key[directory.len()..]).parse::<IpAddr>(),
                );
                Ok(())
            })
            .await?;
        Ok(taken)
    }

    /// Resolves the IP families of a Service and checks its requested addresses. Runs before
    /// validation.
    pub async fn prepare(
        &self,
        entry: &Entry,
        object: &mut Object,
        old: Option<&Object>,
    ) -> Result<(), ApiError> {
        if !is_service(entry) {
            return Ok(());
        }
        let families = families(self).await?;
        let mut errors = ip_families::resolve(object, old, &families, &entry.features);
        let had_address = old.is_some_and(needs_address);
        let requested = addresses::of(object);
        if errors.is_empty() && !had_address && needs_address(object) && !requested.is_empty() {
            let ranges = ranges(self).await?;
            let is_outside =
                |address: &&IpAddr| !ranges.iter().any(|range| range.contains(**address));
            if let Some(outside) = requested.iter().find(is_outside) {
                let detail = format!("failed to allocate IP {outside}: {NO_RANGE}");
                errors.push(FieldError::invalid(
                    "spec.clusterIPs",
                    json!(addresses::requested(object)),
                    detail,
                ));
            }
        }
        if errors.is_empty() {
            return Ok(());
        }
        Err(ApiError::invalid(entry.named_kind(), object::name(object), &errors))
    }
}

/// Assigns addresses to a Service that is new, had none, or gains a second family.
async fn assign_addresses(
    allocator: &Allocator,
    old: Option<&Object>,
    new: &mut Object,
    dry_run: bool,
    view: View<'_>,
) -> Result<Vec<SideWrite>, ApiError> {
    if !needs_address(new) {
        if old.is_some() {
            let spec = object::map_mut(new, "spec");
            for field in ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"] {
                spec.remove(field);
            }
        }
        return Ok(Vec::new());
    }
    let owned = old.map(addresses::of).unwrap_or_default();
    if let Some(old) = old {
        let families = |service: &Object| object::list_at(service, &["spec", "ipFamilies"]).len();
        let gains_family = !owned.is_empty() && families(new) > families(old);
        if !object::text_at(old, &["spec", "clusterIP"]).is_empty() && !gains_family {
            return Ok(Vec::new());
        }
    }
    addresses::assign(allocator, new, &owned, dry_run, view).await
}
