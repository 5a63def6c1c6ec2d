//! Compiled expressions, and the cache that holds the programs of stored policies and webhooks.
//!
//! A program can be a hundred times as large as its text. One that has no room in the cache is compiled
//! by each request that uses it, and is charged to that request. Nothing is evicted, so an evaluation
//! takes no lock.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use mainstay_cel::{Program, Type};
use mainstay_request::allocation;
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::context::ServerLocal;

use super::{CelEnvironment, ResultType};
use crate::limits::PROGRAM_BUDGET_PARTS;

static ALLOWANCE: ServerLocal<Arc<Allowance>> = ServerLocal::new(|| {
    Allowance::new("admission_programs", Size::PartOfBudget(PROGRAM_BUDGET_PARTS))
});

/// A program, or its compilation error.
type Compiled = Arc<Result<Program, String>>;

/// An expression, compiled once.
#[derive(Debug, Clone)]
pub struct Expression {
    source: Arc<Source>,
    /// A program that is not cached. It ends with this copy of the expression.
    own: OnceLock<Compiled>,
    /// Dropped last, so that the group frees the cached program.
    group: Option<Arc<ProgramGroup>>,
}

#[derive(Debug)]
struct Source {
    text: Box<str>,
    environment: CelEnvironment,
    expected_type: ResultType,
    result_type: Type,
    cached: OnceLock<Compiled>,
}

/// The cached programs of one policy or webhook, which end together.
#[derive(Debug)]
pub struct ProgramGroup {
    allowance: Arc<Allowance>,
    /// With the size of each.
    programs: Mutex<Vec<(Compiled, usize)>>,
    uncached_count: AtomicUsize,
}

impl ProgramGroup {
    pub(super) fn new() -> Arc<ProgramGroup> {
        let (programs, uncached_count) = Default::default();
        Arc::new(ProgramGroup { allowance: ALLOWANCE.with(Arc::clone), programs, uncached_count })
    }

    /// Whether all programs are cached. If not, a request must evaluate clones of the expressions.
    pub fn is_complete(&self) -> bool {
        self.uncached_count.load(Relaxed) == 0
    }

    /// Caches a program if it has room.
    fn offer(&self, source: &Source, program: &Compiled, bytes: usize) {
        if self.allowance.resize(0, bytes) && source.cached.set(program.clone()).is_ok() {
            allocation::credit(bytes);
            self.uncached_count.fetch_sub(1, Relaxed);
            let mut programs = self.programs.lock().unwrap_or_else(PoisonError::into_inner);
            programs.push((program.clone(), bytes));
        } else {
            self.allowance.resize(bytes, 0);
        }
    }
}

impl Drop for ProgramGroup {
    fn drop(&mut self) {
        let programs = self.programs.get_mut().unwrap_or_else(PoisonError::into_inner);
        let bytes = programs.iter().map(|(_, bytes)| bytes).sum();
        self.allowance.resize(bytes, 0);
        mainstay_runtime::cache::free(std::mem::take(programs), bytes);
    }
}

impl Expression {
    pub(super) fn new(
        text: &str,
        mut environment: CelEnvironment,
        expected_type: ResultType,
    ) -> Expression {
        let group = environment.group.take();
        let (program, bytes) =
            allocation::measure(|| Arc::new(environment.program(text, expected_type)));
        let source = Arc::new(Source {
            text: text.into(),
            environment,
            expected_type,
            result_type: Result::as_ref(&program).map_or(Type::Dyn, |program| program.of().clone()),
            cached: OnceLock::new(),
        });
        let Some(group) = group else {
            return Expression { source, own: program.into(), group: None };
        };
        group.uncached_count.fetch_add(1, Relaxed);
        group.offer(&source, &program, bytes);
        Expression { source, own: OnceLock::new(), group: Some(group) }
    }

    pub fn text(&self) -> &str {
        &self.source.text
    }

    pub(super) fn result_type(&self) -> &Type {
        &self.source.result_type
    }

    /// The compilation error, worded as by kube-apiserver.
    pub fn problem(&self) -> Option<&str> {
        self.program().err()
    }

    pub fn program(&self) -> Result<&Program, &str> {
        let cached = self.source.cached.get();
        let compiled = cached.unwrap_or_else(|| self.own.get_or_init(|| self.compile_again()));
        Result::as_ref(compiled).map_err(String::as_str)
    }

    fn compile_again(&self) -> Compiled {
        let Source { text, environment, expected_type, .. } = &*self.source;
        let (program, bytes) =
            allocation::measure(|| Arc::new(environment.program(text, *expected_type)));
        if let Some(group) = &self.group {
            group.allowance.count(None::<()>);
            group.offer(&self.source, &program, bytes);
        }
        program
    }
}
