//! The parts of FlowSchemas and PriorityLevelConfigurations that this crate uses.
//! `flowcontrol.apiserver.k8s.io/v1` specs deserialize into these types.

use std::sync::Arc;

use serde::{Deserialize, Deserializer};

/// The level that is never limited.
pub const EXEMPT: &str = "exempt";
/// The name of the fallback schema and of its level.
pub const CATCH_ALL: &str = "catch-all";

/// Assigns matching requests to a priority level.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct FlowSchemaSpec {
    pub priority_level_configuration: Reference,
    /// Schemas with lower values are tried first.
    pub matching_precedence: i32,
    pub distinguisher_method: Option<DistinguisherMethod>,
    /// Shared, since every change of the configuration copies all specs.
    #[serde(deserialize_with = "shared")]
    pub rules: Arc<[Rule]>,
}

fn shared<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<[Rule]>, D::Error> {
    Vec::deserialize(deserializer).map(Arc::from)
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(default)]
pub struct Reference {
    pub name: String,
}

/// How a schema's requests are divided into flows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct DistinguisherMethod {
    #[serde(rename = "type")]
    pub kind: Distinguisher,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub enum Distinguisher {
    ByUser,
    ByNamespace,
}

/// Matches a request from one of the subjects that matches one of the rules.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Rule {
    pub subjects: Vec<Subject>,
    pub resource_rules: Vec<ResourceRule>,
    pub non_resource_rules: Vec<PathRule>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "kind")]
pub enum Subject {
    User {
        user: Reference,
    },
    Group {
        group: Reference,
    },
    ServiceAccount {
        #[serde(rename = "serviceAccount")]
        account: Account,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(default)]
pub struct Account {
    pub namespace: String,
    pub name: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ResourceRule {
    pub verbs: Vec<String>,
    pub api_groups: Vec<String>,
    pub resources: Vec<String>,
    /// Whether the rule also matches requests without a namespace.
    pub cluster_scope: bool,
    pub namespaces: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(default)]
pub struct PathRule {
    pub verbs: Vec<String>,
    #[serde(rename = "nonResourceURLs")]
    pub paths: Vec<String>,
}

/// The concurrency of a priority level, and its response to excess requests.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "type")]
pub enum LevelSpec {
    Exempt {
        #[serde(default)]
        exempt: ExemptLevel,
    },
    Limited {
        limited: LimitedLevel,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ExemptLevel {
    pub nominal_concurrency_shares: u32,
    pub lendable_percent: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LimitedLevel {
    #[serde(default = "default_shares")]
    pub nominal_concurrency_shares: u32,
    #[serde(default)]
    pub lendable_percent: u32,
    /// `None` allows borrowing up to the server's limit.
    #[serde(default)]
    pub borrowing_limit_percent: Option<u32>,
    pub limit_response: LimitResponse,
}

fn default_shares() -> u32 {
    30
}

/// What happens to requests that cannot run immediately.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "type")]
pub enum LimitResponse {
    Reject,
    Queue { queuing: Queuing },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Queuing {
    #[serde(default = "default_queues")]
    pub queues: u32,
    /// The number of queues that a flow may use.
    #[serde(default = "default_hand")]
    pub hand_size: u32,
    #[serde(default = "default_length")]
    pub queue_length_limit: u32,
}

fn default_queues() -> u32 {
    64
}

fn default_hand() -> u32 {
    8
}

fn default_length() -> u32 {
    50
}

impl LevelSpec {
    pub fn is_exempt(&self) -> bool {
        matches!(self, LevelSpec::Exempt { .. })
    }

    pub(crate) fn shares(&self) -> u32 {
        match self {
            LevelSpec::Exempt { exempt } => exempt.nominal_concurrency_shares,
            LevelSpec::Limited { limited } => limited.nominal_concurrency_shares,
        }
    }

    pub(crate) fn lendable_percent(&self) -> u32 {
        match self {
            LevelSpec::Exempt { exempt } => exempt.lendable_percent,
            LevelSpec::Limited { limited } => limited.lendable_percent,
        }
    }

    pub(crate) fn borrowing_limit_percent(&self) -> Option<u32> {
        match self {
            LevelSpec::Exempt { .. } => None,
            LevelSpec::Limited { limited } => limited.borrowing_limit_percent,
        }
    }

    pub(crate) fn queuing(&self) -> Option<Queuing> {
        match self {
            LevelSpec::Limited {
                limited: LimitedLevel { limit_response: LimitResponse::Queue { queuing }, .. },
            } => Some(*queuing),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_read_as_the_api_has_them() {
        let level = serde_json::json!({
            "type": "Limited",
            "limited": {
                "nominalConcurrencyShares": 40, "lendablePercent": 25,
                "limitResponse": {"type": "Queue", "queuing": {
                    "queues": 64, "handSize": 6, "queueLengthLimit": 50,
                }},
            },
        });
        let level: LevelSpec = serde_json::from_value(level).unwrap();
        assert_eq!((level.shares(), level.lendable_percent()), (40, 25));
        let queuing = Queuing { queues: 64, hand_size: 6, queue_length_limit: 50 };
        assert_eq!(level.queuing(), Some(queuing));
        let schema = serde_json::json!({
            "priorityLevelConfiguration": {"name": "system"}, "matchingPrecedence": 500,
            "distinguisherMethod": {"type": "ByUser"},
            "rules": [{
                "subjects": [
                    {"kind": "Group", "group": {"name": "g"}},
                    {"kind": "ServiceAccount", "serviceAccount": {"namespace": "n", "name": "*"}},
                ],
                "resourceRules": [{"verbs": ["*"], "apiGroups": [""], "resources": ["pods"],
                                   "clusterScope": true}],
                "nonResourceRules": [{"verbs": ["get"], "nonResourceURLs": ["/healthz"]}],
            }],
        });
        let schema: FlowSchemaSpec = serde_json::from_value(schema).unwrap();
        assert_eq!(schema.rules[0].subjects.len(), 2);
        assert_eq!(schema.rules[0].non_resource_rules[0].paths, ["/healthz"]);
    }
}
