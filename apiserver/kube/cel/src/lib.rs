//! The Common Expression Language as Kubernetes 1.36 uses it: rules of custom resources, match
//! conditions of webhooks, admission policies, and configuration of authentication and
//! authorization. Pure logic: no clock and no I/O. As in Kubernetes, some work has no cost;
//! [`attempt`] bounds that too.
//!
//! An expression is compiled once, for the variables that it may use, and evaluated often:
//!
//! ```
//! use mainstay_cel::{Budget, Environment, Type, Value, Variables, compile, limits};
//! use mainstay_json::json;
//!
//! let environment = Environment::new()
//!     .variable("object", Type::Dyn)
//!     .variable("oldObject", Type::Dyn)
//!     .variable("request", Type::Dyn);
//! let condition = compile(
//!     "request.operation != 'DELETE' && object.spec.replicas <= 5",
//!     &environment,
//! )?;
//!
//! let object = json!({"spec": {"replicas": 3}});
//! let request = json!({"operation": "CREATE"});
//! let variables = Variables::new()
//!     .with("object", Value::json(&object))
//!     .with("oldObject", Value::Null)
//!     .with("request", Value::json(&request));
//! let mut budget = Budget::new(limits::COST_OF_MATCH_CONDITIONS);
//! let matches = condition.evaluate(&variables, &mut budget)?.as_bool();
//! assert_eq!(matches, Some(true));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! * `params`, `claims`, `user`, `namespaceObject` and the like are variables of the same kind:
//!   [`Type::Dyn`] and [`Value::json`], which borrows the JSON and copies nothing.
//! * What a schema describes is a [`Declared`]: expressions are checked against it, its sizes give
//!   [`Program::max_cost`], and [`value::typed`] reads JSON by it.
//! * `variables.x` of a policy is a [`value::Fields`], worked out when it is asked for; declare
//!   `variables` as a [`Structure`] with the types of the expressions, or as [`Type::Dyn`].
//! * `authorizer` is an [`Authorizer`] and has the type [`types::Named::Authorizer`].
//! * [`Program::of`] is the type of the result: callers refuse a condition that is no
//!   [`Type::Bool`]. Messages of [`CompileErrors`](error::CompileErrors) and [`EvaluationError`] are cel-go's, to be put
//!   behind the caller's own words.
//!
//! The stages: `parse` builds the tree (`ast`) and expands macros, `check` infers types and reports
//! errors, `cost` estimates, and `evaluate` walks the tree with the functions of `library`.
#![warn(clippy::disallowed_types)]

mod ast;
mod check;
mod cost;
mod declared;
mod environment;
mod error;
mod evaluate;
mod functions;
mod library;
pub mod limits;
mod names;
mod parse;
pub mod pattern;
mod program;
pub mod quantity;
pub mod string_format;
mod syntax;
pub mod types;
pub mod value;

pub use self::declared::{Declared, Structure};
pub use self::environment::Environment;
pub use self::error::EvaluationError;
pub use self::evaluate::{Budget, Variables, attempt};
pub use self::library::authorizer::{Attributes, Authorizer, Decision, ResourceAttributes};
pub use self::library::url::invalid_escape;
pub use self::names::{escape, is_reserved};
pub use self::program::{Program, compile};
pub use self::syntax::Syntax;
pub use self::types::Type;
pub use self::value::Value;

#[cfg(test)]
mod tests;
