//! API errors: the `Status` object and its messages.

use std::borrow::Cow;
use std::collections::HashSet;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use http::StatusCode;
use mainstay_json::{Map, Value, json};

use crate::limits::{LISTED_ERRORS, SHORT_ERROR_BYTES, WHOLE_ERRORS_BYTES};

/// A request's failure. Boxed to keep every `Result` small.
#[derive(Debug, Clone, PartialEq)]
pub struct ApiError(Box<Failure>);

#[derive(Debug, Clone)]
struct Failure {
    status: Status,
    origin: Option<Origin>,
}

/// Errors are equal if a client cannot tell them apart.
impl PartialEq for Failure {
    fn eq(&self, other: &Failure) -> bool {
        self.status == other.status
    }
}

/// Where an error comes from, if the server acts on that and the `Status` does not tell. Its message
/// cannot tell either, because it may quote a user or a webhook.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    AdmissionWebhook,
    /// The configuration of a server-side apply does not fit the schema.
    AppliedConfiguration,
    /// The object is too large to be stored.
    ObjectSize,
    /// A stored value cannot be decrypted or decoded.
    CorruptObject,
    /// The request was stopped for its memory, its deadline or its cancellation.
    RequestLimit,
    /// No authorizer allowed the request.
    Authorizer,
}

/// The fields of a failure `Status`.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Status {
    pub code: u16,
    /// Empty where kube-apiserver gives no reason.
    pub reason: Cow<'static, str>,
    pub message: String,
    /// `None` omits `details`, which clients can distinguish from an empty value.
    pub details: Option<Map>,
    /// Also sent as the `Retry-After` header.
    pub retry_after_seconds: Option<u32>,
    /// `metadata.continue`: a token that resumes a list whose token expired.
    pub continue_token: Option<String>,
}

/// The group and plural of a resource, as error texts name it.
#[derive(Debug, Clone, Copy)]
pub struct Named<'a> {
    pub group: &'a str,
    /// A plural resource, or a kind.
    pub kind: &'a str,
}

impl Named<'_> {
    /// `pods`, or `deployments.apps`.
    pub fn qualified(&self) -> String {
        if self.group.is_empty() {
            self.kind.to_owned()
        } else {
            format!("{}.{}", self.kind, self.group)
        }
    }

    fn details(&self, name: &str) -> Map {
        let mut details = Map::new();
        for (key, value) in [("name", name), ("group", self.group), ("kind", self.kind)] {
            if !value.is_empty() {
                details.insert(key, value.into());
            }
        }
        details
    }
}

impl ApiError {
    pub fn new(code: StatusCode, reason: &'static str, message: impl Into<String>) -> ApiError {
        ApiError::of(code.as_u16(), Cow::Borrowed(reason), message.into())
    }

    fn of(code: u16, reason: Cow<'static, str>, message: String) -> ApiError {
        let status = Status { code, reason, message, ..Status::default() };
        ApiError(Box::new(Failure { status, origin: None }))
    }

    pub fn with_origin(mut self, origin: Origin) -> ApiError {
        self.0.origin = Some(origin);
        self
    }

    pub fn is_from(&self, origin: Origin) -> bool {
        self.0.origin == Some(origin)
    }

    /// An error whose code and reason come from elsewhere, such as a webhook.
    pub fn with_reason(code: u16, reason: String, message: String) -> ApiError {
        ApiError::of(code, Cow::Owned(reason), message)
    }

    pub fn status(&self) -> &Status {
        &self.0.status
    }

    pub fn code(&self) -> StatusCode {
        StatusCode::from_u16(self.0.status.code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Sets the details.
    pub fn with_details(mut self, details: Map) -> ApiError {
        self.0.status.details = Some(details);
        self
    }

    /// Sets the continue token.
    pub fn with_continue(mut self, token: String) -> ApiError {
        self.0.status.continue_token = Some(token);
        self
    }

    fn with_empty_details(self) -> ApiError {
        self.with_details(Map::new())
    }

    /// Prepends `prefix` and a colon to the message.
    pub fn prefixed(mut self, prefix: &str) -> ApiError {
        self.0.status.message = format!("{prefix}: {}", self.0.status.message);
        self
    }

    pub fn bad_request(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::BAD_REQUEST, "BadRequest", message)
    }

    /// A 500 without a reason.
    pub fn internal(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "", message)
    }

