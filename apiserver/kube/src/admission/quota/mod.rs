//! The ResourceQuota plugin. Usage is kept in each quota's status and updated with a
//! compare-and-swap, so several API servers can share it. Usage is recounted before a write is
//! rejected, because no controller may be running to release it.

pub mod charges;
pub(super) mod limited;
mod scopes;
mod usage;

use std::future::Future;
use std::pin::Pin;

use mainstay_engine::runtime::timer;
use mainstay_json::{Value, json};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;

use self::charges::Charge;
use self::usage::{Amounts, add, is_resource_claim, missing_resources, usage, usage_at};
use super::attempt::is_pod;
use crate::authn::User;
use crate::registry::context::WriteContext;
use crate::registry::update::Saved;
use crate::registry::{Registry, Target, storage_error};
use crate::storage::Attempts;

/// The field manager of usage updates.
const MANAGER: &str = "kube-apiserver";
/// Objects read per page.
const CHUNK: usize = 500;

/// Charges the object's new usage to every matching quota, or rejects it. The caller holds the
/// charges until the object is stored.
pub(super) async fn charge(
    registry: &Registry,
    target: &Target,
    new: &Object,
    old: Option<&Object>,
    context: &WriteContext,
) -> Result<Vec<Charge>, ApiError> {
    let mut charges = Vec::new();
    let row = &target.entry.resource;
    if !row.namespaced || !matches!(target.subresource.as_str(), "" | "resize") {
        return Ok(charges);
    }
    let Some(quotas) = registry.catalog.entry("", "v1", "resourcequotas") else {
        return Ok(charges);
    };
    let all = registry.lister().list("", "resourcequotas", &target.namespace).await?;
    // An update that uses nothing more passes even if the quotas have changed since the create.
    let limited = &registry.admission.limited_resources;
    if !limited.is_empty()
        && old.is_none_or(|old| !increase(usage(row, new), &usage(row, old)).is_empty())
        && let Some(reason) = limited.uncovered(&all, row, new)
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
            charges.extend(charge_one(registry, target, &of_quota, new, old, context).await?);
        }
    }
    Ok(charges)
}

/// Recounts a quota's usage and stores it if it changed. Returns `false` during the grace period of
/// a foreign charge.
pub async fn recount(registry: &Registry, quota: &Target) -> Result<bool, ApiError> {
    let of_quota = Target { subresource: "status".into(), ..quota.clone() };
    let mut attempts = Attempts::new(&*registry.storage);
    loop {
        attempts.next(|| of_quota.key()).await?;
        let Some((quota, stored)) = registry.find(&of_quota).await? else { return Ok(true) };
        let is_quiet = is_quiet(registry, &of_quota, stored.revision);
        if !is_quiet && object::at(&quota, &["status", "used"]).is_some() {
            return Ok(false);
        }
        let used = count(registry, &quota, &of_quota).await?;
        let known = read(object::at(&quota, &["status", "used"]));
        let same = known.len() == used.len()
            && used.iter().all(|(name, amount)| {
                known.get(name).is_some_and(|known| known.compare(amount).is_eq())
            });
        let hard = |field: &str| object::at(&quota, &[field, "hard"]);
        if (same && object::same(hard("spec"), hard("status")))
            || save(registry, &of_quota, quota, &used).await?
        {
            return Ok(true);
        }
    }
}

fn is_quiet(registry: &Registry, of_quota: &Target, revision: i64) -> bool {
    let now_ms = timer::monotonic_ms();
    registry.admission.charges.is_quiet(&of_quota.key(), revision, now_ms)
}

fn counts(target: &Target, quota: &Object, object: &Object) -> bool {
    scopes::is_in_scope(quota, &target.entry.resource, object)
}

