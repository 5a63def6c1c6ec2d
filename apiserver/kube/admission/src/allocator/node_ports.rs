//! Node port allocation. Allocated ports are one bitmap in storage, in kube-apiserver's format: a
//! `RangeAllocation` whose data is a big integer.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use mainstay_json::{Value, json};
use mainstay_kube_base::lister::{Read, View};
use mainstay_kube_base::options::port_range::PortRange;
use mainstay_kube_base::storage::{SideWrite, Stored};
use mainstay_machinery::codec::protobuf;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_machinery::value;
use prost::Message;

use super::Allocator;

pub const KEY: &str = "/registry/ranges/servicenodeports";

/// The allocated ports of a range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bitmap {
    range: PortRange,
    taken: Vec<bool>,
}

impl Bitmap {
    fn new(range: PortRange) -> Bitmap {
        Bitmap { range, taken: vec![false; range.count()] }
    }

    /// Decodes a bitmap stored for the range `of`, keeping the ports that are in `range`.
    fn decode(bytes: &[u8], of: PortRange, range: PortRange) -> Bitmap {
        let bit = |index: usize| {
            let byte = bytes.len().checked_sub(1 + index / 8).and_then(|at| bytes.get(at));
            byte.is_some_and(|byte| byte & (1 << (index % 8)) != 0)
        };
        let mut bitmap = Bitmap::new(range);
        for offset in (0..of.count()).filter(|offset| bit(*offset)) {
            bitmap.set(of.port(offset), true);
        }
        bitmap
    }

    /// The allocated ports.
    pub fn ports(&self) -> impl Iterator<Item = i64> {
        (0..self.taken.len())
            .filter(|offset| self.taken[*offset])
            .map(|offset| self.range.port(offset))
    }

    /// Whether a port is in the range and not allocated.
    pub(super) fn is_free(&self, port: i64) -> bool {
        self.range.offset(port).is_some_and(|offset| !self.taken[offset])
    }

    pub(super) fn set(&mut self, port: i64, taken: bool) {
        if let Some(offset) = self.range.offset(port) {
            self.taken[offset] = taken;
        }
    }

    /// A big-endian number without leading zeros.
    fn encode(&self) -> String {
        let mut bytes = vec![0u8; self.taken.len().div_ceil(8)];
        let length = bytes.len();
        for (index, _) in self.taken.iter().enumerate().filter(|(_, taken)| **taken) {
            bytes[length - 1 - index / 8] |= 1 << (index % 8);
        }
        let first = bytes.iter().position(|byte| *byte != 0).unwrap_or(length);
        STANDARD.encode(&bytes[first..])
    }
}

pub(super) fn has_node_ports(service: &Object) -> bool {
    matches!(object::text_at(service, &["spec", "type"]), "NodePort" | "LoadBalancer")
}

/// Whether ports without a requested node port get one.
fn allocates_node_ports(service: &Object) -> bool {
    let setting = object::at(service, &["spec", "allocateLoadBalancerNodePorts"]);
    object::text_at(service, &["spec", "type"]) == "NodePort"
        || setting != Some(&Value::Bool(false))
}

/// Whether the Service needs a health check node port.
fn needs_health_port(service: &Object) -> bool {
    let spec = |name: &str| object::text_at(service, &["spec", name]);
    spec("type") == "LoadBalancer" && spec("externalTrafficPolicy") == "Local"
}

const HEALTH_PORT: [&str; 2] = ["spec", "healthCheckNodePort"];

/// The node ports that a Service holds. An ExternalName Service may name some, without holding them.
pub(super) fn ports_of(service: &Object) -> Vec<i64> {
    if !has_node_ports(service) {
        return Vec::new();
    }
    let ports = object::list_at(service, &["spec", "ports"]).iter();
    let numbers = ports.filter_map(|port| port.get("nodePort").and_then(Value::as_i64));
    let health = object::integer_at(service, &HEALTH_PORT);
    let mut numbers: Vec<i64> = numbers.chain([health]).filter(|port| *port != 0).collect();
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}

