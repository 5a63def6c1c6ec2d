//! Reads and writes an owner or a dependent, in the store or in an aggregated server.

use std::rc::Rc;

use http::Method;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;

use super::super::aggregated::Resource;
use super::super::identity::{Identified, delete_body};
use super::super::write;

pub(super) enum Place {
    Stored(Target),
    /// With the object's path.
    Aggregated(Rc<Resource>, String),
}

impl Place {
    pub(super) async fn get(&self, client: &Identified) -> Result<Option<Object>, ApiError> {
        match self {
            Place::Stored(target) => Ok(client.inner.find(target).await?.map(|(object, _)| object)),
            Place::Aggregated(resource, path) => resource.get(client, path).await,
        }
    }

    pub(super) async fn delete(
        &self,
        client: &Identified,
        options: &DeleteOptions,
    ) -> Result<(), ApiError> {
        match self {
            Place::Stored(target) => write::delete(client, target, options).await,
            Place::Aggregated(resource, path) => {
                resource.write(client, Method::DELETE, path, delete_body(options)).await
            }
        }
    }

    /// Edits a list in the metadata, unless the object has changed since it was read.
    pub(super) async fn edit(
        &self,
        client: &Identified,
        object: &Object,
        field: &'static str,
        edit: &dyn Fn(&mut Vec<Value>),
    ) -> Result<(), ApiError> {
        let before = object::list_at(object, &["metadata", field]);
        let mut list = before.to_vec();
        edit(&mut list);
        match self {
            _ if list == before => Ok(()),
            Place::Stored(target) => {
                let mut new = object.clone();
                if list.is_empty() {
                    drop(object::metadata_mut(&mut new).remove(field))
                } else {
                    drop(object::metadata_mut(&mut new).insert(field, list.into()))
                }
                write::update(client, target, new).await
            }
            Place::Aggregated(resource, path) => {
                let version = object::meta_text(object, "resourceVersion");
                let mut patch = json!({"metadata": {"resourceVersion": version}});
                patch["metadata"][field] = if list.is_empty() { Value::Null } else { list.into() };
                resource.write(client, Method::PATCH, path, patch).await
            }
        }
    }
}