    /// A 500 with the reason `InternalError`.
    pub fn internal_error(detail_text: &str) -> ApiError {
        let message = format!("Internal error occurred: {detail_text}");
        let mut details = Map::new();
        details.insert("causes", json!([{"message": detail_text}]));
        ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "InternalError", message)
            .with_details(details)
    }

    pub fn not_found(resource: Named<'_>, name: &str) -> ApiError {
        let message = format!("{} \"{name}\" not found", resource.qualified());
        ApiError::new(StatusCode::NOT_FOUND, "NotFound", message)
            .with_details(resource.details(name))
    }

    /// A 404 for an unknown path in a known group.
    pub fn no_such_path() -> ApiError {
        let message = "the server could not find the requested resource";
        ApiError::new(StatusCode::NOT_FOUND, "NotFound", message).with_empty_details()
    }

    pub fn already_exists(resource: Named<'_>, name: &str) -> ApiError {
        let message = format!("{} \"{name}\" already exists", resource.qualified());
        ApiError::new(StatusCode::CONFLICT, "AlreadyExists", message)
            .with_details(resource.details(name))
    }

    /// Turns an AlreadyExists error into the one for an exhausted `generateName`.
    pub fn without_a_free_name(mut self) -> ApiError {
        let detail_text = ", the server was not able to generate a unique name for the object";
        self.0.status.message.push_str(detail_text);
        self.0.status.retry_after_seconds = Some(1);
        let details = self.0.status.details.get_or_insert_default();
        details.insert("retryAfterSeconds", 1.into());
        self
    }

    /// A conflict: the request's resourceVersion is stale.
    pub fn modified(resource: Named<'_>, name: &str) -> ApiError {
        ApiError::conflict(
            resource,
            name,
            "the object has been modified; please apply your changes to the latest version and try again",
        )
    }

    pub fn conflict(resource: Named<'_>, name: &str, detail_text: &str) -> ApiError {
        let message = format!(
            "Operation cannot be fulfilled on {} \"{name}\": {detail_text}",
            resource.qualified()
        );
        ApiError::new(StatusCode::CONFLICT, "Conflict", message)
            .with_details(resource.details(name))
    }

    /// Forbidden by admission or by a rule of the resource.
    pub fn forbidden(resource: Named<'_>, name: &str, detail_text: &str) -> ApiError {
        let message = if name.is_empty() {
            format!("{} is forbidden: {detail_text}", resource.qualified())
        } else {
            format!("{} \"{name}\" is forbidden: {detail_text}", resource.qualified())
        };
        ApiError::new(StatusCode::FORBIDDEN, "Forbidden", message)
            .with_details(resource.details(name))
    }

    /// Forbidden by authorization on a non-resource path.
    pub fn forbidden_path(message: String) -> ApiError {
        ApiError::new(StatusCode::FORBIDDEN, "Forbidden", message).with_empty_details()
    }

    pub fn unauthorized() -> ApiError {
        ApiError::new(StatusCode::UNAUTHORIZED, "Unauthorized", "Unauthorized")
    }

    pub fn method_not_allowed() -> ApiError {
        let message = "the server does not allow this method on the requested resource";
        ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "MethodNotAllowed", message)
            .with_empty_details()
    }

    /// A 406 that lists the `offered` media types.
    pub fn not_acceptable(offered: &[&str]) -> ApiError {
        let message =
            format!("406: Not Acceptable\n\nAvailable representations: {}", offered.join(", "));
        ApiError::new(StatusCode::NOT_ACCEPTABLE, "NotAcceptable", message).with_empty_details()
    }

    pub fn unsupported_media_type(accepted: &[&str]) -> ApiError {
        let message = format!(
            "the body of the request was in an unknown format - accepted media types include: {}",
            accepted.join(", ")
        );
        ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "UnsupportedMediaType", message)
    }

    pub fn too_large(limit_bytes: usize) -> ApiError {
        let message = format!("Request entity too large: limit is {limit_bytes}");
        ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "RequestEntityTooLarge", message)
    }

    /// A 410 for compacted history.
    pub fn expired(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::GONE, "Expired", message)
    }

    pub fn timeout(message: impl Into<String>, retry_after_seconds: u32) -> ApiError {
        let mut error = ApiError::new(
            StatusCode::GATEWAY_TIMEOUT,
            "Timeout",
            format!("Timeout: {}", message.into()),
        );
        let mut details = Map::new();
        // With any `Retry-After`, client-go repeats a write that may have taken effect.
        if retry_after_seconds > 0 {
            error.0.status.retry_after_seconds = Some(retry_after_seconds);
            details.insert("retryAfterSeconds", retry_after_seconds.into());
        }
        error.with_details(details)
    }

    /// The store did not reach the requested revision in time.
    pub fn too_large_version(requested: i64, current: i64) -> ApiError {
        let message = format!("Too large resource version: {requested}, current: {current}");
        let mut error = ApiError::timeout(message, 1);
        let causes = json!([{
            "reason": "ResourceVersionTooLarge", "message": "Too large resource version",
        }]);
        let details = error.0.status.details.get_or_insert_default();
        details.insert("causes", causes);
        error
    }

    pub fn too_many_requests(message: impl Into<String>, retry_after_seconds: u32) -> ApiError {
        ApiError::new(StatusCode::TOO_MANY_REQUESTS, "TooManyRequests", message.into())
            .with_retry_after(retry_after_seconds)
    }

    /// Asks the client to repeat the request. Replaces the error's details.
    pub fn with_retry_after(mut self, seconds: u32) -> ApiError {
        self.0.status.retry_after_seconds = Some(seconds);
        let mut details = Map::new();
        details.insert("retryAfterSeconds", seconds.into());
        self.with_details(details)
    }

    /// A 422 for an invalid object or options. `errors` must not be empty.
    pub fn invalid(kind: Named<'_>, name: &str, errors: &[FieldError]) -> ApiError {
        assert!(!errors.is_empty(), "an invalid object has a reason");
        let (errors, unlisted) = errors.split_at(errors.len().min(LISTED_ERRORS));
        let mut seen = HashSet::new();
        let texts = errors.iter().map(|error| format!("{}: {}", error.field, error.message()));
        let mut texts: Vec<String> = texts.filter(|text| seen.insert(text.clone())).collect();
        if !unlisted.is_empty() {
            texts.push(format!("only the first {LISTED_ERRORS} errors are listed"));
        }
        let joined =
            if texts.len() == 1 { texts.concat() } else { format!("[{}]", texts.join(", ")) };
        let message = format!("{} \"{name}\" is invalid: {joined}", kind.qualified());
        let mut details = kind.details(name);
        let causes: Vec<Value> = errors.iter().map(FieldError::cause).collect();
        details.insert("causes", causes.into());
        ApiError::new(StatusCode::UNPROCESSABLE_ENTITY, "Invalid", message).with_details(details)
    }

    /// The `Status` object.
    pub fn to_value(&self) -> Value {
        let mut status = Map::new();
        status.insert("kind", "Status".into());
        status.insert("apiVersion", "v1".into());
        let metadata = match &self.0.status.continue_token {
            Some(token) => json!({"continue": token}),
            None => json!({}),
        };
        status.insert("metadata", metadata);
        status.insert("status", "Failure".into());
        status.insert("message", self.0.status.message.as_str().into());
        if !self.0.status.reason.is_empty() {
            status.insert("reason", self.0.status.reason.as_ref().into());
        }
        if let Some(details) = &self.0.status.details {
            status.insert("details", details.clone().into());
        }
        status.insert("code", self.0.status.code.into());
        status.into()
    }
}

