//! The rule of CONTRIBUTING.md that no lint checks.

use syn::visit::{self, Visit};
use syn::{Expr, Local, Pat};

use super::{PRODUCT, files, has_extension, read};

/// Finds each `let (a, b) = (x, y)`, and notes its names.
#[derive(Default)]
struct Tuples(Vec<String>);

impl Visit<'_> for Tuples {
    fn visit_local(&mut self, local: &Local) {
        let pattern = match &local.pat {
            Pat::Type(typed) => &typed.pat,
            other => other,
        };
        // With `else`, the tuple is one condition.
        if let (Pat::Tuple(tuple), Some(init)) = (pattern, &local.init)
            && matches!(*init.expr, Expr::Tuple(_))
            && init.diverge.is_none()
        {
            let names = tuple.elems.iter().map(|element| match element {
                Pat::Ident(named) => named.ident.to_string(),
                _ => "_".to_owned(),
            });
            self.0.push(Vec::from_iter(names).join(", "));
        }
        visit::visit_local(self, local);
    }
}

fn tuples_in(source: &str) -> Vec<String> {
    let mut tuples = Tuples::default();
    tuples.visit_file(&syn::parse_file(source).unwrap());
    tuples.0
}

#[test]
fn each_let_binds_one_value() {
    assert_eq!(tuples_in("fn f() { let (a, b) = (1, 2); let (c, d) = g(); }"), ["a, b"]);
    let mut found = Vec::new();
    for path in PRODUCT.into_iter().chain(["tests"]).flat_map(files) {
        if has_extension(&path, "rs") {
            let named = |names| format!("{}: let ({names})", path.display());
            found.extend(tuples_in(&read(&path)).into_iter().map(named));
        }
    }
    assert!(found.is_empty(), "give each value its own `let`:\n{}", found.join("\n"));
}
