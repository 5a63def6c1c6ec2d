//! Cluster IPs. An address is allocated by the `IPAddress` object of its name, as in kube-apiserver.

use std::collections::HashSet;
use std::net::IpAddr;

use bytes::Bytes;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::{Read, View};
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::storage::{SideWrite, Stored, keys};
use mainstay_kube_base::write_context::server_context;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_machinery::value;
use mainstay_resources::address_range::{AddressRange, family_of};
use mainstay_resources::validation::addresses::parse_leniently;

use super::{Allocator, SERVICE, ranges};

/// Random picks before all allocated addresses are listed.
const RANDOM_TRIES: usize = 16;
const MANAGED_BY: &str = "ipaddress.kubernetes.io/managed-by";
const ALLOCATOR: &str = "ipallocator.k8s.io";

/// The namespace and name of a Service.
pub(super) type ServiceName = (String, String);

pub(super) fn name_of(service: &Object) -> ServiceName {
    (object::namespace(service).to_owned(), object::name(service).to_owned())
}

/// A Service's cluster IPs. A headless or ExternalName Service has none.
pub(super) fn of(service: &Object) -> Vec<IpAddr> {
    requested(service).iter().filter_map(|text| parse_leniently(text)).collect()
}

/// `spec.clusterIPs`, or else `spec.clusterIP`.
pub(super) fn requested(service: &Object) -> Vec<String> {
    let list = object::list_at(service, &["spec", "clusterIPs"]).iter();
    let mut texts: Vec<String> = list.filter_map(Value::as_str).map(str::to_owned).collect();
    let first = object::text_at(service, &["spec", "clusterIP"]);
    if texts.is_empty() && !first.is_empty() {
        texts.push(first.to_owned());
    }
    texts
}

/// A stored `IPAddress`.
#[derive(Debug, Clone)]
pub(super) struct Allocation {
    pub(super) revision: i64,
    value: Bytes,
    /// `None` if its parent is not a Service.
    pub(super) service: Option<ServiceName>,
    /// An API server created it, as opposed to a user.
    pub(super) is_managed: bool,
}

impl Allocation {
    pub(super) fn new(object: &Object, stored: Stored) -> Allocation {
        let parent = |field: &str| object::text_at(object, &["spec", "parentRef", field]);
        let is_service = parent("group").is_empty() && parent("resource") == "services";
        Allocation {
            revision: stored.revision,
            value: stored.value,
            service: is_service
                .then(|| (parent("namespace").to_owned(), parent("name").to_owned())),
            is_managed: object::text_at(object, &["metadata", "labels", MANAGED_BY]) == ALLOCATOR,
        }
    }
}

fn key(address: IpAddr) -> Bytes {
    keys::object("ipaddresses", "", &address.to_string()).into()
}

pub(super) async fn find(
    allocator: &Allocator,
    address: IpAddr,
    view: View<'_>,
) -> Result<Option<Allocation>, ApiError> {
    let stored = view.get(&*allocator.records, &key(address)).await?;
    let Some(stored) = stored else { return Ok(None) };
    // The server allocates addresses even if their API is disabled, so it may have no catalog entry.
    let object = allocator.records.decode_stored(&stored)?;
    Ok(Some(Allocation::new(&object, stored)))
}

/// The write that replaces `current` with an allocation for `service`, or frees the address.
pub(super) fn write(
    allocator: &Allocator,
    address: IpAddr,
    current: Option<Allocation>,
    service: Option<&ServiceName>,
) -> SideWrite {
    SideWrite {
        key: key(address),
        expected_revision: current.as_ref().map_or(0, |current| current.revision),
        value: service.map(|service| encode(allocator, address, service)),
        previous: current.map(|current| current.value),
    }
}

fn encode(allocator: &Allocator, address: IpAddr, (namespace, name): &ServiceName) -> Bytes {
    let context = server_context();
    let mut object = into_object(json!({
        "kind": "IPAddress", "apiVersion": "networking.k8s.io/v1",
        "metadata": {
            "name": address.to_string(),
            "uid": allocator.random.uuid(),
            "creationTimestamp": context.now.seconds(),
            "labels": {"ipaddress.kubernetes.io/ip-family": family_of(address), MANAGED_BY: ALLOCATOR},
        },
        "spec": {"parentRef": {"resource": "services", "namespace": namespace, "name": name}},
    }));
    if let Some(entry) = allocator.records.catalog().entry("networking.k8s.io", "v1", "ipaddresses")
    {
        managed::track_request(&entry.schema(), entry.resource.type_id, "", &mut object, &context);
    }
    value::encode(&object)
}

/// Gives a Service an address of each of its families, except those in `owned`. Returns the writes that
/// allocate them.
pub(super) async fn assign(
    allocator: &Allocator,
    service: &mut Object,
    owned: &[IpAddr],
    dry_run: bool,
    view: View<'_>,
) -> Result<Vec<SideWrite>, ApiError> {
    let name = name_of(service);
    let mut texts = requested(service);
    let mut writes = Vec::new();
    let is_headless = texts.first().is_some_and(|first| first == "None");
    let families =
        object::list_at(service, &["spec", "ipFamilies"]).iter().filter(|_| !is_headless);
    for (index, family) in families.filter_map(Value::as_str).enumerate() {
        match texts.get(index) {
            Some(text) => writes.extend(claim(allocator, &name, text, owned, dry_run, view).await?),
            None => {
                let address = find_free(allocator, &name, family, dry_run, view).await?;
                texts.push(address.to_string());
                writes.push(write(allocator, address, None, Some(&name)));
            }
        }
    }
    let spec = object::map_mut(service, "spec");
    spec.insert("clusterIP", texts.first().cloned().unwrap_or_default().into());
    spec.insert("clusterIPs", json!(texts));
    Ok(writes)
}

