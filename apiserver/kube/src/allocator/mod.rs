//! Allocates and releases the cluster IPs and node ports of Services.
//!
//! As in kube-apiserver, an address is allocated by creating the `IPAddress` object with its name:
//! the store lets only one of two concurrent creators succeed, on any core or server. Addresses
//! come from the ranges in the flags and from all ready `ServiceCIDR`s.

mod ip_families;
mod node_ports;

use std::net::IpAddr;

use bytes::Bytes;
use mainstay_json::{Value, json};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_machinery::{object, value};
use mainstay_resources::address_range::{AddressRange, family_of};

pub use self::node_ports::PortRange;
use crate::bootstrap::server_context;
use crate::registry::catalog::Entry;
use crate::registry::context::WriteContext;
use crate::registry::{Registry, managed, storage_error};
use crate::storage::{Write, Written, keys};

/// Random attempts before a range is searched sequentially for a free address.
const RANDOM_TRIES: u64 = 16;
/// The most addresses searched in one range: the size of the largest IPv4 range.
const MAX_SEARCHED: u64 = 1 << 24;
const NO_RANGE: &str = "the provided network does not match the current range";

/// What was allocated for an object. It must be rolled back if the object is not stored.
#[derive(Debug, Default)]
#[must_use = "what is not used must be given back"]
pub struct Allocated {
    /// The storage keys of the `IPAddress` objects.
    address_keys: Vec<String>,
    node_ports: Vec<i64>,
}

fn is_service(entry: &Entry) -> bool {
    entry.resource.group.is_empty() && entry.resource.plural == "services"
}

fn needs_address(service: &Object) -> bool {
    object::text_at(service, &["spec", "type"]) != "ExternalName"
}

/// The cluster IPs of a Service; empty for a headless Service.
fn addresses(service: &Object) -> Vec<&str> {
    let list = object::list_at(service, &["spec", "clusterIPs"]);
    let texts: Vec<&str> = list.iter().filter_map(Value::as_str).collect();
    match texts.is_empty() {
        true => vec![object::text_at(service, &["spec", "clusterIP"])],
        false => texts,
    }
    .into_iter()
    .filter(|text| text.parse::<IpAddr>().is_ok())
    .collect()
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

/// Lists a cluster-scoped resource of `networking.k8s.io`.
async fn all(registry: &Registry, plural: &str) -> Result<Vec<Object>, ApiError> {
    let entry = registry.catalog.entry("networking.k8s.io", "v1", plural);
    let Some(entry) = entry else { return Ok(Vec::new()) };
    let folder = entry.directory("");
    let page = registry.storage.range(folder.as_bytes(), folder.as_bytes(), 0, 0).await;
    let items = page.map_err(storage_error)?.items;
    items.iter().map(|stored| registry.decode(entry, stored)).collect()
}

/// The ranges available for allocation, those from the flags first.
async fn ranges(registry: &Registry) -> Result<Vec<AddressRange>, ApiError> {
    let mut ranges: Vec<AddressRange> = registry.service_addresses.iter().collect();
    for object in all(registry, "servicecidrs").await?.iter().filter(|object| is_ready(object)) {
        for range in ranges_of(object) {
            if !ranges.contains(&range) {
                ranges.push(range);
            }
        }
    }
    Ok(ranges)
}

/// The ranges of all `ServiceCIDR`s except the one called `name`.
pub async fn other_ranges(registry: &Registry, name: &str) -> Result<Vec<AddressRange>, ApiError> {
    let objects = all(registry, "servicecidrs").await?;
    let others = objects.iter().filter(|object| object::name(object) != name);
    Ok(others.flat_map(ranges_of).collect())
}

/// All allocated cluster IPs.
pub async fn taken_addresses(registry: &Registry) -> Result<Vec<IpAddr>, ApiError> {
    let objects = all(registry, "ipaddresses").await?;
    Ok(objects.iter().filter_map(|object| object::name(object).parse().ok()).collect())
}

/// Resolves the IP families of a Service and checks its requested addresses. Runs before
/// validation.
pub async fn prepare(
    registry: &Registry,
    entry: &Entry,
    object: &mut Object,
    old: Option<&Object>,
) -> Result<(), ApiError> {
    if !is_service(entry) {
        return Ok(());
    }
    let mut errors = ip_families::resolve(object, old, &registry.service_addresses.families());
    let had_address = old.is_some_and(needs_address);
    let requested = addresses(object);
    if errors.is_empty() && !had_address && needs_address(object) && !requested.is_empty() {
        let ranges = ranges(registry).await?;
        let is_outside = |text: &&&str| {
            let address = text.parse().ok();
            !address.is_some_and(|address| ranges.iter().any(|range| range.contains(address)))
        };
        if let Some(outside) = requested.iter().find(is_outside) {
            let detail = format!("failed to allocate IP {outside}: {NO_RANGE}");
            errors.push(FieldError::invalid("spec.clusterIPs", json!(requested), detail));
        }
    }
    if errors.is_empty() {
        return Ok(());
    }
    Err(ApiError::invalid(entry.named_kind(), object::name(object), &errors))
}

/// Allocates addresses and node ports for a new Service.
pub async fn for_create(
    registry: &Registry,
    entry: &Entry,
    object: &mut Object,
    context: &WriteContext,
) -> Result<Allocated, ApiError> {
    if !is_service(entry) {
        return Ok(Allocated::default());
    }
    let dry_run = context.options.dry_run;
    let allocated = match needs_address(object) {
        true => allocate_addresses(registry, entry, object, context).await?,
        false => Allocated::default(),
    };
    match node_ports::allocate(registry, object, None, dry_run).await {
        Ok(node_ports) => Ok(Allocated { node_ports, ..allocated }),
        Err(error) => {
            roll_back(registry, &allocated).await;
            Err(error)
        }
    }
}

/// Allocates the addresses and node ports that an update adds.
pub async fn for_update(
    registry: &Registry,
    entry: &Entry,
    new: &mut Object,
    old: &Object,
    context: &WriteContext,
) -> Result<Allocated, ApiError> {
    if !is_service(entry) {
        return Ok(Allocated::default());
    }
    let node_ports =
        node_ports::allocate(registry, new, Some(old), context.options.dry_run).await?;
    if !needs_address(new) {
        let spec = object::map_mut(new, "spec");
        for field in ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"] {
            spec.remove(field);
        }
        return Ok(Allocated { node_ports, ..Allocated::default() });
    }
    let has = |object: &Object, field| object::list_at(object, &["spec", field]).len();
    let had_any = !object::text_at(old, &["spec", "clusterIP"]).is_empty();
    let gets_second = has(new, "ipFamilies") > has(old, "ipFamilies") && !addresses(old).is_empty();
    if had_any && !gets_second {
        return Ok(Allocated { node_ports, ..Allocated::default() });
    }
    match allocate_addresses(registry, entry, new, context).await {
        Ok(allocated) => Ok(Allocated { node_ports, ..allocated }),
        Err(error) => {
            node_ports::free_ports(registry, &node_ports).await;
            Err(error)
        }
    }
}