/// Gives `new` the node ports that it needs. Returns the write that allocates them and frees those that
/// only `old` has, if there are any.
pub(super) async fn assign(
    allocator: &Allocator,
    old: Option<&Object>,
    new: Option<&mut Object>,
    dry_run: bool,
    view: View<'_>,
) -> Result<Option<SideWrite>, ApiError> {
    let had = old.map(ports_of).unwrap_or_default();
    if had.is_empty() && !new.as_deref().is_some_and(has_node_ports) {
        return Ok(None);
    }
    if view.read == Read::Local {
        let stored = StoredBitmap::load(allocator, view).await?;
        let mut trial = new.as_deref().cloned();
        let write = plan(allocator, stored, old, trial.as_mut(), dry_run)?;
        // Without a write, nothing would notice that a port that seems free is stale.
        if write.is_some() || trial.as_ref().is_some_and(|trial| ports_of(trial) == had) {
            if let (Some(new), Some(trial)) = (new, trial) {
                *new = trial;
            }
            return Ok(write);
        }
    }
    let view = View { read: Read::Quorum, ..view };
    plan(allocator, StoredBitmap::load(allocator, view).await?, old, new, dry_run)
}

fn plan(
    allocator: &Allocator,
    mut stored: StoredBitmap,
    old: Option<&Object>,
    new: Option<&mut Object>,
    dry_run: bool,
) -> Result<Option<SideWrite>, ApiError> {
    let had = old.map(ports_of).unwrap_or_default();
    let mut retained = Vec::new();
    if let Some(new) = new {
        let range = stored.bitmap.range;
        let dynamic = (range.count() - range.static_band()) as u64;
        let start = if dry_run {
            Start::DryRun
        } else {
            Start::At(range.static_band() + allocator.random.below(dynamic) as usize)
        };
        // Validation refuses a change of the health check port.
        let mut owned = had.clone();
        owned.extend(
            old.is_some_and(needs_health_port).then(|| object::integer_at(new, &HEALTH_PORT)),
        );
        take(&mut stored.bitmap, new, &owned, old.is_none(), start)?;
        retained = ports_of(new);
    }
    had.iter()
        .filter(|port| !retained.contains(port))
        .for_each(|port| stored.bitmap.set(*port, false));
    Ok(stored.into_write())
}

/// How unrequested ports are chosen.
#[derive(Clone, Copy)]
enum Start {
    /// The first free port from this offset on.
    At(usize),
    /// Placeholders beyond every range, because a dry run cannot predict the port.
    DryRun,
}

/// The placeholder ports of a dry run start after this number.
const DRY_RUN_BASE: i64 = 32_768;

impl Bitmap {
    /// Allocates a free port, if there is one.
    fn take_free(&mut self, start: Start, taken: &[i64]) -> Option<i64> {
        let Start::At(start) = start else {
            return Some(taken.iter().copied().max().unwrap_or(DRY_RUN_BASE).max(0) + 1);
        };
        let band = self.range.static_band().min(start);
        let count = self.taken.len();
        let offset =
            (start..count).chain(band..start).chain(0..band).find(|at| !self.taken[*at])?;
        self.taken[offset] = true;
        Some(self.range.port(offset))
    }

    /// Allocates this port, or returns the reason why it cannot.
    fn take(&mut self, port: i64) -> Result<(), String> {
        let Some(offset) = self.range.offset(port) else {
            return Err(format!(
                "provided port is not in the valid range. The range of valid ports is {}",
                self.range
            ));
        };
        if self.taken[offset] {
            return Err("provided port is already allocated".to_owned());
        }
        self.taken[offset] = true;
        Ok(())
    }
}

/// The first requested node port for each Service port.
fn requested_by_port(spec: &Object) -> BTreeMap<i64, i64> {
    let mut requested = BTreeMap::new();
    for port in object::list(spec, "ports").iter().filter_map(Value::as_object) {
        let number = object::integer_at(port, &["nodePort"]);
        if number != 0 {
            requested.entry(object::integer_at(port, &["port"])).or_insert(number);
        }
    }
    requested
}

