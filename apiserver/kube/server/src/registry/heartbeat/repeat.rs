//! The fast path for repeated Events. client-go's recorder patches `count` and `lastTimestamp` and
//! resends `message`.

use std::borrow::Cow;

use mainstay_json::node::Node;
use mainstay_json::parser::{self, Parser};
use mainstay_kube_base::catalog::Entry;
use mainstay_machinery::schema::FieldKind;

use super::Outcome;
use super::conditions::{each_member, is_written_time, read_managers};
use super::difference::{Edit, write};
use super::owner::{Step, Writer};

/// The most patch members compared. The recorder sends three.
const MOST_MEMBERS: usize = 8;

/// A strategic merge patch of only top-level strings and numbers.
pub(super) struct Patch<'a> {
    entry: &'a Entry,
    members: Vec<(Cow<'a, str>, Node<'a>)>,
}

impl<'a> Patch<'a> {
    pub(super) fn read(entry: &'a Entry, body: &'a [u8]) -> Option<Patch<'a>> {
        if entry.kind.heartbeat.repeated.is_empty() {
            return None;
        }
        let Ok(Node::Object(members)) = parser::parse(body) else { return None };
        let is_flat =
            members.iter().all(|(_, node)| matches!(node, Node::String(_) | Node::Number(_)));
        (is_flat && members.len() <= MOST_MEMBERS).then_some(Patch { entry, members })
    }

    /// Returns `None` if the patch adds a field or changes one that validation checks.
    pub(super) fn applied(&self, stored: &[u8], writer: &Writer<'_>) -> Option<Outcome> {
        let mut edits = Vec::new();
        let mut changed = Vec::new();
        let mut managers = None;
        let mut met = 0;
        each_member(&mut Parser::new(stored), |name, parser| {
            if name == "metadata" {
                return read_managers(parser, &mut managers);
            }
            let before = parser.skip()?.json;
            let Some((name, now)) = self.members.iter().find(|(own, _)| own == name) else {
                return Some(());
            };
            met += 1;
            if parser::parse(before).ok()? != *now {
                edits.push(Edit::of_value(stored, before, self.written(name, now)?));
                changed.push([Step::Field(name)]);
            }
            Some(())
        })?;
        // The unmatched members are new or duplicates.
        if met != self.members.len() {
            return None;
        }
        if changed.is_empty() {
            return Some(Outcome::Same);
        }
        if let Some(managers) = &managers {
            edits.push(Edit::new(stored, writer.own_time(managers, &changed)?, writer.now)?);
        }
        write(stored, edits).map(Outcome::Renewed)
    }

    /// The stored form of a new value, if the fast path may change the field.
    fn written(&self, name: &str, value: &Node<'_>) -> Option<String> {
        if !self.entry.kind.heartbeat.repeated.contains(&name) {
            return None;
        }
        let schema = self.entry.schema();
        let field = schema.type_def(self.entry.resource.type_id).field(name)?;
        match (&field.kind, value) {
            (FieldKind::Time, Node::String(time)) if is_written_time(time) => {
                Some(format!("\"{time}\""))
            }
            // Zero is left out.
            (FieldKind::Int32, Node::Number(count)) if count.parse::<i32>().ok()? > 0 => {
                Some(count.to_string())
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::value;
    use proptest::prelude::*;

    use crate::registry::patch::PatchKind::Strategic;
    use crate::registry::tests::{World, later};
    use mainstay_access::authn::User;
    use mainstay_test_support::wait::done;

    /// An Event that has happened twice.
    fn world() -> World {
        let world = World::new();
        let event = json!({"metadata": {"name": "e"}, "involvedObject": {"namespace": "ns"},
            "message": "a \"b\" <c>", "reason": "Pulled", "count": 1, "lastTimestamp": "2023-11-14T22:13:20Z"});
        world.create("", "events", event).unwrap();
        assert!(!patch(&world, "test", 0, r#"{"count":2}"#));
        world
    }

    /// Sends a node's patch and returns whether it took the fast path, which must store the same
    /// bytes as the ordinary path.
    fn patch(world: &World, manager: &str, seconds: u64, body: &str) -> bool {
        let registry = &world.0;
        let target = world.target("", "events", "e");
        let context = |dry_run| {
            let name = "system:node:n".to_owned();
            let groups = vec!["system:nodes".to_owned()];
            let mut context = world.context();
            context.user = User { name, groups, ..User::default() }.into();
            context.field_manager = manager.to_owned();
            context.now = later(seconds);
            context.options.dry_run = dry_run;
            context
        };
        let dry = context(true);
        let real = context(false);
        let ordinary = |context| done(registry.patch(&target, Strategic, body.as_bytes(), context));
        let expected = ordinary(&dry).ok().map(|saved| value::encode(&saved.object));
        let renewing = registry.renew_by_patch(&target, Strategic, body.as_bytes(), &real);
        let Some(renewed) = done(renewing).unwrap() else {
            drop(ordinary(&real));
            return false;
        };
        assert_eq!(
            (Some(renewed.value.clone()), Vec::new()),
            (expected, dry.warnings.take()),
            "{body}"
        );
        assert_eq!(renewed, done(registry.reader.load(&target)).unwrap().1);
        true
    }

    /// Patch members, and whether each one alone takes the fast path.
    const MEMBERS: [(&str, bool); 18] = [
        (
            r#""count":3,"lastTimestamp":"2023-11-14T22:14:00Z","message":"a \"b\" \u003cc\u003e""#,
            true,
        ),
        (r#""count":2"#, true),
        (r#""count":2147483647"#, true),
        (r#""lastTimestamp":"2023-11-14T22:15:00Z""#, true),
        (r#""reason":"Pulled""#, true),
        (r#""count":2147483648"#, false),
        (r#""count":0"#, false),
        (r#""count":3.0"#, false),
        (r#""count":"3""#, false),
        (r#""count":null"#, false),
        (r#""count":3,"count":4"#, false),
        (r#""lastTimestamp":"2023-11-14T23:15:00+01:00""#, false),
        (r#""lastTimestamp":"2023-02-30T22:15:00Z""#, false),
        (r#""message":"another""#, false),
        (r#""action":"new""#, false),
        (r#""$patch":"replace""#, false),
        (r#""metadata":"text""#, false),
        (r#""metadata":{"resourceVersion":"1"}"#, false),
    ];

    #[test]
    fn counts_and_times_take_the_fast_path() {
        for (member, expected) in MEMBERS {
            assert_eq!(patch(&world(), "test", 1, &format!("{{{member}}}")), expected, "{member}");
        }
        assert!(!patch(&world(), "who takes the field over", 1, r#"{"count":3}"#));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(60))]

        #[test]
        fn fast_path_stores_what_ordinary_patches_store(steps in prop::collection::vec(
            (0..4_usize, prop::collection::vec(prop_oneof![3 => 0..5_usize, 1 => 0..MEMBERS.len()], 0..3)), 1..15,
        )) {
            let world = world();
            for (seconds, (manager, members)) in (0..).zip(steps) {
                let members: Vec<&str> = members.into_iter().map(|index| MEMBERS[index].0).collect();
                patch(&world, ["other", "test"][manager.min(1)], seconds, &format!("{{{}}}", members.join(",")));
            }
        }
    }
}