impl std::fmt::Display for ApiError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0.status.message)
    }
}

/// Cuts a long text. Different texts stay different, because the errors of two versions are compared.
fn shortened(text: String) -> String {
    if text.len() <= SHORT_ERROR_BYTES {
        return text;
    }
    let digest = BuildHasherDefault::<DefaultHasher>::default().hash_one(&text);
    let start = &text[..text.floor_char_boundary(SHORT_ERROR_BYTES / 2)];
    format!("{start}... ({} bytes, hash {digest:x})", text.len())
}

/// The type of a field error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FieldErrorKind {
    Required,
    Invalid,
    NotSupported,
    Forbidden,
    Duplicate,
    NotFound,
    TooLong,
    TooShort,
    TooMany,
    TooFew,
    TypeInvalid,
    Internal,
}

/// A validation error of one field.
#[derive(Debug, Clone, PartialEq)]
pub struct FieldError {
    kind: FieldErrorKind,
    /// `spec.ports[0].port`
    pub field: String,
    /// The text after the error type's prefix.
    detail: String,
}

impl FieldError {
    pub fn required(field: impl Into<String>, detail: &str) -> FieldError {
        FieldError::build(FieldErrorKind::Required, field, detail.to_owned())
    }

    /// Replaces the last occurrence of a text in the message, whose beginning may quote a client's value.
    pub fn reword(&mut self, from: &str, to: &str) {
        if let Some(start) = self.detail.rfind(from) {
            self.detail.replace_range(start..start + from.len(), to);
        }
    }