/// Marks the ports in the bitmap and writes them into the Service. Returns the newly allocated
/// ones.
fn take(
    bitmap: &mut Bitmap,
    service: &mut Object,
    had: &[i64],
    is_new: bool,
    start: Start,
) -> Result<Vec<i64>, ApiError> {
    let name = object::name(service).to_owned();
    let refused = |field: String, port: i64, detail: String| {
        let kind = mainstay_machinery::status::Named { group: "", kind: "Service" };
        ApiError::invalid(kind, &name, &[FieldError::invalid(field, port, detail)])
    };
    let full = || ApiError::internal_error("failed to allocate a nodePort: range is full");
    let wants_ports = has_node_ports(service);
    let allocates_ports = allocates_node_ports(service);
    let wants_health_port = needs_health_port(service);
    // A dry run does not check the range.
    let is_checked = |bitmap: &Bitmap, port: i64| {
        matches!(start, Start::At(_)) || bitmap.range.offset(port).is_some()
    };
    let mut taken = Vec::new();
    let spec = object::map_mut(service, "spec");
    let requested_ports = requested_by_port(spec);
    if wants_ports && let Some(Value::Array(ports)) = spec.get_mut("ports") {
        // The protocols of one port share a node port, unless they request different ones.
        let mut by_port: BTreeMap<i64, i64> = BTreeMap::new();
        for (index, port) in ports.iter_mut().filter_map(Value::as_object_mut).enumerate() {
            let own_port = object::integer_at(port, &["port"]);
            let requested = match object::integer_at(port, &["nodePort"]) {
                0 if !allocates_ports => continue,
                0 if is_new => {
                    let shared = by_port.get(&own_port).or(requested_ports.get(&own_port));
                    shared.copied().unwrap_or(0)
                }
                requested => requested,
            };
            let number = if requested == 0 {
                let number = bitmap.take_free(start, &taken).ok_or_else(full)?;
                taken.push(number);
                number
            } else {
                if !had.contains(&requested) && !taken.contains(&requested) {
                    let field = format!("spec.ports[{index}].nodePort");
                    if is_checked(bitmap, requested) {
                        bitmap
                            .take(requested)
                            .map_err(|detail| refused(field, requested, detail))?;
                    }
                    taken.push(requested);
                }
                requested
            };
            port.insert("nodePort", number.into());
            by_port.entry(own_port).or_insert(number);
        }
    }
    if wants_health_port {
        let requested = object::integer_at(spec, &HEALTH_PORT[1..]);
        if requested == 0 {
            let number = bitmap.take_free(start, &taken).ok_or_else(full)?;
            spec.insert(HEALTH_PORT[1].to_owned(), number.into());
            taken.push(number);
        } else if !had.contains(&requested) && is_checked(bitmap, requested) {
            bitmap.take(requested).map_err(|detail| {
                ApiError::internal_error(&format!(
                    "failed to allocate requested HealthCheck NodePort {requested}: {detail}"
                ))
            })?;
            taken.push(requested);
        }
    }
    Ok(taken)
}

/// A `RangeAllocation` in protobuf, as kube-apiserver stores it.
#[derive(Clone, PartialEq, Message)]
struct RangeAllocation {
    #[prost(string, tag = "2")]
    range: String,
    #[prost(bytes = "vec", tag = "3")]
    data: Vec<u8>,
}

impl RangeAllocation {
    fn read(stored: &Stored) -> Result<RangeAllocation, String> {
        if stored.value.starts_with(value::PROTOBUF_PREFIX) {
            let envelope = protobuf::open(&stored.value).map_err(|error| error.to_string())?;
            return RangeAllocation::decode(envelope.raw).map_err(|error| error.to_string());
        }
        let object =
            value::decode(&stored.key, &stored.value, 0).map_err(|error| error.to_string())?;
        let data =
            STANDARD.decode(object::text(&object, "data")).map_err(|error| error.to_string())?;
        Ok(RangeAllocation { range: object::text(&object, "range").to_owned(), data })
    }
}

