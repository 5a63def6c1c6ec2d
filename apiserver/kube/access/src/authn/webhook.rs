//! The token webhook authenticator, which sends a `TokenReview`.

use std::collections::BTreeMap;
use std::time::Duration;

use mainstay_json::{Value, json};
use mainstay_kube_base::webhook::Reviewer;
use mainstay_net::client::Client;
use mainstay_runtime::timing::{self, Stage};

use super::User;
use super::bearer::{Authenticated, TokenResult};

/// The webhook and the time for which its responses are cached.
#[derive(Debug, Clone)]
pub struct TokenWebhook {
    pub reviewer: Reviewer,
    /// The review's version: `v1` or `v1beta1`.
    pub version: String,
    pub kept_for: Duration,
}

impl TokenWebhook {
    /// `own` are this server's audiences, which apply when the response names none.
    pub(super) async fn authenticate(
        &self,
        client: &Client,
        token: &str,
        audiences: &[String],
        own: &[String],
    ) -> TokenResult {
        let _stage = timing::enter(Stage::Authentication);
        let review = json!({
            "apiVersion": format!("authentication.k8s.io/{}", self.version), "kind": "TokenReview",
            "metadata": {}, "spec": {"token": token, "audiences": audiences},
        });
        let response = self.reviewer.review(client, &review).await?;
        read(&response["status"], audiences, own)
    }
}

fn texts(value: &Value) -> Vec<String> {
    let list = value.as_array().into_iter().flatten();
    list.filter_map(Value::as_str).map(str::to_owned).collect()
}

fn read(status: &Value, audiences: &[String], own: &[String]) -> TokenResult {
    if status["authenticated"] != true {
        return match status["error"].as_str().unwrap_or("") {
            "" => Ok(None),
            error => Err(error.to_owned()),
        };
    }
    let mut given = texts(&status["audiences"]);
    if given.is_empty() {
        given = own.to_vec();
    }
    given.retain(|audience| audiences.contains(audience));
    if given.is_empty() {
        return Ok(None);
    }
    let text = |name: &str| status["user"][name].as_str().unwrap_or("").to_owned();
    let extra: BTreeMap<String, Vec<String>> = (status["user"]["extra"].as_object().into_iter())
        .flatten()
        .map(|(key, values)| (key.to_string(), texts(values)))
        .collect();
    let groups = texts(&status["user"]["groups"]);
    let user = User { name: text("username"), uid: text("uid"), groups, extra };
    Ok(Some(Authenticated { user: user.known(), audiences: given }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn responses_are_interpreted() {
        let own = ["a".to_owned()];
        let other = ["b".to_owned()];
        let alice = json!({"username": "alice", "groups": ["dev"], "extra": {"x": ["y"]}});
        let status = json!({"authenticated": true, "user": alice});
        let known = read(&status, &own, &own).expect("a response").expect("somebody");
        assert_eq!(known.user.name, "alice");
        assert_eq!(known.user.groups, ["dev", "system:authenticated"]);
        assert_eq!(read(&status, &other, &own), Ok(None), "for somebody else");
        assert_eq!(read(&json!({"authenticated": false}), &own, &own), Ok(None));
        assert_eq!(read(&json!({"error": "x"}), &own, &own), Err("x".to_owned()));
        let elsewhere = json!({"authenticated": true, "audiences": ["b"], "user": {}});
        assert_eq!(read(&elsewhere, &own, &own), Ok(None));
    }
}
