//! Field errors in kube-apiserver's format.

/// All validation errors of a document.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Problems(Vec<String>);

fn with_detail(what: String, detail: &str) -> String {
    if detail.is_empty() { what } else { format!("{what}: {detail}") }
}

impl Problems {
    pub(crate) fn required(&mut self, field: &str, detail: &str) {
        self.0.push(with_detail(format!("{field}: Required value"), detail));
    }

    pub(crate) fn invalid(&mut self, field: &str, value: &str, detail: &str) {
        self.0.push(with_detail(format!("{field}: Invalid value: {value:?}"), detail));
    }

    pub(crate) fn duplicate(&mut self, field: &str, value: &str) {
        self.0.push(format!("{field}: Duplicate value: {value:?}"));
    }

    pub(crate) fn not_supported(&mut self, field: &str, value: &str, supported: &[&str]) {
        let supported: Vec<String> = supported.iter().map(|one| format!("{one:?}")).collect();
        let supported = supported.join(", ");
        self.0
            .push(format!("{field}: Unsupported value: {value:?}: supported values: {supported}"));
    }

    pub(crate) fn too_many(&mut self, field: &str, count: usize, limit: usize) {
        self.0.push(format!("{field}: Too many: {count}: must have at most {limit} items"));
    }

    pub(crate) fn other(&mut self, text: String) {
        self.0.push(text);
    }

    /// Joins the errors, if any, into one line.
    pub(crate) fn into_result(mut self) -> Result<(), String> {
        match self.0.len() {
            0 => Ok(()),
            1 => Err(self.0.remove(0)),
            _ => Err(format!("[{}]", self.0.join(", "))),
        }
    }
}