/// The bitmap as it was read, and a copy to change.
pub struct StoredBitmap {
    pub bitmap: Bitmap,
    original: Bitmap,
    stored: Option<Stored>,
}

impl StoredBitmap {
    pub async fn load(allocator: &Allocator, view: View<'_>) -> Result<StoredBitmap, ApiError> {
        let stored = view.get(&*allocator.records, KEY.as_bytes()).await?;
        let range = allocator.node_ports;
        let bitmap = match stored.as_ref().map(RangeAllocation::read) {
            None => Bitmap::new(range),
            Some(Ok(found)) => {
                Bitmap::decode(&found.data, found.range.parse().unwrap_or(range), range)
            }
            Some(Err(reason)) => {
                return Err(ApiError::internal(format!(
                    "cannot read the node port allocations in {KEY}: {reason}; delete the key to have them rebuilt"
                )));
            }
        };
        Ok(StoredBitmap { original: bitmap.clone(), bitmap, stored })
    }

    pub(super) fn revision(&self) -> i64 {
        self.stored.as_ref().map_or(0, |stored| stored.revision)
    }

    /// The write that stores the bitmap, if it has changed.
    pub(super) fn into_write(self) -> Option<SideWrite> {
        if self.bitmap == self.original {
            return None;
        }
        let allocation = into_object(json!({
            "kind": "RangeAllocation", "apiVersion": "v1", "metadata": {},
            "range": self.bitmap.range.to_string(), "data": self.bitmap.encode(),
        }));
        Some(SideWrite {
            key: Bytes::from_static(KEY.as_bytes()),
            expected_revision: self.revision(),
            value: Some(value::encode(&allocation)),
            previous: self.stored.map(|stored| stored.value),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bitmaps_round_trip() {
        let usual = PortRange::USUAL;
        let mut bitmap = Bitmap::new(usual);
        assert_eq!(bitmap.encode(), "");
        for port in [30_000, 30_007, 30_008, 30_100, 32_767] {
            bitmap.set(port, true);
            assert_eq!(
                Bitmap::decode(&STANDARD.decode(bitmap.encode()).unwrap(), usual, usual),
                bitmap
            );
        }
        let mut first = Bitmap::new(usual);
        first.set(30_000, true);
        first.set(30_009, true);
        assert_eq!(STANDARD.decode(first.encode()).unwrap(), [0b10, 0b1]);
        // The configured range has changed.
        let other = Bitmap::decode(
            &STANDARD.decode(first.encode()).unwrap(),
            usual,
            "30008-30010".parse().unwrap(),
        );
        assert_eq!(other.taken, [false, true, false]);
    }

    #[test]
    fn ports_are_allocated() {
        let ports = |service: &Object| ports_of(service);
        for (spec, dry_run, expected) in [
            (
                json!({"type": "NodePort", "ports": [{"port": 1}, {"port": 2}]}),
                false,
                vec![30_005, 30_006],
            ),
            (
                json!({"type": "NodePort", "ports": [{"port": 1}, {"port": 2}]}),
                true,
                vec![32_769, 32_770],
            ),
            (
                json!({"type": "NodePort", "ports": [
                    {"port": 53, "protocol": "TCP"}, {"port": 53, "protocol": "UDP"},
                ]}),
                false,
                vec![30_005],
            ),
            (
                json!({"type": "LoadBalancer", "allocateLoadBalancerNodePorts": false,
                    "externalTrafficPolicy": "Local", "ports": [{"port": 1}]}),
                false,
                vec![30_005],
            ),
        ] {
            let mut service = into_object(json!({"spec": spec}));
            let mut bitmap = Bitmap::new(PortRange::USUAL);
            let start = if dry_run { Start::DryRun } else { Start::At(5) };
            let taken = take(&mut bitmap, &mut service, &[], true, start).unwrap();
            assert_eq!((ports(&service), taken), (expected.clone(), expected), "{spec}");
        }
    }
}
