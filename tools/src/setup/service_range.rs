//! Compares the configured range of Services with the one that an earlier start has stored, since the
//! server goes by the stored one.

use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::offline::IdleDirectory;
use serde_json::{Value, json};

use super::machine::Machine;
use crate::api::Api;
use crate::credentials::DataDir;
use crate::decryption::Decryptor;
use crate::failure::Failure;
use crate::history::manifest::object_of;
use crate::node::parse_range;
use crate::state::State;

const SETTING: &str = "service-cluster-ip-range";
const KEY: &[u8] = b"/registry/servicecidrs/kubernetes";
const PATH: &str =
    "/apis/networking.k8s.io/v1/servicecidrs?fieldSelector=metadata.name%3Dkubernetes";

/// Configures the stored range if none is given, and refuses another.
pub(super) fn agree(machine: &mut Machine) -> Result<(), Failure> {
    let object = if machine.has_data() { stored(machine)? } else { Value::Null };
    let stored = object["spec"]["cidrs"].as_array().into_iter().flatten();
    let stored = Vec::from_iter(stored.filter_map(Value::as_str));
    let given = machine.config.list(SETTING).join(",");
    if given.is_empty() {
        return machine.set_default(SETTING, &stored.join(","));
    }
    // The server adds a second IP family.
    if given.split(',').zip(&stored).all(|(given, stored)| is_same_range(given, stored)) {
        return Ok(());
    }
    Err(Failure::other(format!(
        "Services would not get {given}, because the data in {} has the ServiceCIDR {}. Give that \
         range as --{SETTING}; docs/reference/resources.md says how to replace it later. Or, to start \
         empty, run `systemctl stop mainstay` and move that directory aside. Nothing was changed",
        machine.data_dir.display(),
        stored.join(",").escape_debug()
    )))
}

fn is_same_range(one: &str, other: &str) -> bool {
    let both = parse_range(one.trim()).zip(parse_range(other));
    both.is_some_and(|(one, other)| one.1 == other.1 && super::pod_range::overlap(one, other))
}

/// The default ServiceCIDR, from the data directory or from the server that has locked it.
fn stored(machine: &Machine) -> Result<Value, Failure> {
    let directory = match IdleDirectory::open(&machine.data_dir) {
        Err(DiskError::Locked { .. }) => {
            let api = Api::connect(&DataDir { data_dir: machine.data_dir.clone() })?;
            return Ok(api.get(PATH)?["items"][0].clone());
        }
        opened => opened?,
    };
    let state = State::of(&mut directory.state()?);
    let Some(record) = state.get(KEY) else { return Ok(Value::Null) };
    let config = machine.config.get("encryption-provider-config");
    let config = config.map(|path| machine.data_dir.join(path));
    object_of(record, &Decryptor::new(config.as_deref())).map(|object| json!(object))
}
