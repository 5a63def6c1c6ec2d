//! Converts an object whose stored version is no longer served, as the server would have on a read.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use mainstay_credentials::kubeconfig::Endpoint;
use mainstay_json::{Value, json};

use super::api::{Api, Error};
use super::plan::{Item, list, text};
use crate::kube_client::KubeClient;
use crate::report::Losses;

const STRICT: &str = "?fieldValidation=Strict";

/// Returns the object to create, and the query of that request.
pub(super) fn served_form(api: &Api, item: &Item) -> Result<(Value, &'static str), Error> {
    let (served, row) = api.served(item.kind())?;
    let stored = item.kind().0;
    let mut new = item.new.clone();
    if served == stored {
        return Ok((new, ""));
    }
    let name = format!("{}.{}", text(&row["name"]), served.split('/').next().unwrap_or_default());
    let definition =
        api.get(&format!("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}"))?;
    let conversion = definition.as_ref().map(|definition| &definition["spec"]["conversion"]);
    if let Some(conversion) = conversion.filter(|conversion| conversion["strategy"] == "Webhook") {
        let converted = call_webhook(api, &conversion["webhook"], item, &served).map_err(|reason| {
            Error::Other(format!(
                "it was stored as {stored}, and its conversion webhook fails: {reason}. Repair that, or serve {stored} again"
            ))
        })?;
        return Ok((converted, ""));
    }
    new["apiVersion"] = served.as_str().into();
    // The versions may have different fields, and none must be dropped unnoticed.
    Ok((new, STRICT))
}

/// Asks the server which fields it would drop, which it tells even without the namespace. That is an
/// error if a conversion is missing. Otherwise it is a loss, although a read would have dropped them too.
pub(super) fn check_fields(
    api: &Api,
    item: &Item,
    namespace: &str,
    losses: &Losses,
) -> Result<(), Error> {
    let (new, query) = served_form(api, item)?;
    let stored = item.kind().0;
    // Every custom group has a dot.
    if query != STRICT && !stored.contains('.') {
        return Ok(());
    }
    let path = format!("{}{STRICT}&dryRun=All", api.path(item.kind(), namespace, "")?);
    match api.send(Method::POST, &path, &new) {
        Err(Error::Refused(400, reason)) if reason.contains("unknown field") => {
            if query == STRICT {
                return Err(Error::Other(format!(
                    "it was stored as {stored}, and would lose fields: {reason}. Serve {stored} with its conversion again, \
                     or edit and apply what `mainstayctl history -o yaml` prints"
                )));
            }
            losses.add(format!("{item} loses fields that its schema no longer has: {reason}"));
        }
        Err(error @ Error::Unreachable(_)) => return Err(error),
        // Admission may depend on objects that are not back yet.
        _ => {}
    }
    Ok(())
}

fn call_webhook(api: &Api, webhook: &Value, item: &Item, served: &str) -> Result<Value, String> {
    let version = list(&webhook["conversionReviewVersions"])
        .map(text)
        .find(|it| ["v1", "v1beta1"].contains(it));
    let review = json!({
        "apiVersion": format!("apiextensions.k8s.io/{}", version.unwrap_or("v1")), "kind": "ConversionReview",
        "request": {"uid": item.uid(), "desiredAPIVersion": served, "objects": [item.old]},
    });
    let client = &webhook["clientConfig"];
    let service = &webhook["clientConfig"]["service"];
    let reviewed = match client["url"].as_str() {
        Some(url) => {
            let authorities = client["caBundle"].as_str().and_then(|pem| STANDARD.decode(pem).ok());
            let client = KubeClient::new(Endpoint {
                url: url.to_owned(),
                authorities,
                ..Endpoint::default()
            })?;
            let end = if url.ends_with('/') { "/" } else { "" };
            client
                .send(Method::POST, end, Some(&review.to_string()))
                .map_err(|error| error.to_string())?
                .into_body()
        }
        // This machine may be outside the cluster's network.
        None => {
            let [namespace, name, path] =
                ["namespace", "name", "path"].map(|field| text(&service[field]));
            let path = format!(
                "/api/v1/namespaces/{namespace}/services/https:{name}:{}/proxy/{}",
                service["port"],
                path.trim_start_matches('/')
            );
            api.send(Method::POST, &path, &review).map_err(|error| error.to_string())?
        }
    };
    let response = &reviewed["response"];
    let is_converted = |object: &&Value| {
        response["result"]["status"] == "Success"
            && object["apiVersion"] == served
            && object["kind"] == item.kind().1
            && ["name", "namespace", "uid"]
                .into_iter()
                .all(|field| object["metadata"][field] == item.old["metadata"][field])
    };
    let converted =
        list(&response["convertedObjects"]).find(is_converted).and_then(Value::as_object);
    let refusal =
        || format!("it did not return the object: {:?}", text(&response["result"]["message"]));
    Ok(Item::of(converted.ok_or_else(refusal)?.clone()).new)
}
