//! What the handler chain knows about one request.

use std::borrow::Cow;

use http::HeaderValue;
use http::request::Parts;
use mainstay_kube_base::random::Random;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_machinery::request::negotiation::{self, Offer, Representation, Shape};
use mainstay_machinery::request::path::{self, RequestInfo};
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::{ApiError, quoted};
use mainstay_net::ConnectionInfo;
use mainstay_net::usage::{self, Labels};

use super::audit::AuditContext;
use super::fairness::FlowControlState;
use super::response::AUDIT_ID;

/// A request's head, parsed path and query, and the state that the chain collects for it.
pub struct RequestContext {
    pub head: Parts,
    pub info: RequestInfo,
    pub query: Query,
    pub warnings: Warnings,
    /// The request's flow control seats.
    pub flow_control: FlowControlState,
    /// The request's audit record.
    pub audit: AuditContext,
    /// A number derived from the connection. It offsets periodic work so that the streams of one
    /// connection do it together.
    pub phase: u64,
}

impl RequestContext {
    pub(crate) fn read(
        mut head: Parts,
        connection: &ConnectionInfo,
        gates: Gates,
    ) -> RequestContext {
        // The default needs no allocation.
        if gates != Gates::default() {
            head.extensions.insert(gates);
        }
        let query = head.uri.query().map(Query::parse).unwrap_or_default();
        let watch = query.boolean("watch").unwrap_or(false);
        let fields =
            query.get("fieldSelector").and_then(|text| FieldSelector::parse_sorted(text).ok());
        let name = fields.as_ref().and_then(|fields| fields.exact("metadata.name"));
        let name = name.filter(|_| has_valid_list_options(&query));
        let info = path::parse(&head.method, head.uri.path(), watch, name);
        RequestContext {
            head,
            info,
            query,
            warnings: Warnings::default(),
            flow_control: FlowControlState::default(),
            audit: AuditContext::default(),
            // A prime spreads adjacent ports apart.
            phase: 7919 * connection.peer_address.map_or(0, |peer| u64::from(peer.port())),
        }
    }

    /// The feature gates of the server that received the request.
    pub(crate) fn gates(&self) -> Gates {
        self.head.extensions.get().copied().unwrap_or_default()
    }

    pub(crate) fn audit_id(&self, random: &Random) -> HeaderValue {
        let given = self.find_header(&AUDIT_ID).filter(|id| id.len() <= 64);
        given.cloned().unwrap_or_else(|| {
            HeaderValue::from_bytes(&random.uuid_letters()).expect("a UUID is ASCII")
        })
    }

    /// Charges what the calling task does from now on to `user`, and to the request's agent and resource.
    pub(crate) fn charge_to(&self, user: &str) {
        let agent = self.agent_bytes();
        let (resource, group) = if self.info.is_resource {
            (self.info.resource.as_bytes(), self.info.group.as_str())
        } else {
            (usage::path_resource(&self.info.path), "")
        };
        usage::charge(Labels { user, agent, resource, group });
    }

    /// A request has few headers, so a scan costs less than a hash.
    #[inline]
    fn find_header(&self, name: &http::HeaderName) -> Option<&HeaderValue> {
        self.head.headers.iter().find(|(own, _)| *own == name).map(|(_, value)| value)
    }

    /// The `User-Agent`, or an empty string.
    pub(crate) fn agent(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self.agent_bytes())
    }

    #[inline]
    pub(crate) fn agent_bytes(&self) -> &[u8] {
        self.find_header(&http::header::USER_AGENT).map_or(&[][..], HeaderValue::as_bytes)
    }

    /// A header's value, or an empty string if it is absent or not text.
    pub fn header(&self, name: http::HeaderName) -> &str {
        self.find_header(&name)
            .and_then(|value| str::from_utf8(value.as_bytes()).ok())
            .unwrap_or("")
    }

    pub fn accept(&self) -> &str {
        self.header(http::header::ACCEPT)
    }

    /// Negotiates the response's representation.
    pub(crate) fn representation(&self, offer: Offer) -> Result<Representation, ApiError> {
        let mut representation = negotiation::representation(self.accept(), offer, self.gates())?;
        representation.pretty = self.wants_pretty();
        if let Shape::Table(_) = representation.shape {
            let include = self.query.text("includeObject");
            if !matches!(include, "" | "Metadata" | "Object" | "None") {
                return Err(ApiError::bad_request(format!(
                    "Unable to convert to Table as requested: includeObject: Invalid value: {}: must be 'Metadata', 'Object', 'None', or empty",
                    quoted(include)
                )));
            }
        }
        Ok(representation)
    }

    pub(crate) fn error_representation(&self) -> Representation {
        let chosen = negotiation::representation(self.accept(), Offer::Resource, self.gates())
            .unwrap_or_default();
        // kube-apiserver finds no format for a `Status` as a table, and falls back to JSON.
        let is_table = matches!(chosen.shape, Shape::Table(_));
        Representation {
            encoding: if is_table { negotiation::Encoding::Json } else { chosen.encoding },
            pretty: self.wants_pretty(),
            ..Default::default()
        }
    }

    /// Browsers, curl and wget get indented JSON by default.
    fn wants_pretty(&self) -> bool {
        let agent =
            self.head.headers.get(http::header::USER_AGENT).map_or(&[][..], HeaderValue::as_bytes);
        let is_interactive =
            ["curl", "Wget", "Mozilla/5.0"].iter().any(|name| agent.starts_with(name.as_bytes()));
        self.query.boolean("pretty").unwrap_or(is_interactive)
    }
}

/// kube-apiserver takes no name from the selector of a list whose options it cannot decode.
fn has_valid_list_options(query: &Query) -> bool {
    ["limit", "timeoutSeconds"]
        .iter()
        .all(|name| query.get(name).is_none_or(|text| text.parse::<i64>().is_ok()))
        && LabelSelector::parse(query.text("labelSelector")).is_ok()
}
