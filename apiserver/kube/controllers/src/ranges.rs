//! The ServiceCIDR controller (KEP-1880). A range is ready once it has the finalizer, and is kept
//! while it is the only one that contains some Service's address.

use mainstay_admission::allocator::{self, Allocator};
use mainstay_json::json;
use mainstay_kube_base::client::Client;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_resources::address_range::AddressRange;

use super::event::WatchEvent;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

const GROUP: &str = "networking.k8s.io";
const PLURAL: &str = "servicecidrs";
const FINALIZER: &str = "networking.k8s.io/service-cidr-finalizer";
const MANAGER: &str = "service-cidr-controller";
/// Time for all API servers to learn that the range is terminating.
const GRACE_SECONDS: i64 = 10;
/// The recheck interval of a range in use, since released addresses queue nothing.
const RETRY_MS: u64 = 30_000;

pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let matters = event.resource == PLURAL && !event.is_gone();
    matters.then(|| Task::new(Controller::ServiceRange, event.about))
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::ServiceRange);
    let target = write::target(client, GROUP, PLURAL, about)?;
    let Some((mut range, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    let mut finalizers = object::finalizers(&range);
    let has_finalizer = finalizers.iter().any(|one| one == FINALIZER);
    if !object::is_being_deleted(&range) {
        if !has_finalizer {
            finalizers.push(FINALIZER.to_owned());
            object::metadata_mut(&mut range).insert("finalizers", finalizers.into());
            // The update queues the range again.
            write::update(client, &target, range).await?;
            return Ok(Next::Done);
        }
        set_ready_condition(client, about, &range, "True", "", "Kubernetes Service CIDR is ready")
            .await?;
        return Ok(Next::Done);
    }
    if !has_finalizer {
        return Ok(Next::Done);
    }
    if is_needed(&manager.allocator, &range).await? {
        let explanation = "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR";
        set_ready_condition(client, about, &range, "False", "Terminating", explanation).await?;
        return Ok(Next::Again { after_ms: RETRY_MS });
    }
    let since = parse_time(object::meta_text(&range, "deletionTimestamp")).unwrap_or(0);
    let left = since + GRACE_SECONDS - write::now().unix_seconds();
    if left > 0 {
        return Ok(Next::Again { after_ms: left.unsigned_abs() * 1000 });
    }
    finalizers.retain(|one| one != FINALIZER);
    object::metadata_mut(&mut range).insert("finalizers", finalizers.into());
    write::update(client, &target, range).await?;
    Ok(Next::Done)
}

/// Sets the `Ready` condition unless it is current.
async fn set_ready_condition(
    client: &dyn Client,
    about: &str,
    range: &Object,
    status: &str,
    reason: &str,
    message: &str,
) -> Result<(), ApiError> {
    let conditions = object::list_at(range, &["status", "conditions"]);
    let is_current = conditions.iter().any(|one| {
        one["type"] == "Ready"
            && one["status"] == status
            && one["reason"].as_str().unwrap_or("") == reason
            // The default range has its own ready message.
            && (status == "True" || one["message"] == message)
    });
    if is_current {
        return Ok(());
    }
    let mut target = write::target(client, GROUP, PLURAL, about)?;
    target.subresource = "status".into();
    let mut context = write::context(MANAGER);
    context.options.force = true;
    let condition = json!({
        "type": "Ready", "status": status, "reason": reason, "message": message,
        "lastTransitionTime": context.now.seconds(),
    });
    let body = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
        "metadata": {"name": about}, "status": {"conditions": [condition]},
    });
    client.apply(&target, body.to_string().as_bytes(), &context).await
}

/// Whether a service has an address that is in no other range.
async fn is_needed(allocator: &Allocator, range: &Object) -> Result<bool, ApiError> {
    let own: Vec<AddressRange> = allocator::ranges_of(range);
    let others = allocator.other_ranges(object::name(range)).await?;
    if own.iter().all(|one| others.iter().any(|other| other.covers(*one))) {
        return Ok(false);
    }
    let taken = allocator.taken_addresses().await?;
    Ok(taken.into_iter().any(|address| {
        own.iter().any(|one| one.contains(address))
            && !others.iter().any(|other| other.contains(address))
    }))
}
