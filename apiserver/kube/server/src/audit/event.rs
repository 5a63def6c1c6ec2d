//! The `Event` type of `audit.k8s.io/v1`.

use std::collections::BTreeMap;
use std::time::SystemTime;

use crate::limits::AUDIT_LINE_BYTES;
use mainstay_access::authn::User;
use mainstay_json::{Map, Value};
use serde::Serialize;
use time::OffsetDateTime;
use time::macros::format_description;

use super::policy::Stage;

/// The fields are in the order in which kube-apiserver writes them.
#[derive(Debug, Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Event {
    pub kind: &'static str,
    pub api_version: &'static str,
    pub level: &'static str,
    #[serde(rename = "auditID")]
    pub audit_id: String,
    pub stage: &'static str,
    #[serde(rename = "requestURI")]
    pub request_uri: String,
    pub verb: String,
    pub user: Person,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub impersonated_user: Option<Person>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub authentication_metadata: Option<Constraint>,
    #[serde(rename = "sourceIPs", skip_serializing_if = "Vec::is_empty")]
    pub source_addresses: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user_agent: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object_ref: Option<Reference>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub response_status: Option<Status>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request_object: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub response_object: Option<Value>,
    pub request_received_timestamp: String,
    pub stage_timestamp: String,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<&'static str, String>,
}

/// Annotations whose keys come from policies and webhooks, which [`Event`] cannot hold.
pub(super) type Annotations = BTreeMap<String, String>;

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub(crate) struct Person {
    #[serde(skip_serializing_if = "String::is_empty")]
    username: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    uid: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    groups: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    extra: BTreeMap<String, Vec<String>>,
}

impl Person {
    pub(crate) fn of(user: &User) -> Person {
        let User { name, uid, groups, extra } = user.clone();
        Person { username: name, uid, groups, extra }
    }
}

/// The constraint under which impersonation was allowed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Constraint {
    pub impersonation_constraint: String,
}

/// The object that a request refers to.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Reference {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub resource: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub uid: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub api_group: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub api_version: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub resource_version: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub subresource: String,
}

/// A response's code, and its details if it was a `Status`.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub(crate) struct Status {
    metadata: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    details: Option<Value>,
    code: u16,
}

impl Status {
    pub(crate) fn code(code: u16) -> Status {
        let nothing = None;
        Status {
            metadata: Map::new().into(),
            status: nothing.clone(),
            message: nothing.clone(),
            reason: nothing.clone(),
            details: nothing,
            code,
        }
    }

    /// Copies the details of a `Status` response.
    pub(crate) fn of(code: u16, response: &Value) -> Status {
        if response["kind"] != "Status" || response["apiVersion"] != "v1" {
            return Status::code(code);
        }
        let field = |name: &str| response.get(name).cloned();
        Status {
            status: field("status"),
            message: field("message"),
            reason: field("reason"),
            details: field("details"),
            ..Status::code(code)
        }
    }
}

/// Microseconds, as Kubernetes writes them.
pub(crate) fn timestamp(time: SystemTime) -> String {
    let format =
        format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:6]Z");
    OffsetDateTime::from(time).format(&format).unwrap_or_default()
}

/// The annotation of an event whose objects were dropped for size.
pub(super) const TRUNCATED: &str = "audit.k8s.io/truncated";

impl Event {
    /// Serializes the event at a stage as one line. Its own annotations take precedence over `more`.
    pub(super) fn line(&mut self, more: &Annotations, stage: Stage, now: SystemTime) -> String {
        self.stage = stage.text();
        self.stage_timestamp = match stage {
            Stage::RequestReceived => self.request_received_timestamp.clone(),
            _ => timestamp(now),
        };
        // Trees write themselves several times faster than serde does.
        let apart = (
            self.request_object.take(),
            self.response_object.take(),
            std::mem::take(&mut self.annotations),
        );
        let mut line = Vec::with_capacity(AUDIT_LINE_BYTES);
        serde_json::to_writer(&mut line, self).expect("an event is JSON");
        (self.request_object, self.response_object, self.annotations) = apart;
        line.pop();
        if self.request_object.is_some() || self.response_object.is_some() {
            self.insert_objects(&mut line);
        }
        let more = more.iter().map(|(key, value)| (key.as_str(), value));
        let own = self.annotations.iter().map(|(key, value)| (*key, value));
        let annotations: BTreeMap<_, _> = more.chain(own).collect();
        if !annotations.is_empty() {
            line.extend_from_slice(b",\"annotations\":");
            serde_json::to_writer(&mut line, &annotations).expect("texts are JSON");
        }
        line.extend_from_slice(b"}\n");
        escaped(str::from_utf8(&line).expect("JSON is UTF-8"))
    }

    /// Writes the objects before the two timestamps with which `line` ends.
    fn insert_objects(&self, line: &mut Vec<u8>) {
        let start = memchr::memmem::rfind(line, b",\"requestReceivedTimestamp\":");
        let timestamps = line.split_off(start.expect("every event has it"));
        for (name, object) in [
            (",\"requestObject\":", &self.request_object),
            (",\"responseObject\":", &self.response_object),
        ] {
            if let Some(object) = object {
                line.extend_from_slice(name.as_bytes());
                object.write(line);
            }
        }
        line.extend_from_slice(&timestamps);
    }

