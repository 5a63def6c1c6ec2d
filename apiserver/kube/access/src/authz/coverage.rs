//! Finds the permissions that some RBAC rules grant and others do not hold.
//!
//! A rule grants the product of its lists, which for two kilobytes is millions of permissions. The
//! search narrows the holding rules down one list at a time, and skips all that one of them holds
//! whole.

use std::collections::HashMap;

use crate::limits::MISSING_PERMISSION_BYTES;

use super::rule::{ALL, Rule, url_matches};

/// The permissions that are not held, each as a rule with one verb.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Missing {
    pub(super) parts: Vec<Rule>,
    /// There are more than an error should list.
    pub(super) is_cut: bool,
}

/// Compares `granted` with `held`. `None` if that takes more than `max_steps`.
pub(super) fn missing(held: &[Rule], granted: &[Rule], max_steps: usize) -> Option<Missing> {
    let entries = |rule: &Rule| FIELDS.iter().map(|field| field.of(rule).len()).sum::<usize>();
    let steps_left = max_steps.checked_sub(held.iter().chain(granted).map(entries).sum())?;
    let mut by_group: HashMap<&str, Vec<usize>> = HashMap::new();
    for (number, rule) in held.iter().enumerate() {
        rule.groups.iter().for_each(|group| by_group.entry(group).or_default().push(number));
    }
    let with_urls: Vec<usize> = (0..held.len()).filter(|&one| !held[one].urls.is_empty()).collect();
    let mut search = Search {
        held: held.iter().map(|rule| FIELDS.map(|field| sorted(field.of(rule)))).collect(),
        holds_whole: HashMap::new(),
        part: Vec::new(),
        missing: Vec::new(),
        steps_left,
        bytes_left: MISSING_PERMISSION_BYTES,
    };
    match granted.iter().try_for_each(|rule| search.rule(rule, &by_group, &with_urls)) {
        Err(Stop::OutOfSteps) if search.missing.is_empty() => None,
        ended => Some(Missing { parts: search.missing, is_cut: ended.is_err() }),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Field {
    Group,
    Resource,
    Name,
    Url,
    Verb,
}

const FIELDS: [Field; 5] = [Field::Group, Field::Resource, Field::Name, Field::Url, Field::Verb];

impl Field {
    fn of(self, rule: &Rule) -> &[String] {
        match self {
            Field::Group => &rule.groups,
            Field::Resource => &rule.resources,
            Field::Name => &rule.names,
            Field::Url => &rule.urls,
            Field::Verb => &rule.verbs,
        }
    }
}

fn sorted(list: &[String]) -> Vec<&str> {
    let mut sorted: Vec<&str> = list.iter().map(String::as_str).collect();
    sorted.sort_unstable();
    sorted
}

enum Stop {
    OutOfSteps,
    EnoughMissing,
}

struct Search<'a> {
    /// The sorted lists of each held rule, by field.
    held: Vec<[Vec<&'a str>; FIELDS.len()]>,
    /// Whether a held rule has all that the granted rule lists in a field.
    holds_whole: HashMap<(usize, Field), bool>,
    /// The values chosen so far.
    part: Vec<(Field, &'a str)>,
    missing: Vec<Rule>,
    steps_left: usize,
    bytes_left: usize,
}

impl<'a> Search<'a> {
    fn rule(
        &mut self,
        granted: &'a Rule,
        by_group: &HashMap<&str, Vec<usize>>,
        with_urls: &[usize],
    ) -> Result<(), Stop> {
        self.holds_whole = HashMap::new();
        if !granted.urls.is_empty() {
            let holders = self.usable(with_urls.iter(), false)?;
            self.descend(granted, &[Field::Url, Field::Verb], &holders)?;
        }
        let is_named = !granted.names.is_empty();
        let fields: &[Field] = if is_named {
            &[Field::Resource, Field::Name, Field::Verb]
        } else {
            &[Field::Resource, Field::Verb]
        };
        for group in &granted.groups {
            let listed = [group.as_str(), ALL].into_iter().filter_map(|name| by_group.get(name));
            let holders = self.usable(listed.flatten(), is_named)?;
            self.part.push((Field::Group, group));
            self.descend(granted, fields, &holders)?;
            self.part.pop();
        }
        Ok(())
    }

    /// A rule with resource names holds nothing that is granted without one.
    fn usable<'n>(
        &mut self,
        rules: impl Iterator<Item = &'n usize>,
        is_named: bool,
    ) -> Result<Vec<usize>, Stop> {
        let mut usable = Vec::new();
        for &rule in rules {
            self.spend(1)?;
            if is_named || self.held[rule][Field::Name as usize].is_empty() {
                usable.push(rule);
            }
        }
        Ok(usable)
    }

    /// Searches the product of the granted rule's `fields`. `holders` have the values chosen so far.
    fn descend(
        &mut self,
        granted: &'a Rule,
        fields: &[Field],
        holders: &[usize],
    ) -> Result<(), Stop> {
        for &rule in holders {
            if self.has_all(rule, granted, fields)? {
                return Ok(());
            }
        }
        let Some((&field, rest)) = fields.split_first() else { return self.note_missing() };
        for value in field.of(granted) {
            self.spend(1)?;
            let mut narrowed = Vec::new();
            for &rule in holders {
                if self.has(rule, field, value)? {
                    narrowed.push(rule);
                }
            }
            self.part.push((field, value));
            self.descend(granted, rest, &narrowed)?;
            self.part.pop();
        }
        Ok(())
    }

    fn has_all(&mut self, rule: usize, granted: &Rule, fields: &[Field]) -> Result<bool, Stop> {
        for &field in fields {
            self.spend(1)?;
            if !self.holds_whole.contains_key(&(rule, field)) {
                let mut results =
                    field.of(granted).iter().map(|value| self.has(rule, field, value));
                let lacking = results.find(|has| !matches!(has, Ok(true))).transpose()?;
                self.holds_whole.insert((rule, field), lacking.is_none());
            }
            if !self.holds_whole[&(rule, field)] {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn has(&mut self, rule: usize, field: Field, value: &str) -> Result<bool, Stop> {
        let comparisons =
            if field == Field::Url { self.held[rule][field as usize].len() } else { 1 };
        self.spend(comparisons * (1 + value.len() / 64))?;
        let list = &self.held[rule][field as usize];
        let lists = |value: &str| list.binary_search(&value).is_ok();
        Ok(match field {
            Field::Group | Field::Verb => lists(ALL) || lists(value),
            Field::Name => list.is_empty() || lists(value),
            Field::Url => list.iter().any(|url| url_matches(url, value)),
            Field::Resource => {
                let subresource = value.split_once('/').filter(|(_, name)| !name.is_empty());
                lists(ALL)
                    || lists(value)
                    || subresource.is_some_and(|(_, name)| lists(&format!("{ALL}/{name}")))
            }
        })
    }

    fn spend(&mut self, steps: usize) -> Result<(), Stop> {
        mainstay_request::steps(4 * steps);
        self.steps_left = self.steps_left.checked_sub(steps).ok_or(Stop::OutOfSteps)?;
        Ok(())
    }

    fn note_missing(&mut self) -> Result<(), Stop> {
        if self.bytes_left == 0 {
            return Err(Stop::EnoughMissing);
        }
        let bytes = self.part.iter().map(|(_, value)| value.len() + size_of::<String>()).sum();
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
        let [groups, resources, names, urls, verbs] = FIELDS.map(|field| {
            let chosen = self.part.iter().filter(|(own, _)| *own == field);
            chosen.map(|(_, value)| (*value).to_owned()).collect()
        });
        self.missing.push(Rule { verbs, groups, resources, names, urls });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(lists: [&str; 5]) -> Rule {
        let [verbs, groups, resources, names, urls] =
            lists.map(|list| list.split_whitespace().map(str::to_owned).collect());
        Rule { verbs, groups, resources, names, urls }
    }

    fn many(prefix: &str, count: usize) -> String {
        (0..count).map(|number| format!("{prefix}{number} ")).collect()
    }

    #[test]
    fn the_search_agrees_with_a_comparison_of_all_parts() {
        let rules = [
            ["get list", "a b", "pods pods/log", "", ""],
            ["get", "a", "pods", "x y", ""],
            ["list", "*", "*/log nodes", "", ""],
            ["*", "b", "*", "x", ""],
            ["get", "a b", "pods/log pods", "x *", ""],
            ["get put", "", "", "", "/api /apis/x"],
            ["*", "", "", "", "/apis/*"],
            ["get", "*", "*", "", "*"],
        ]
        .map(rule);
        let described = |parts: Vec<Rule>| {
            let mut texts: Vec<String> = parts.iter().map(Rule::describe).collect();
            texts.sort();
            texts
        };
        for choice in 0..1 << rules.len() {
            let chosen = rules.iter().enumerate().filter(|(place, _)| choice & (1 << place) != 0);
            let held: Vec<Rule> = chosen.map(|(_, rule)| rule.clone()).collect();
            let parts = rules.iter().flat_map(Rule::parts);
            let expected =
                parts.filter(|part| !held.iter().any(|rule| rule.covers(part))).collect();
            let found = missing(&held, &rules, usize::MAX).unwrap();
            assert_eq!(described(found.parts), described(expected), "{held:?}");
        }
    }

    #[test]
    fn wide_rules_take_steps_in_proportion_to_their_size() {
        let count = 1000;
        let steps = 30_000;
        let wide = [rule([&many("v", count), &many("g", count), &many("r", count), "", ""])];
        assert_eq!(missing(&Rule::everything(), &wide, steps), Some(Missing::default()));
        assert_eq!(missing(&wide, &wide, steps), Some(Missing::default()));
        let refused = missing(&[], &wide, steps).unwrap();
        assert!(refused.is_cut && refused.parts.len() < 10_000);
        let of_group = |number| rule(["get list", &format!("g{number}"), "things", "", ""]);
        let narrow: Vec<Rule> = (0..count).map(of_group).collect();
        assert_eq!(missing(&narrow, &narrow, steps), Some(Missing::default()));
        assert_eq!(missing(&narrow, &narrow, count), None);
    }
}
