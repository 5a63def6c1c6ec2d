//! A sample operator that maintains a ConfigMap for each custom object and cleans up with a
//! finalizer.

use std::sync::Arc;

use futures_util::StreamExt;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use kube::runtime::controller::{Action, Controller};
use kube::runtime::finalizer::{self, Event, finalizer};
use kube::runtime::wait::{await_condition, conditions};
use kube::runtime::watcher;
use kube::{Api, Client, CustomResource, CustomResourceExt, Resource, ResourceExt};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{TIMEOUT, until};

#[derive(CustomResource, Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[kube(group = "example.com", version = "v1", kind = "Greeting", namespaced)]
#[kube(status = "GreetingStatus")]
pub struct GreetingSpec {
    #[schemars(length(min = 1))]
    text: String,
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
pub struct GreetingStatus {
    said: String,
}

const MANAGER: &str = "greeter";

pub async fn reconciles(client: Client) {
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let name = Greeting::crd_name();
    let definition = Patch::Apply(Greeting::crd());
    definitions.patch(name, &PatchParams::apply(MANAGER), &definition).await.expect("a definition");
    let established = await_condition(definitions, name, conditions::is_crd_established());
    tokio::time::timeout(TIMEOUT, established).await.expect("in time").expect("established");

    let greetings: Api<Greeting> = Api::default_namespaced(client.clone());
    let maps: Api<ConfigMap> = Api::default_namespaced(client.clone());
    // Each of the server's cores learns of the definition on its own.
    until("it is served", async || greetings.list(&Default::default()).await.is_ok()).await;
    let running = Controller::new(greetings.clone(), watcher::Config::default())
        .owns(maps.clone(), watcher::Config::default())
        .run(reconcile, |_, _, _| Action::requeue(std::time::Duration::from_secs(1)), client.into())
        .for_each(|_| std::future::ready(()));
    let running = tokio::spawn(running);

    let wrong = Greeting::new("hello", GreetingSpec { text: String::new() });
    let refused = greetings.create(&PostParams::default(), &wrong).await;
    assert!(refused.is_err_and(|error| error.to_string().contains("spec.text")), "by its schema");
    let hello = Greeting::new("hello", GreetingSpec { text: "good day".to_owned() });
    greetings.create(&PostParams::default(), &hello).await.expect("a new object");
    let wait_for_text = async |name: &str, text: &str| {
        until(text, async || {
            let map = maps.get_opt(name).await.expect("a response");
            map.and_then(|map| map.data?.remove("text")).as_deref() == Some(text)
        })
        .await;
    };
    wait_for_text("hello", "good day").await;
    let patch = Patch::Merge(json!({"spec": {"text": "good night"}}));
    greetings.patch("hello", &PatchParams::default(), &patch).await.expect("a change");
    wait_for_text("hello", "good night").await;
    until("its status", async || {
        let status = greetings.get("hello").await.expect("the object").status;
        status.is_some_and(|status| status.said == "good night")
    })
    .await;
    maps.delete("hello", &DeleteParams::default()).await.expect("an end");
    wait_for_text("hello", "good night").await;

    greetings.delete("hello", &DeleteParams::default()).await.expect("an end");
    wait_for_text("goodbye", "good night").await;
    until("the end of the object and of what it owns", async || {
        greetings.get_opt("hello").await.expect("a response").is_none()
            && maps.get_opt("hello").await.expect("a response").is_none()
    })
    .await;
    running.abort();
}

async fn reconcile(
    greeting: Arc<Greeting>,
    client: Arc<Client>,
) -> Result<Action, finalizer::Error<kube::Error>> {
    let greetings: Api<Greeting> = Api::default_namespaced(Client::clone(&client));
    let maps: Api<ConfigMap> = Api::default_namespaced(Client::clone(&client));
    let apply = PatchParams::apply(MANAGER).force();
    finalizer(&greetings, "example.com/goodbye", greeting, async |event| {
        match event {
            Event::Apply(greeting) => {
                let name = greeting.name_any();
                let text = &greeting.spec.text;
                let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"text": text},
                    "metadata": {"name": name,
                        "ownerReferences": [greeting.controller_owner_ref(&())]}});
                maps.patch(&name, &apply, &Patch::Apply(map)).await?;
                let status = Patch::Merge(json!({"status": {"said": text}}));
                greetings.patch_status(&name, &PatchParams::default(), &status).await?;
            }
            Event::Cleanup(greeting) => {
                let map = json!({"apiVersion": "v1", "kind": "ConfigMap",
                    "metadata": {"name": "goodbye"}, "data": {"text": greeting.spec.text}});
                maps.patch("goodbye", &apply, &Patch::Apply(map)).await?;
            }
        }
        Ok(Action::await_change())
    })
    .await
}