/// The increase in usage, for the resources that the quota limits.
fn delta(target: &Target, quota: &Object, new: &Object, old: Option<&Object>) -> Amounts {
    let row = &target.entry.resource;
    // An object that enters the scope brings its whole usage.
    let old = old.filter(|old| counts(target, quota, old));
    let before = old.map(|old| usage(row, old)).unwrap_or_default();
    let hard = hard_of(quota);
    let mut delta = increase(usage(row, new), &before);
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

/// Charges one quota, retrying on a conflict.
async fn charge_one(
    registry: &Registry,
    target: &Target,
    of_quota: &Target,
    new: &Object,
    old: Option<&Object>,
    context: &WriteContext,
) -> Result<Option<Charge>, ApiError> {
    let mut attempts = Attempts::new(&*registry.storage);
    loop {
        attempts.next(|| of_quota.key()).await?;
        let Some((quota, stored)) = registry.find(of_quota).await? else { return Ok(None) };
        let is_quiet = is_quiet(registry, of_quota, stored.revision);
        let delta = delta(target, &quota, new, old);
        let hard = hard_of(&quota);
        let mut used = read(object::at(&quota, &["status", "used"]));
        let is_settled = hard.keys().all(|name| used.contains_key(name));
        if !is_settled || (is_quiet && !exceeded_of(&delta, &used, &hard).is_empty()) {
            let counted = count(registry, &quota, of_quota).await?;
            match is_quiet {
                true => used = counted,
                // Keep the recorded usage, and count only resources that the status lacks.
                false => counted.into_iter().for_each(|(name, amount)| {
                    used.entry(name).or_insert(amount);
                }),
            }
        }
        let exceeded = exceeded_of(&delta, &used, &hard);
        if !exceeded.is_empty() {
            let reason = exceeded_message(&of_quota.name, &exceeded, &delta, &used, &hard);
            return Err(ApiError::forbidden(target.resource(), object::name(new), &reason));
        }
        if context.options.dry_run {
            return Ok(None);
        }
        for (name, amount) in &delta {
            add(&mut used, name, amount.clone());
        }
        let charge = registry.admission.charges.begin(&of_quota.key());
        if save(registry, of_quota, quota, &used).await? {
            return Ok(Some(charge));
        }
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

/// Counts the usage of every resource that a quota limits. The result is valid for the revision
/// that was read, because any later charge changes the quota.
async fn count(
    registry: &Registry,
    quota: &Object,
    of_quota: &Target,
) -> Result<Amounts, ApiError> {
    registry.admission.charges.settled(&of_quota.key()).await?;
    let (namespace, now) = (of_quota.namespace.as_str(), Now::new(timer::wall_clock()));
    let hard = hard_of(quota);
    let zero = Quantity::parse("0").expect("zero is a quantity");
    let mut used: Amounts = hard.keys().map(|name| (name.clone(), zero.clone())).collect();
    for entry in registry.catalog.all() {
        let row = &entry.resource;
        let is_counted = row.namespaced && row.stored && row.gvk() == row.stored_as;
        let possible = usage(row, &Object::new());
        let core = ["pods", "services", "persistentvolumeclaims"];
        let is_wide =
            (row.group.is_empty() && core.contains(&row.plural.as_str())) || is_resource_claim(row);
        if !is_counted || !(is_wide || possible.keys().any(|name| hard.contains_key(name))) {
            continue;
        }
        let target = Target {
            entry: entry.clone(),
            namespace: namespace.into(),
            name: "".into(),
            subresource: "".into(),
        };
        let directory = entry.directory(namespace);
        let mut start = directory.clone().into_bytes();
        loop {
            let page = registry.storage.range(directory.as_bytes(), &start, CHUNK, 0).await;
            let page = page.map_err(storage_error)?;
            for stored in &page.items {
                let object = registry.decode(&entry, stored)?;
                if counts(&target, quota, &object) {
                    for (name, amount) in usage_at(row, &object, now) {
                        if hard.contains_key(&name) {
                            add(&mut used, &name, amount);
                        }
                    }
                }
            }
            let Some(last) = page.items.last().filter(|_| page.remaining > 0) else { break };
            start = last.key.to_vec();
            start.push(0);
        }
    }
    Ok(used)
}

type Saving<'a> = Pin<Box<dyn Future<Output = Result<Saved, ApiError>> + 'a>>;

/// Stores the usage. Returns `false` on a conflict.
async fn save(
    registry: &Registry,
    of_quota: &Target,
    mut quota: Object,
    used: &Amounts,
) -> Result<bool, ApiError> {
    let hard = object::at(&quota, &["spec", "hard"]).cloned().unwrap_or_else(|| json!({}));
    let status = object::map_mut(&mut quota, "status");
    status.insert("hard", hard);
    let texts: Object =
        used.iter().map(|(name, amount)| (name.clone(), amount.to_string().into())).collect();
    status.insert("used", Value::Object(texts));
    let context = WriteContext {
        options: WriteOptions::default(),
        field_manager: MANAGER.to_owned(),
        now: Now::new(timer::wall_clock()),
        warnings: Default::default(),
        user: User::server().into(),
    };
    // Boxed because the update is recursive.
    let saving: Saving<'_> = Box::pin(registry.update(of_quota, quota, &context));
    match saving.await {
        Err(error) if error.status().reason == "Conflict" => Ok(false),
        result => {
            let saved = result?;
            let revision = object::meta_text(&saved.object, "resourceVersion").parse();
            registry.admission.charges.wrote(&of_quota.key(), revision.unwrap_or(0));
            Ok(true)
        }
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