    /// Like [`line`](Self::line), dropping the objects to fit `most` bytes. Returns `None` if it
    /// still does not fit.
    pub(super) fn short_line(
        &mut self,
        more: &Annotations,
        stage: Stage,
        now: SystemTime,
        most: usize,
    ) -> Option<String> {
        let line = self.line(more, stage, now);
        if line.len() <= most {
            return Some(line);
        }
        let mut short = Event { request_object: None, response_object: None, ..self.clone() };
        short.annotations.insert(TRUNCATED, "true".to_owned());
        Some(short.line(more, stage, now)).filter(|line| line.len() <= most)
    }
}

/// Escapes HTML characters as Go's JSON encoder does.
fn escaped(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    let mut copied = 0;
    for position in memchr::memchr3_iter(b'&', b'<', b'>', json.as_bytes()) {
        text.push_str(&json[copied..position]);
        text.push_str(match json.as_bytes()[position] {
            b'&' => "\\u0026",
            b'<' => "\\u003c",
            _ => "\\u003e",
        });
        copied = position + 1;
    }
    text.push_str(&json[copied..]);
    if text.is_ascii() {
        text
    } else {
        text.replace('\u{2028}', "\\u2028").replace('\u{2029}', "\\u2029")
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use mainstay_json::json;

    use super::*;

    #[test]
    fn lines_are_those_of_kube_apiserver() {
        let received = SystemTime::UNIX_EPOCH + Duration::from_micros(1_797_632_256_604_646);
        let mut event = Event {
            kind: "Event",
            api_version: "audit.k8s.io/v1",
            level: "Metadata",
            audit_id: "a".to_owned(),
            request_uri: "/api/v1/pods?watch=1&b=2".to_owned(),
            verb: "watch".to_owned(),
            object_ref: Some(Reference {
                resource: "pods".to_owned(),
                api_version: "v1".to_owned(),
                ..Reference::default()
            }),
            response_status: Some(Status::code(200)),
            request_received_timestamp: timestamp(received),
            ..Event::default()
        };
        event.annotations.insert("authorization.k8s.io/decision", "allow".to_owned());
        let line = event.line(
            &Annotations::new(),
            Stage::ResponseStarted,
            received + Duration::from_micros(920),
        );
        assert_eq!(
            line,
            "{\"kind\":\"Event\",\"apiVersion\":\"audit.k8s.io/v1\",\"level\":\"Metadata\",\"auditID\":\"a\",\
             \"stage\":\"ResponseStarted\",\"requestURI\":\"/api/v1/pods?watch=1\\u0026b=2\",\"verb\":\"watch\",\
             \"user\":{},\"objectRef\":{\"resource\":\"pods\",\"apiVersion\":\"v1\"},\
             \"responseStatus\":{\"metadata\":{},\"code\":200},\
             \"requestReceivedTimestamp\":\"2026-12-18T22:17:36.604646Z\",\
             \"stageTimestamp\":\"2026-12-18T22:17:36.605566Z\",\
             \"annotations\":{\"authorization.k8s.io/decision\":\"allow\"}}\n"
        );
    }

    #[test]
    fn large_events_lose_their_objects() {
        let object = Some(json!({"data": "x".repeat(1000)}));
        let mut event = Event { request_object: object, ..Event::default() };
        let short = event
            .short_line(&Annotations::new(), Stage::ResponseComplete, SystemTime::UNIX_EPOCH, 500)
            .unwrap();
        assert!(short.contains(TRUNCATED) && !short.contains("xxx"));
        assert_eq!(
            event.short_line(
                &Annotations::new(),
                Stage::ResponseComplete,
                SystemTime::UNIX_EPOCH,
                50
            ),
            None
        );
    }

    #[test]
    fn a_line_is_the_serialized_event_with_escapes() {
        let decoy = json!({"a": [1.5, null], "requestReceivedTimestamp": "<é&\u{2028}\n\u{2029}>"});
        let status = json!({"kind": "Status", "apiVersion": "v1", "details": decoy});
        for parts in 0..8 {
            let mut event = Event {
                response_status: Some(Status::of(400, &status)),
                request_object: (parts & 1 != 0).then(|| decoy.clone()),
                response_object: (parts & 2 != 0).then(|| status.clone()),
                ..Event::default()
            };
            if parts & 4 != 0 {
                event.annotations =
                    [("a", "<".into()), ("requestReceivedTimestamp", "b".into())].into();
            }
            let line =
                event.line(&Annotations::new(), Stage::ResponseComplete, SystemTime::UNIX_EPOCH);
            let mut expected = serde_json::to_string(&event).unwrap() + "\n";
            for special in ['&', '<', '>', '\u{2028}', '\u{2029}'] {
                expected = expected.replace(special, &format!("\\u{:04x}", u32::from(special)));
            }
            assert_eq!(line, expected);
        }
    }
}