/// Releases the addresses and node ports that an update removed.
pub async fn after_update(registry: &Registry, entry: &Entry, new: &Object, old: &Object) {
    if is_service(entry) {
        let now = addresses(new);
        for address in addresses(old).iter().filter(|address| !now.contains(address)) {
            delete(registry, &address_key(address)).await;
        }
        node_ports::free(registry, old, Some(new)).await;
    }
}

/// Releases the addresses and node ports of a deleted Service.
pub async fn after_delete(registry: &Registry, entry: &Entry, object: &Object) {
    if is_service(entry) {
        for address in addresses(object) {
            delete(registry, &address_key(address)).await;
        }
        node_ports::free(registry, object, None).await;
    }
}

pub async fn roll_back(registry: &Registry, allocated: &Allocated) {
    for key in &allocated.address_keys {
        delete(registry, key).await;
    }
    node_ports::free_ports(registry, &allocated.node_ports).await;
}

/// Deletes a key at any revision. A failure leaks the address and is not reported, because the
/// Service is already gone.
async fn delete(registry: &Registry, key: &str) {
    let Ok((Some(stored), _)) = registry.storage.get(key.as_bytes()).await else { return };
    let write =
        Write { key: stored.key, expected_revision: stored.revision, value: None, ttl_seconds: 0 };
    let _ignored = registry.storage.write(write).await;
}

fn address_key(address: &str) -> String {
    keys::object("ipaddresses", "", address)
}

/// Allocates an address for each IP family of the Service that has none yet.
async fn allocate_addresses(
    registry: &Registry,
    entry: &Entry,
    service: &mut Object,
    context: &WriteContext,
) -> Result<Allocated, ApiError> {
    let texts = |field: &str| -> Vec<String> {
        let list = object::list_at(service, &["spec", field]);
        list.iter().filter_map(Value::as_str).map(str::to_owned).collect()
    };
    let (families, mut given) = (texts("ipFamilies"), texts("clusterIPs"));
    let first = object::text_at(service, &["spec", "clusterIP"]).to_owned();
    if given.is_empty() && !first.is_empty() {
        given.push(first);
    }
    let mut allocated = Allocated::default();
    if given.first().is_none_or(|first| first != "None") {
        let taking = take_all(registry, entry, service, &families, &mut given, context);
        let (keys, result) = taking.await;
        allocated.address_keys = keys;
        if let Err(error) = result {
            roll_back(registry, &allocated).await;
            return Err(error);
        }
    }
    let spec = object::map_mut(service, "spec");
    spec.insert("clusterIP", given.first().cloned().unwrap_or_default().into());
    spec.insert("clusterIPs", json!(given));
    Ok(allocated)
}