    /// `value` is formatted as JSON.
    pub fn invalid(
        field: impl Into<String>,
        value: impl Into<Value>,
        detail: impl std::fmt::Display,
    ) -> FieldError {
        let text = formatted(&value.into());
        FieldError::build(FieldErrorKind::Invalid, field, format!("{text}: {detail}"))
    }

    /// Like [`invalid`](Self::invalid), with a preformatted value.
    pub fn invalid_raw(
        field: impl Into<String>,
        formatted: &str,
        detail: impl std::fmt::Display,
    ) -> FieldError {
        let detail = detail.to_string();
        let text =
            if detail.is_empty() { formatted.to_owned() } else { format!("{formatted}: {detail}") };
        FieldError::build(FieldErrorKind::Invalid, field, text)
    }

    pub fn not_supported(
        field: impl Into<String>,
        value: impl Into<Value>,
        supported: &[&str],
    ) -> FieldError {
        let quoted: Vec<String> = supported.iter().map(|one| format!("\"{one}\"")).collect();
        let text = formatted(&value.into());
        FieldError::build(
            FieldErrorKind::NotSupported,
            field,
            format!("{text}: supported values: {}", quoted.join(", ")),
        )
    }

    pub fn forbidden(field: impl Into<String>, detail: impl std::fmt::Display) -> FieldError {
        FieldError::build(FieldErrorKind::Forbidden, field, detail.to_string())
    }

    /// Validation of the field failed with an internal error.
    pub fn internal(field: impl Into<String>, detail_text: impl std::fmt::Display) -> FieldError {
        FieldError::build(FieldErrorKind::Internal, field, detail_text.to_string())
    }

    pub fn duplicate(field: impl Into<String>, value: impl Into<Value>) -> FieldError {
        FieldError::build(FieldErrorKind::Duplicate, field, formatted(&value.into()))
    }

    pub fn not_found(field: impl Into<String>, value: impl Into<Value>) -> FieldError {
        FieldError::build(FieldErrorKind::NotFound, field, formatted(&value.into()))
    }

    /// Like [`not_found`](Self::not_found), with an explanation.
    pub fn not_found_because(
        field: impl Into<String>,
        value: impl Into<Value>,
        detail_text: &str,
    ) -> FieldError {
        let text = format!("{}: {detail_text}", formatted(&value.into()));
        FieldError::build(FieldErrorKind::NotFound, field, text)
    }

    /// An invalid value that is left out of the message.
    pub fn invalid_without_value(
        field: impl Into<String>,
        detail_text: impl std::fmt::Display,
    ) -> FieldError {
        FieldError::build(FieldErrorKind::Invalid, field, detail_text.to_string())
    }

