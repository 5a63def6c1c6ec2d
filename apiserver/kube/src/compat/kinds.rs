//! The released functions that apply a part of a kind's rules.

pub mod strategy {
    use mainstay_machinery::object::Object;
    use mainstay_machinery::schema::Resource;
    use mainstay_resources::Strategy;

    use crate::catalog::{Entry, kinds};

    /// The strategy of a resource in the version that it is served in.
    pub fn strategy_of(resource: &Resource) -> Strategy {
        kinds::of(resource).into()
    }

    /// The strategy of the resource `plural` of `group`.
    pub fn strategy(group: &str, plural: &str) -> Strategy {
        kinds::find(group, "", plural).into()
    }

    /// The warnings for a create, or for an update that replaces `old`.
    pub fn warnings(entry: &Entry, object: &Object, old: Option<&Object>) -> Vec<String> {
        entry.warnings(object, old)
    }

    /// The warnings for an update of the status.
    pub fn status_warnings(entry: &Entry, object: &Object) -> Vec<String> {
        entry.status_warnings(object)
    }
}

pub mod admin_access {
    use mainstay_machinery::object::Object;
    use mainstay_machinery::status::{ApiError, FieldError};

    use crate::catalog::kinds;
    use crate::reader::ObjectReader;
    use crate::registry::namespace_label;

    /// Returns an error if a new ResourceClaim or ResourceClaimTemplate requests admin access that its
    /// namespace does not allow.
    pub async fn check(
        reader: &ObjectReader,
        plural: &str,
        object: &Object,
    ) -> Result<Option<FieldError>, ApiError> {
        match (kinds::find("resource.k8s.io", "", plural).create.namespace_label)(object) {
            Some(label) => namespace_label::check(reader, object, label).await,
            None => Ok(None),
        }
    }
}

/// The registry strategy for CRDs.
pub fn definition_strategy() -> mainstay_resources::Strategy {
    (&crate::crd::definition::KIND).into()
}
