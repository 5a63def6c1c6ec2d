//! Compares a list's candidates with its selectors.
//!
//! Lists with equal selectors share their results. The candidates are cut into runs at keys that are chosen by hash,
//! so that a change affects only one run. A run's results are cached under the revisions of its objects.

use mainstay_kube_base::storage::cache::encodings::Version;
use mainstay_kube_base::storage::{PageItem, Stored};
use mainstay_machinery::status::ApiError;
use mainstay_net::metrics::{Counter, REGISTRY};
use mainstay_runtime::pacer::Pacer;

use super::ListReader;
use crate::limits::SELECTED_AT_ONCE;
use crate::reader::selectable::SelectableFields;
use crate::reader::selection::Selection;

static EXAMINED: Counter<2> = Counter::new(
    &REGISTRY,
    "mainstay_list_selector_evaluations_total",
    "Objects that were compared with the selectors of a list.",
    &["group", "resource"],
);

impl ListReader {
    /// Whether the list includes each of `items`. The result may end once it has `needed` matches.
    pub(super) async fn matches(
        &self,
        items: &[PageItem],
        mut needed: usize,
    ) -> Result<Vec<bool>, ApiError> {
        if self.selection.selects_all() {
            return Ok(vec![true; items.len()]);
        }
        let cache = &self.reader.cache.encodings;
        let Selection { entry, selector } = &self.selection;
        let is_shared = items.len() >= SELECTED_AT_ONCE && self.has_fixed_versions();
        let id = is_shared.then(|| cache.id(entry, ("matches", selector)));
        let ends_run = |one: &PageItem| {
            id.is_none_or(|id| id.of_key(one.key()).is_multiple_of(SELECTED_AT_ONCE))
        };
        let mut pacer = Pacer::default();
        let mut matches = Vec::new();
        let mut examined = 0;
        for run in items.split_inclusive(ends_run) {
            let first = matches.len();
            let slot = id.map(|id| (id, Version::of_run(id, run)));
            if let Some(known) = slot.and_then(|(id, version)| cache.get(id, version)) {
                pacer.step(0).await;
                matches.extend(known.iter().map(|flag| *flag != 0));
            } else {
                for item in run {
                    matches.push(self.selects(&mut pacer, &item.load()).await?);
                }
                examined += run.len() as u64;
                if let Some((id, version)) = slot {
                    let flags = matches[first..].iter().copied().map(u8::from).collect();
                    cache.put(id, version, flags);
                }
            }
            needed = needed.saturating_sub(matches[first..].iter().filter(|one| **one).count());
            if needed == 0 {
                break;
            }
        }
        EXAMINED.add([&entry.resource.group, &entry.resource.plural], examined);
        Ok(matches)
    }

    /// Whether the list includes an object. A large one is examined on another thread.
    async fn selects(&self, pacer: &mut Pacer, stored: &Stored) -> Result<bool, ApiError> {
        let here = || self.selection.matches_stored(&self.reader, stored);
        if let Some(result) = pacer.attempt(stored.value.len(), here).await {
            return result;
        }
        let selector = self.selection.selector.clone();
        let stored = stored.clone();
        Box::pin(self.reader.in_background(&self.selection.entry, move |reader, entry| {
            selector.matches(reader, entry, &SelectableFields::of(&stored))
        }))
        .await
    }
}
