//! Parses `resources.txt`, which has the resources in discovery's order. A line is `GROUP/VERSION PLURAL KIND SCOPE`,
//! followed by these words:
//!
//! | Word | Meaning |
//! |---|---|
//! | `short=a,b`, `categories=a,b` | as in discovery |
//! | `verbs=a,b` | all eight if absent |
//! | `storage=DIRECTORY` | the key prefix; the plural if absent |
//! | `stored_as=GROUP/VERSION/KIND` | the kind itself if absent |
//! | `fields=a,b` | field selectors beyond the name and the namespace |
//! | `virtual` | nothing is stored |
//! | `off` | served only if `--runtime-config` asks for it |
//! | `in=1.35-1.36`, `gate=NAME` | served only in those releases, and while the gate is on |
//! | `stored_as@RELEASES=`, `fields@RELEASES=` | another kind, and further selectors, in those releases |
//! | `lacks@RELEASES=NAME` | a subresource that those releases do not have |
//!
//! An indented line is a subresource: its name, `verbs=` (get, patch and update if absent) and `kind=`.

use std::collections::HashMap;
use std::sync::Arc;

use super::lifetimes::ResourceLifetime;
use super::text::{TableError, numbered_lines, parse_kind_name};
use super::{GroupVersionKind, Resource, Subresource, TypeDef, TypeId};
use crate::gates::Feature;

const ALL_VERBS: &str = "create,delete,deletecollection,get,list,patch,update,watch";
const SUBRESOURCE_VERBS: &str = "get,patch,update";

/// Parses the resources, in order. Their kinds must be among `types`.
pub(super) fn parse_resources(
    text: &str,
    types: &[Arc<TypeDef>],
) -> Result<Vec<(Resource, ResourceLifetime)>, TableError> {
    let ids: HashMap<&GroupVersionKind, TypeId> = types
        .iter()
        .enumerate()
        .filter_map(|(index, row)| row.gvk.as_ref().map(|kind| (kind, TypeId(index as u32))))
        .collect();
    let mut resources: Vec<(Resource, ResourceLifetime)> = Vec::new();
    for (number, line) in numbered_lines(text) {
        let error = |problem: String| TableError { line: number, problem };
        if let Some(line) = line.strip_prefix(' ') {
            let (owner, _) =
                resources.last_mut().ok_or_else(|| error("no resource above".into()))?;
            let subresource = parse_subresource(line, &owner.gvk()).map_err(error)?;
            owner.subresources.push(subresource);
        } else {
            resources.push(parse_resource(line, &ids).map_err(error)?);
        }
    }
    Ok(resources)
}

fn parse_resource(
    line: &str,
    ids: &HashMap<&GroupVersionKind, TypeId>,
) -> Result<(Resource, ResourceLifetime), String> {
    let words: Vec<&str> = line.split(' ').collect();
    let [group_version, plural, kind, scope, words @ ..] = &words[..] else {
        return Err("group/version, plural, Kind and scope are expected".to_owned());
    };
    let gvk = parse_kind_name(&format!("{group_version}/{kind}"))?;
    let type_id = *ids.get(&gvk).ok_or_else(|| format!("{gvk:?} is not in the table of types"))?;
    let mut resource = Resource {
        plural: (*plural).to_owned(),
        singular: kind.to_lowercase(),
        namespaced: match *scope {
            "Namespaced" => true,
            "Cluster" => false,
            other => return Err(format!("{other:?} is not a scope")),
        },
        short_names: Vec::new(),
        categories: Vec::new(),
        verbs: list(ALL_VERBS),
        subresources: Vec::new(),
        storage_prefix: (*plural).to_owned(),
        stored_as: gvk.clone(),
        stored: true,
        served: true,
        on_request: false,
        type_id,
        field_selectors: Vec::new(),
        group: gvk.group,
        version: gvk.version,
        kind: gvk.kind,
    };
    let mut lifetime = ResourceLifetime::UNCHANGING;
    for word in words {
        match word.split_once('=') {
            None if *word == "virtual" => resource.stored = false,
            None if *word == "off" => {
                resource.served = false;
                resource.on_request = true;
            }
            Some(("short", names)) => resource.short_names = list(names),
            Some(("categories", names)) => resource.categories = list(names),
            Some(("verbs", names)) => resource.verbs = list(names),
            Some(("fields", names)) => resource.field_selectors = list(names),
            Some(("storage", name)) => resource.storage_prefix = name.to_owned(),
            Some(("stored_as", kind)) => resource.stored_as = parse_kind_name(kind)?,
            _ => parse_lifetime_word(word, &mut lifetime)?,
        }
    }
    Ok((resource, lifetime))
}

fn parse_lifetime_word(word: &str, lifetime: &mut ResourceLifetime) -> Result<(), String> {
    let unknown = || format!("{word:?} is not a word for a resource");
    let (key, value) = word.split_once('=').ok_or_else(unknown)?;
    match key.split_once('@') {
        None if key == "in" => lifetime.releases = value.parse()?,
        None if key == "gate" => lifetime.gate = Some(Feature::named(value).ok_or_else(unknown)?),
        Some(("stored_as", releases)) => {
            lifetime.stored_as.push((releases.parse()?, parse_kind_name(value)?));
        }
        Some(("lacks", releases)) => lifetime.lacks = Some((releases.parse()?, value.to_owned())),
        Some(("fields", releases)) => {
            lifetime.field_selectors = Some((releases.parse()?, list(value)));
        }
        _ => return Err(unknown()),
    }
    Ok(())
}

fn parse_subresource(line: &str, owner: &GroupVersionKind) -> Result<Subresource, String> {
    let mut words = line.split(' ');
    let mut subresource = Subresource {
        name: words.next().unwrap_or("").to_owned(),
        kind: owner.clone(),
        verbs: list(SUBRESOURCE_VERBS),
    };
    for word in words {
        match word.split_once('=') {
            Some(("verbs", names)) => subresource.verbs = list(names),
            Some(("kind", kind)) => subresource.kind = parse_kind_name(kind)?,
            _ => return Err(format!("{word:?} is not a word for a subresource")),
        }
    }
    Ok(subresource)
}

fn list(names: &str) -> Vec<String> {
    names.split(',').map(str::to_owned).collect()
}