    /// Like [`not_supported`](Self::not_supported), with a preformatted value.
    pub fn not_supported_raw(
        field: impl Into<String>,
        formatted: &str,
        supported: &[&str],
    ) -> FieldError {
        let quoted: Vec<String> = supported.iter().map(|one| format!("\"{one}\"")).collect();
        let text = format!("{formatted}: supported values: {}", quoted.join(", "));
        FieldError::build(FieldErrorKind::NotSupported, field, text)
    }

    /// A duplicate with a preformatted value. The explanation may be empty.
    pub fn duplicate_raw(
        field: impl Into<String>,
        formatted: &str,
        detail_text: &str,
    ) -> FieldError {
        let text = if detail_text.is_empty() {
            formatted.to_owned()
        } else {
            format!("{formatted}: {detail_text}")
        };
        FieldError::build(FieldErrorKind::Duplicate, field, text)
    }

    /// A value of a wrong type; `found` is that type.
    pub fn type_invalid(
        field: impl Into<String>,
        found: &str,
        detail: impl std::fmt::Display,
    ) -> FieldError {
        let text = format!("{}: {detail}", quoted(found));
        FieldError::build(FieldErrorKind::TypeInvalid, field, text)
    }

    /// A list or map of `count` elements where at most `limit` may be.
    pub fn too_many(field: impl Into<String>, count: usize, limit: usize) -> FieldError {
        let items = if limit == 1 { "item" } else { "items" };
        let text = format!("{count}: must have at most {limit} {items}");
        FieldError::build(FieldErrorKind::TooMany, field, text)
    }

    /// A list or map of `count` elements where at least `min` must be.
    pub fn too_few(field: impl Into<String>, count: usize, min: usize) -> FieldError {
        let items = if min == 1 { "item" } else { "items" };
        let text = format!("{count}: must have at least {min} {items}");
        FieldError::build(FieldErrorKind::TooFew, field, text)
    }

    pub fn too_short(field: impl Into<String>, min_characters: usize) -> FieldError {
        let unit = if min_characters == 1 { "character" } else { "characters" };
        let detail = format!("must be at least {min_characters} {unit}");
        FieldError::build(FieldErrorKind::TooShort, field, detail)
    }

    pub fn too_long(field: impl Into<String>, limit_bytes: usize) -> FieldError {
        let unit = if limit_bytes == 1 { "byte" } else { "bytes" };
        let detail = format!("may not be more than {limit_bytes} {unit}");
        FieldError::build(FieldErrorKind::TooLong, field, detail)
    }

    fn build(kind: FieldErrorKind, field: impl Into<String>, detail: String) -> FieldError {
        let mut field = field.into();
        let mut detail = detail;
        if mainstay_request::count_error_bytes(field.len() + detail.len()) > WHOLE_ERRORS_BYTES {
            field = shortened(field);
            detail = shortened(detail);
        }
        mainstay_request::step();
        FieldError { kind, field, detail }
    }

    pub fn kind(&self) -> FieldErrorKind {
        self.kind
    }

    /// What two errors have in common if they are the same, although only one of them was shortened.
    pub fn identity(&self) -> (u8, [String; 2]) {
        (self.kind as u8, [self.field.clone(), self.detail.clone()].map(shortened))
    }

    /// Whether the value is malformed, so that further rules cannot be evaluated on it.
    pub fn is_structural(&self) -> bool {
        matches!(
            self.kind,
            FieldErrorKind::NotSupported
                | FieldErrorKind::Required
                | FieldErrorKind::TooLong
                | FieldErrorKind::TooMany
                | FieldErrorKind::TypeInvalid
        )
    }

