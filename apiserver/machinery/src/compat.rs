//! Released names of items that were renamed or moved. New code must not use them.

impl crate::schema::TypeDef {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `position`")]
    pub fn place(&self, json_name: &str) -> Option<usize> {
        self.position(json_name)
    }
}

impl crate::status::FieldError {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `invalid_without_value`")]
    pub fn invalid_unshown(
        field: impl Into<String>,
        detail_text: impl std::fmt::Display,
    ) -> crate::status::FieldError {
        Self::invalid_without_value(field, detail_text)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_structural`")]
    pub fn is_of_form(&self) -> bool {
        self.is_structural()
    }
}