/// The write that allocates a requested address, unless the Service already holds it.
async fn claim(
    allocator: &Allocator,
    service: &ServiceName,
    text: &str,
    owned: &[IpAddr],
    dry_run: bool,
    view: View<'_>,
) -> Result<Option<SideWrite>, ApiError> {
    let invalid = |reason: String| {
        let errors = [FieldError::invalid("spec.clusterIPs", json!([text]), reason)];
        ApiError::invalid(SERVICE, &service.1, &errors)
    };
    let address = parse_leniently(text)
        .ok_or_else(|| invalid(format!("failed to parse service IP {text:?}")))?;
    if dry_run || owned.contains(&address) {
        return Ok(None);
    }
    let current = find(allocator, address, view).await?;
    if let Some(current) = &current {
        // A write that was interrupted may have left an allocation for this very Service.
        let is_leftover = view.read == Read::Quorum
            && current.is_managed
            && current.service.as_ref() == Some(service)
            && !is_used_by(allocator, address, service).await?;
        if !is_leftover {
            let reason = format!("failed to allocate IP {text}: provided IP is already allocated");
            return Err(invalid(reason));
        }
    }
    Ok(Some(write(allocator, address, current, Some(service))))
}

/// Whether the stored Service of this name has the address.
pub(super) async fn is_used_by(
    allocator: &Allocator,
    address: IpAddr,
    (namespace, name): &ServiceName,
) -> Result<bool, ApiError> {
    let entry = allocator
        .records
        .catalog()
        .entry("", "v1", "services")
        .ok_or_else(ApiError::no_such_path)?;
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.as_str().into(),
        name: name.as_str().into(),
        subresource: "".into(),
    };
    Ok(allocator
        .lister()
        .current(&target)
        .await?
        .is_some_and(|(service, _)| of(&service).contains(&address)))
}

/// How many addresses at the start of a range are given out last, because users pick fixed addresses
/// there (KEP-3070).
fn static_band(range: AddressRange) -> u64 {
    match range.usable() {
        ..16 => 0,
        usable => ((usable + 2) / 16).clamp(16, 256).min(usable - 1),
    }
}

async fn find_free(
    allocator: &Allocator,
    service: &ServiceName,
    family: &str,
    dry_run: bool,
    view: View<'_>,
) -> Result<IpAddr, ApiError> {
    let ranges = ranges(allocator).await?;
    for range in ranges.iter().copied().filter(|range| range.family() == family) {
        if dry_run {
            return Ok(range.network());
        }
        // The first address belongs to the `kubernetes` Service.
        let first = u64::from(range == ranges[0]);
        let band = static_band(range).max(first);
        let usable = range.usable();
        let pick = || band + allocator.random.below(usable - band);
        for _ in (0..RANDOM_TRIES).filter(|_| band < usable) {
            let address = range.address(pick());
            // The transaction fails if another server has just taken it.
            let local = View { read: Read::Local, ..view };
            if local.get(&*allocator.records, &key(address)).await?.is_none() {
                return Ok(address);
            }
        }
        // The list needs the quorum, for which the other writers should not wait.
        if view.read == Read::Local {
            break;
        }
        let taken: HashSet<IpAddr> = allocator.taken_addresses().await?.into_iter().collect();
        let start = if band < usable { pick() } else { band };
        let order = (start..usable).chain(band..start).chain(first..band);
        let mut addresses = order.map(|index| range.address(index));
        let is_free = |one: &IpAddr| !taken.contains(one) && view.pending(&key(*one)).is_none();
        if let Some(address) = addresses.find(is_free) {
            return Ok(address);
        }
    }
    let name = &service.1;
    Err(ApiError::internal(format!(
        "failed to allocate a serviceIP for services \"{name}\": range is full"
    )))
}

/// The writes that free the addresses of `old` that are not in `retained`. An address that is allocated to
/// another Service stays.
pub(super) async fn release(
    allocator: &Allocator,
    old: &Object,
    retained: &[IpAddr],
    view: View<'_>,
) -> Result<Vec<SideWrite>, ApiError> {
    let mut writes = Vec::new();
    for address in of(old).into_iter().filter(|address| !retained.contains(address)) {
        let is_own = |current: &Allocation| current.service == Some(name_of(old));
        let mut current = find(allocator, address, view).await?.filter(is_own);
        if current.is_none() && view.read == Read::Local {
            current =
                find(allocator, address, View { read: Read::Quorum, ..view }).await?.filter(is_own);
        }
        if current.is_some() {
            writes.push(write(allocator, address, current, None));
        }
    }
    Ok(writes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn static_band_is_a_sixteenth_within_bounds() {
        for (prefix, expected) in [(28, 0), (27, 16), (24, 16), (22, 64), (12, 256)] {
            let range = AddressRange::parse(&format!("10.96.0.0/{prefix}")).unwrap();
            assert_eq!(static_band(range), expected, "/{prefix}");
        }
    }
}