/// Allocates an address for each family. Returns the allocated keys even on failure, for rollback.
async fn take_all(
    registry: &Registry,
    entry: &Entry,
    service: &Object,
    families: &[String],
    given: &mut Vec<String>,
    context: &WriteContext,
) -> (Vec<String>, Result<(), ApiError>) {
    let mut keys = Vec::new();
    for (index, family) in families.iter().enumerate() {
        let taken = match given.get(index) {
            Some(requested) => take_one(registry, entry, service, requested, context).await,
            None => take_any(registry, entry, service, family, context).await.map(|address| {
                given.push(address.clone());
                Some(address)
            }),
        };
        match taken {
            Ok(Some(address)) if !context.options.dry_run => keys.push(address_key(&address)),
            Ok(_) => {}
            Err(error) => return (keys, Err(error)),
        }
    }
    (keys, Ok(()))
}

/// Allocates a requested address. Returns `None` if the Service already owns it.
async fn take_one(
    registry: &Registry,
    entry: &Entry,
    service: &Object,
    requested: &str,
    context: &WriteContext,
) -> Result<Option<String>, ApiError> {
    let invalid = |detail: String| {
        let errors = [FieldError::invalid("spec.clusterIPs", json!([requested]), detail)];
        Err(ApiError::invalid(entry.named_kind(), object::name(service), &errors))
    };
    let Ok(address) = requested.parse::<IpAddr>() else {
        return invalid(format!("failed to parse service IP {requested:?}"));
    };
    if context.options.dry_run {
        return Ok(None);
    }
    if take(registry, service, address, context).await? {
        return Ok(Some(requested.to_owned()));
    }
    match is_owner(registry, service, requested).await? {
        true => Ok(None),
        false => {
            invalid(format!("failed to allocate IP {requested}: provided IP is already allocated"))
        }
    }
}

/// Whether an allocated address belongs to this already stored Service.
async fn is_owner(registry: &Registry, service: &Object, address: &str) -> Result<bool, ApiError> {
    let is_stored = !object::meta_text(service, "resourceVersion").is_empty();
    let entry = registry.catalog.entry("networking.k8s.io", "v1", "ipaddresses");
    let Some(entry) = entry.filter(|_| is_stored) else { return Ok(false) };
    let key = address_key(address);
    let (stored, _) = registry.storage.get(key.as_bytes()).await.map_err(storage_error)?;
    let Some(stored) = stored else { return Ok(false) };
    let object = registry.decode(entry, &stored)?;
    let parent = |field: &str| object::text_at(&object, &["spec", "parentRef", field]).to_owned();
    Ok(parent("name") == object::name(service) && parent("namespace") == object::namespace(service))
}

/// Allocates any free address of a family.
async fn take_any(
    registry: &Registry,
    entry: &Entry,
    service: &Object,
    family: &str,
    context: &WriteContext,
) -> Result<String, ApiError> {
    let ranges = ranges(registry).await?;
    for range in ranges.into_iter().filter(|range| range.family() == family) {
        if context.options.dry_run {
            // A dry run cannot predict the address, so it reports the network address.
            return Ok(range.network().to_string());
        }
        let usable = range.usable();
        let start = registry.random.below(usable);
        let random = (0..RANDOM_TRIES).map(|_| registry.random.below(usable));
        let search = (0..usable.min(MAX_SEARCHED)).map(|step| (start + step) % usable);
        for index in random.chain(search) {
            let address = range.address(index);
            // The first address is reserved for the `kubernetes` Service.
            let is_reserved = index == 0 && range == registry.service_addresses.first;
            if is_reserved && object::name(service) != "kubernetes" {
                continue;
            }
            if take(registry, service, address, context).await? {
                return Ok(address.to_string());
            }
        }
    }
    let message = format!(
        "failed to allocate a serviceIP for {} \"{}\": range is full",
        entry.resource.plural,
        object::name(service)
    );
    Err(ApiError::internal(message))
}

/// Allocates an address for a Service. Returns `false` if it is already allocated.
async fn take(
    registry: &Registry,
    service: &Object,
    address: IpAddr,
    context: &WriteContext,
) -> Result<bool, ApiError> {
    let text = address.to_string();
    let mut object = into_object(json!({
        "kind": "IPAddress", "apiVersion": "networking.k8s.io/v1",
        "metadata": {
            "name": text,
            "uid": registry.random.uuid(),
            "creationTimestamp": context.now.seconds(),
            "labels": {
                "ipaddress.kubernetes.io/ip-family": family_of(address),
                "ipaddress.kubernetes.io/managed-by": "ipallocator.k8s.io",
            },
        },
        "spec": {"parentRef": {
            "resource": "services",
            "namespace": object::namespace(service),
            "name": object::name(service),
        }},
    }));
    if let Some(entry) = registry.catalog.entry("networking.k8s.io", "v1", "ipaddresses") {
        // The field manager is the server, not the client that creates the Service.
        let (type_id, context) = (entry.resource.type_id, server_context());
        managed::track_request(entry.schema(), type_id, "", &mut object, &context);
    }
    let write = Write {
        key: Bytes::from(address_key(&text)),
        expected_revision: 0,
        value: Some(value::encode(&object)),
        ttl_seconds: 0,
    };
    let written = registry.storage.write(write).await.map_err(storage_error)?;
    Ok(matches!(written, Written::Done(_)))
}
