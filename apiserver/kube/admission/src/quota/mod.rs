//! The ResourceQuota plugin. Usage is kept in each quota's status, which is written in one transaction
//! with the object that it counts. A recount is therefore exact whenever the quota is unchanged after
//! it, on any number of servers. Usage is recounted before a write is rejected, because no controller may
//! be running to release it.

mod count;
pub(super) mod limited;
mod scopes;
mod usage;

use std::pin::pin;

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::lister::{Read, View};
use mainstay_kube_base::storage::{Stored, is_pending};
use mainstay_kube_base::write_context::{WriteContext, server_context};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;
use mainstay_net::request::RequestScope;

use self::count::count;
use self::usage::{Amounts, add, missing_resources, usage};
use super::Admission;
use super::attempt::is_pod;

pub use self::count::Counts;

/// A write and the quotas that it adds usage to.
#[derive(Clone, Copy)]
pub struct Charge<'a> {
    pub target: &'a Target,
    pub quotas: &'a [Target],
    pub context: &'a WriteContext,
}

/// An update of a quota's usage, which the registry commits with the object that it counts.
pub struct QuotaUpdate<'a> {
    pub target: &'a Target,
    pub new: Object,
    pub old: Object,
    pub stored: Stored,
}

/// The quotas that a write adds usage to. Rejects an object that lacks what they need to count it.
pub(super) async fn select(
    admission: &Admission,
    target: &Target,
    new: &Object,
    old: Option<&Object>,
) -> Result<Vec<Target>, ApiError> {
    let mut selected = Vec::new();
    let row = &target.entry.resource;
    if !row.namespaced || !matches!(target.subresource.as_str(), "" | "resize") {
        return Ok(selected);
    }
    let Some(quotas) = admission.lister.catalog().entry("", "v1", "resourcequotas") else {
        return Ok(selected);
    };
    let all = admission.lister.list("", "resourcequotas", &target.namespace).await?;
    // An update that uses nothing more passes even if the quotas have changed since the create.
    let limited = &admission.settings.limited_resources;
    if !limited.is_empty()
        && old.is_none_or(|old| grows(target, new, old))
        && let Some(reason) = limited.uncovered(&all, row, new, &target.entry.features)
    {
        return Err(ApiError::forbidden(target.resource(), object::name(new), &reason));
    }
    let sets_resources = is_pod(target) && (old.is_none() || target.subresource == "resize");
    for quota in all.iter().filter(|quota| sets_resources && counts(target, quota, new)) {
        if let Some(missing) = missing_resources(&hard_of(quota), new) {
            let reason = format!("failed quota: {}: must specify {missing}", object::name(quota));
            return Err(ApiError::forbidden(target.resource(), object::name(new), &reason));
        }
    }
    for quota in &all {
        let of_quota = Target {
            entry: quotas.clone(),
            namespace: target.namespace.clone(),
            name: object::name(quota).into(),
            subresource: "status".into(),
        };
        if is_new_usage(target, quota, new, old) {
            selected.push(of_quota);
        }
    }
    Ok(selected)
}

/// Whether an update uses more of any resource.
pub(super) fn grows(target: &Target, new: &Object, old: &Object) -> bool {
    let row = &target.entry.resource;
    !increase(usage(row, new, &target.entry.features), &usage(row, old, &target.entry.features))
        .is_empty()
}

/// Recounts a quota's usage and stores it if it changed. Returns `true` when that is done.
pub async fn recount(client: &dyn Client, quota: &Target) -> Result<bool, ApiError> {
    let of_quota = Target { subresource: "status".into(), ..quota.clone() };
    let mut attempts = client.attempts();
    loop {
        attempts.next(|| of_quota.key()).await?;
        let counting = async {
            let Some((quota, _)) = client.find(&of_quota).await? else { return Ok(None) };
            count(client.lister(), None, &quota).await.map(|used| Some((quota, used)))
        };
        let request = RequestScope::current();
        request.share_read_index();
        let Some((quota, used)) = request.run(pin!(counting)).await? else {
            return Ok(true);
        };
        let known = read(object::at(&quota, &["status", "used"]));
        let same = known.len() == used.len()
            && used.iter().all(|(name, amount)| {
                known.get(name).is_some_and(|known| known.compare(amount).is_eq())
            });
        let hard = |field: &str| object::at(&quota, &[field, "hard"]);
        if (same && object::same(hard("spec"), hard("status")))
            || save(client, &of_quota, quota, &used).await?
        {
            return Ok(true);
        }
    }
}

fn counts(target: &Target, quota: &Object, object: &Object) -> bool {
    scopes::is_in_scope(quota, &target.entry.resource, object, &target.entry.features)
}

/// The increase in usage, for the resources that the quota limits.
fn delta(target: &Target, quota: &Object, new: &Object, old: Option<&Object>) -> Amounts {
    let row = &target.entry.resource;
    // An object that enters the scope brings its whole usage.
    let old = old.filter(|old| counts(target, quota, old));
    let before = old.map(|old| usage(row, old, &target.entry.features)).unwrap_or_default();
    let hard = hard_of(quota);
    let mut delta = increase(usage(row, new, &target.entry.features), &before);
    delta.retain(|name, _| hard.contains_key(name));
    delta
}

fn increase(after: Amounts, before: &Amounts) -> Amounts {
    after
        .into_iter()
        .map(|(name, amount)| match before.get(&name) {
            Some(before) => (name, amount.minus(before)),
            None => (name, amount),
        })
        .filter(|(_, amount)| amount.is_positive())
        .collect()
}