    /// The text without the field's name.
    pub fn message(&self) -> String {
        let words = match self.kind {
            FieldErrorKind::Required => "Required value",
            FieldErrorKind::Invalid | FieldErrorKind::TypeInvalid => "Invalid value",
            FieldErrorKind::NotSupported => "Unsupported value",
            FieldErrorKind::Forbidden => "Forbidden",
            FieldErrorKind::Duplicate => "Duplicate value",
            FieldErrorKind::NotFound => "Not found",
            FieldErrorKind::TooLong => "Too long",
            FieldErrorKind::TooShort => "Too short",
            FieldErrorKind::TooMany => "Too many",
            FieldErrorKind::TooFew => "Too few",
            FieldErrorKind::Internal => "Internal error",
        };
        if self.detail.is_empty() { words.to_owned() } else { format!("{words}: {}", self.detail) }
    }

    fn cause(&self) -> Value {
        let reason = match self.kind {
            FieldErrorKind::Required => "FieldValueRequired",
            FieldErrorKind::Invalid => "FieldValueInvalid",
            FieldErrorKind::NotSupported => "FieldValueNotSupported",
            FieldErrorKind::Forbidden => "FieldValueForbidden",
            FieldErrorKind::Duplicate => "FieldValueDuplicate",
            FieldErrorKind::NotFound => "FieldValueNotFound",
            FieldErrorKind::TooLong => "FieldValueTooLong",
            FieldErrorKind::TooShort => "FieldValueTooShort",
            FieldErrorKind::TooMany => "FieldValueTooMany",
            FieldErrorKind::TooFew => "FieldValueTooFew",
            FieldErrorKind::TypeInvalid => "FieldValueTypeInvalid",
            FieldErrorKind::Internal => "InternalError",
        };
        json!({"reason": reason, "message": self.message(), "field": self.field})
    }
}

fn formatted(value: &Value) -> String {
    match value {
        Value::String(text) => quoted(text),
        other => other.to_string(),
    }
}

/// A string between double quotes, with control characters written as escapes.
pub fn quoted(text: &str) -> String {
    let mut result = String::with_capacity(text.len() + 2);
    result.push('"');
    for character in text.chars() {
        match character {
            '"' => result.push_str("\\\""),
            '\\' => result.push_str("\\\\"),
            '\n' => result.push_str("\\n"),
            '\r' => result.push_str("\\r"),
            '\t' => result.push_str("\\t"),
            control if control.is_control() && (control as u32) < 0x100 => {
                result.push_str(&format!("\\x{:02x}", control as u32));
            }
            // Go prints no space but the ASCII one.
            space if space != ' ' && space.is_whitespace() => {
                result.push_str(&format!("\\u{:04x}", space as u32))
            }
            other => result.push(other),
        }
    }
    result.push('"');
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFIG_MAP: Named<'_> = Named { group: "", kind: "ConfigMap" };

    #[test]
    fn one_broken_rule_is_not_a_list() {
        let errors = [FieldError::required("metadata.name", "name or generateName is required")];
        let error = ApiError::invalid(CONFIG_MAP, "", &errors);
        assert_eq!(
            error.status().message,
            "ConfigMap \"\" is invalid: metadata.name: Required value: name or generateName is required"
        );
        assert_eq!(error.to_value()["details"]["causes"][0]["reason"], "FieldValueRequired");
        assert!(error.to_value()["details"].get("name").is_none());
    }

    #[test]
    fn repeated_messages_appear_once_but_count_as_causes() {
        let one = FieldError::invalid("metadata.uid", "u", "field is immutable");
        let error = ApiError::invalid(CONFIG_MAP, "x", &[one.clone(), one]);
        assert_eq!(
            error.status().message,
            "ConfigMap \"x\" is invalid: metadata.uid: Invalid value: \"u\": field is immutable"
        );
        assert_eq!(error.to_value()["details"]["causes"].as_array().unwrap().len(), 2);
    }

    #[test]
    fn groups_are_part_of_the_name() {
        let error = ApiError::not_found(Named { group: "apps", kind: "deployments" }, "d");
        assert_eq!(error.status().message, "deployments.apps \"d\" not found");
        assert_eq!(
            error.to_value()["details"],
            json!({"name": "d", "group": "apps", "kind": "deployments"})
        );
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(quoted("a\u{1}b\"\n"), "\"a\\x01b\\\"\\n\"");
    }
}
