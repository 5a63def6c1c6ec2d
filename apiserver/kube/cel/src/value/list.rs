//! List values, borrowed from JSON or built by an expression.

use std::rc::Rc;

use mainstay_json::Value as Json;

use super::{Outcome, Value, from_json, typed};
use crate::declared::{Declared, ListKind, Reading};
use crate::error::EvaluationError;

#[derive(Debug, Clone)]
pub struct List<'a> {
    elements: Elements<'a>,
    /// The declaration of the list.
    declared: Option<&'a Declared>,
}

#[derive(Debug, Clone)]
enum Elements<'a> {
    Json(&'a [Json]),
    Made(Rc<Vec<Value<'a>>>),
}

impl<'a> List<'a> {
    pub(crate) fn json(json: &'a [Json], declared: Option<&'a Declared>) -> List<'a> {
        List { elements: Elements::Json(json), declared }
    }

    pub(crate) fn made(elements: Vec<Value<'a>>) -> List<'a> {
        List { elements: Elements::Made(Rc::new(elements)), declared: None }
    }

    /// The same kind of list with other elements.
    pub(crate) fn with(&self, elements: Vec<Value<'a>>) -> List<'a> {
        List { elements: Elements::Made(Rc::new(elements)), declared: self.declared }
    }

    pub fn len(&self) -> usize {
        match &self.elements {
            Elements::Json(json) => json.len(),
            Elements::Made(made) => made.len(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The element at an index. Fails if it does not match its schema.
    pub fn get(&self, index: usize) -> Option<Outcome<'a>> {
        match &self.elements {
            Elements::Made(made) => made.get(index).cloned().map(Ok),
            Elements::Json(json) => {
                let json: &'a [Json] = json;
                let declared = self.declared.and_then(|declared| declared.elements.as_deref());
                json.get(index).map(|json| match declared {
                    Some(declared) => typed(json, declared),
                    None => Ok(from_json(json)),
                })
            }
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = Outcome<'a>> + '_ {
        (0..self.len()).filter_map(|index| self.get(index))
    }

    /// All elements as values.
    pub fn values(&self) -> Result<Vec<Value<'a>>, EvaluationError> {
        match &self.elements {
            Elements::Made(made) => Ok(made.to_vec()),
            Elements::Json(_) => self.iter().collect(),
        }
    }

    pub(crate) fn kind(&self) -> &'a ListKind {
        match self.declared.map(|declared| &declared.reading) {
            Some(Reading::List(kind)) => kind,
            _ => &ListKind::Atomic,
        }
    }

    /// Appends to an unshared list. A shared list is returned with the element.
    pub(crate) fn push(mut self, element: Value<'a>) -> Result<List<'a>, (List<'a>, Value<'a>)> {
        match &mut self.elements {
            Elements::Made(made) if self.declared.is_none() => match Rc::get_mut(made) {
                Some(elements) => {
                    elements.push(element);
                    Ok(self)
                }
                None => Err((self, element)),
            },
            _ => Err((self, element)),
        }
    }

    /// Whether both are the same list in memory.
    pub(crate) fn is_same(&self, other: &List<'a>) -> bool {
        match (&self.elements, &other.elements) {
            (Elements::Made(one), Elements::Made(two)) => Rc::ptr_eq(one, two),
            (Elements::Json(one), Elements::Json(two)) => std::ptr::eq(*one, *two),
            _ => false,
        }
    }
}