fn is_new_usage(target: &Target, quota: &Object, new: &Object, old: Option<&Object>) -> bool {
    counts(target, quota, new) && !delta(target, quota, new, old).is_empty()
}

fn hard_of(quota: &Object) -> Amounts {
    read(object::at(quota, &["spec", "hard"]))
}

fn read(amounts: Option<&Value>) -> Amounts {
    let members = amounts.and_then(Value::as_object).into_iter().flatten();
    members
        .filter_map(|(name, text)| Some((name.to_string(), Quantity::parse(text.as_str()?).ok()?)))
        .collect()
}

impl Admission {
    /// The updates that charge an object's new usage to the selected quotas, or its rejection. A dry run
    /// needs none.
    pub async fn charge_quotas<'a>(
        &self,
        charge: Charge<'a>,
        new: &Object,
        old: Option<&Object>,
        view: View<'_>,
    ) -> Result<Vec<QuotaUpdate<'a>>, ApiError> {
        let Charge { target, quotas, context } = charge;
        let mut updates = Vec::new();
        for of_quota in quotas {
            let Some((quota, stored)) = view.find(&*self.lister, of_quota).await? else { continue };
            let delta = delta(target, &quota, new, old);
            let hard = hard_of(&quota);
            let mut used = read(object::at(&quota, &["status", "used"]));
            let refusal =
                |reason: &str| ApiError::forbidden(target.resource(), object::name(new), reason);
            if !hard.keys().all(|name| used.contains_key(name))
                || !exceeded_of(&delta, &used, &hard).is_empty()
            {
                // A count would lack the objects that are not committed or not here yet.
                if view.read == Read::Local || is_pending(stored.revision) {
                    return Err(refusal(&format!("status unknown for quota: {}", of_quota.name)));
                }
                used = Box::pin(count(&*self.lister, Some(&self.quota_counts), &quota)).await?;
            }
            let exceeded = exceeded_of(&delta, &used, &hard);
            if !exceeded.is_empty() {
                return Err(refusal(&exceeded_message(
                    &of_quota.name,
                    &exceeded,
                    &delta,
                    &used,
                    &hard,
                )));
            }
            if context.options.dry_run {
                continue;
            }
            delta.iter().for_each(|(name, amount)| add(&mut used, name, amount.clone()));
            let new = with_usage(quota.clone(), &used);
            updates.push(QuotaUpdate { target: of_quota, new, old: quota, stored });
        }
        Ok(updates)
    }
}

/// The resources whose limit would be exceeded.
fn exceeded_of(delta: &Amounts, used: &Amounts, hard: &Amounts) -> Vec<String> {
    let exceeds = |(name, amount): &(&String, &Quantity)| {
        let after = match used.get(*name) {
            Some(used) => used.plus(amount),
            None => (*amount).clone(),
        };
        hard.get(*name).is_some_and(|hard| after.compare(hard).is_gt())
    };
    delta.iter().filter(exceeds).map(|(name, _)| name.clone()).collect()
}

fn exceeded_message(
    quota: &str,
    exceeded: &[String],
    delta: &Amounts,
    used: &Amounts,
    hard: &Amounts,
) -> String {
    let list = |amounts: &Amounts| {
        let zero = "0".to_owned();
        let texts: Vec<String> = exceeded
            .iter()
            .map(|name| {
                let amount = amounts.get(name).map(Quantity::to_string);
                format!("{name}={}", amount.unwrap_or_else(|| zero.clone()))
            })
            .collect();
        texts.join(",")
    };
    format!(
        "exceeded quota: {quota}, requested: {}, used: {}, limited: {}",
        list(delta),
        list(used),
        list(hard)
    )
}

fn with_usage(mut quota: Object, used: &Amounts) -> Object {
    let hard = object::at(&quota, &["spec", "hard"]).cloned().unwrap_or_else(|| json!({}));
    let status = object::map_mut(&mut quota, "status");
    status.insert("hard", hard);
    let texts: Object =
        used.iter().map(|(name, amount)| (name.clone(), amount.to_string().into())).collect();
    status.insert("used", Value::Object(texts));
    quota
}

/// Stores the usage. Returns `false` on a conflict.
async fn save(
    client: &dyn Client,
    of_quota: &Target,
    quota: Object,
    used: &Amounts,
) -> Result<bool, ApiError> {
    match client.update(of_quota, with_usage(quota, used), &server_context()).await {
        Err(error) if error.status().reason == "Conflict" => Ok(false),
        result => result.map(|()| true),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn amounts(texts: &[(&str, &str)]) -> Amounts {
        let read = |text: &str| Quantity::parse(text).expect("a quantity");
        texts.iter().map(|(name, text)| ((*name).to_owned(), read(text))).collect()
    }

    #[test]
    fn error_names_the_exceeded_resources() {
        let delta = amounts(&[("services", "1"), ("services.nodeports", "1")]);
        let used = amounts(&[("services", "1"), ("services.nodeports", "1")]);
        let hard = amounts(&[("services", "2"), ("services.nodeports", "1")]);
        let exceeded = exceeded_of(&delta, &used, &hard);
        assert_eq!(
            exceeded_message("q", &exceeded, &delta, &used, &hard),
            "exceeded quota: q, requested: services.nodeports=1, used: services.nodeports=1, limited: services.nodeports=1"
        );
        assert!(exceeded_of(&amounts(&[("cpu", "1")]), &used, &hard).is_empty());
    }
}
