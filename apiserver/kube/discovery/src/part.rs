//! The discovery documents of one group.

use std::cell::OnceCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_kube_base::catalog;
use mainstay_machinery::schema::Resource;
use mainstay_runtime::cache::Holding;

use super::{Document, Group, aggregated, groups, legacy};

/// One group. Each text is built on first use.
#[derive(Debug)]
pub(super) struct Part {
    pub name: String,
    /// The served resources, in the order of the table.
    rows: Vec<Arc<Resource>>,
    listed: OnceCell<(String, Holding)>,
    discovered: OnceCell<(String, Holding)>,
    /// By path.
    documents: OnceCell<HashMap<String, Rc<Document>>>,
}

impl Part {
    /// The groups of these resources, reusing unchanged ones from `before`.
    pub(super) fn all(resources: &[Arc<Resource>], before: &[Rc<Part>]) -> Vec<Rc<Part>> {
        let mut positions: HashMap<&str, usize> = HashMap::new();
        let mut all: Vec<Vec<Arc<Resource>>> = Vec::new();
        for row in resources.iter().filter(|row| row.served) {
            let position = *positions.entry(&row.group).or_insert(all.len());
            if position == all.len() {
                all.push(Vec::new());
            }
            all[position].push(row.clone());
        }
        let known: HashMap<&str, &Rc<Part>> =
            before.iter().map(|part| (part.name.as_str(), part)).collect();
        let make = |rows: Vec<Arc<Resource>>| {
            let name = rows[0].group.clone();
            let known = known.get(name.as_str()).filter(|part| part.is_of(&rows));
            known.map_or_else(|| Rc::new(Part::new(name, rows)), |part| Rc::clone(part))
        };
        all.into_iter().map(make).collect()
    }

    fn new(name: String, rows: Vec<Arc<Resource>>) -> Part {
        let (listed, discovered, documents) = Default::default();
        Part { name, rows, listed, discovered, documents }
    }

    fn is_of(&self, rows: &[Arc<Resource>]) -> bool {
        let same = |(own, other): (&Arc<Resource>, &Arc<Resource>)| Arc::ptr_eq(own, other);
        self.rows.len() == rows.len() && self.rows.iter().zip(rows).all(same)
    }

    pub(super) fn group(&self) -> Group<'_> {
        let rows: Vec<&Resource> = self.rows.iter().map(Arc::as_ref).collect();
        groups(&rows).pop().expect("a group has resources")
    }

    /// Its element in `/apis`.
    pub(super) fn listed(&self) -> &str {
        let make = || legacy::api_group(&self.group()).to_string();
        &self.listed.get_or_init(|| Holding::measure(catalog::OWNER, make)).0
    }

    /// Its element in aggregated discovery.
    pub(super) fn discovered(&self) -> &str {
        let make = || aggregated::group_discovery(&self.group());
        &self.discovered.get_or_init(|| Holding::measure(catalog::OWNER, make)).0
    }

    /// Its document at a path such as `/apis/apps/v1`.
    pub(super) fn document(&self, path: &str) -> Option<Rc<Document>> {
        let make = || {
            let position = match self.name.as_str() {
                "" => "/api".to_owned(),
                name => format!("/apis/{name}"),
            };
            let group = self.group();
            let mut documents = HashMap::new();
            let mut add = |path: String, value| {
                documents.insert(path, Rc::new(Document::json(&value)));
            };
            for version in &group.versions {
                let list = legacy::api_resource_list(&group, version);
                add(format!("{position}/{}", version.name), list);
            }
            if !group.name.is_empty() {
                add(position, legacy::api_group_document(&group));
            }
            documents
        };
        self.documents.get_or_init(make).get(path).cloned()
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::schema::Schema;

    use super::*;

    #[test]
    fn unchanged_groups_are_reused() {
        let mut rows = Schema::builtin().resources().to_vec();
        let before = Part::all(&rows, &[]);
        let changed = rows.iter().position(|row| row.group == "apps" && row.served).expect("a row");
        rows[changed] = Arc::new(Resource::clone(&rows[changed]));
        let after = Part::all(&rows, &before);
        assert_eq!(before.len(), after.len());
        for (before, after) in before.iter().zip(&after) {
            assert_eq!(Rc::ptr_eq(before, after), before.name != "apps", "{}", before.name);
        }
    }
}
