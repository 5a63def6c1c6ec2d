//! `exec`, `attach` and `portforward`: proxies the client's SPDY or WebSocket connection to the
//! kubelet.

use http::StatusCode;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::ApiError;
use mainstay_net::BoxedBody;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::forward::{Upstream, forward};
use super::locate::load;
use super::{ProxyRequest, translate};
use crate::response::HttpResponse;

pub(super) async fn serve(
    request: &ProxyRequest<'_>,
    body: BoxedBody,
) -> Result<HttpResponse, ApiError> {
    let target = &request.target;
    let query = &request.call.query;
    let reader = &request.kube.reader;
    let pod = load(reader, "pods", &target.namespace, &target.name).await?;
    let namespace = &target.namespace;
    let name = &target.name;
    let (path, parameters) = match target.subresource.as_str() {
        "portforward" => (format!("/portForward/{namespace}/{name}"), ports(query)?),
        action => {
            let container = container(&pod, query.text("container"))?;
            let path = format!("/{action}/{namespace}/{name}/{container}");
            (path, streams(query, action == "exec"))
        }
    };
    let node = object::text_at(&pod, &["spec", "nodeName"]);
    if node.is_empty() {
        return Err(ApiError::bad_request(format!("pod {name} does not have a host assigned")));
    }
    let node = load(reader, "nodes", "", node).await?;
    let kubelet = request.kube.kubelets.of_node(&node)?;
    let upstream = Upstream {
        scheme: "https",
        authority: kubelet.authority(),
        route: kubelet.route,
        path,
        query: Some(encode(&parameters)).filter(|query| !query.is_empty()),
        must_upgrade: true,
        ..Upstream::default()
    };
    let pass_through =
        |upstream| forward(request.kube, request.call, request.connection, upstream, body);
    let is_port_forward = target.subresource == "portforward";
    let Some(protocol) = translate::protocol(&request.call.head.headers, is_port_forward) else {
        return pass_through(upstream).await;
    };
    match speaks_websocket(&node) {
        Some(true) => return pass_through(upstream).await,
        Some(false) => {}
        None => {
            // A kubelet refuses a subprotocol that it does not know with 403.
            let response = pass_through(upstream.clone()).await?;
            if response.status() != StatusCode::FORBIDDEN {
                return Ok(response);
            }
        }
    }
    Box::pin(translate::serve(request, &upstream, protocol)).await
}

/// Whether a node's kubelet takes kubectl's WebSocket subprotocols; `None` if it has not reported.
fn speaks_websocket(node: &Object) -> Option<bool> {
    let features = object::list_at(node, &["status", "declaredFeatures"]);
    let is_declared = features.iter().any(|name| name == "ExtendWebSocketsToKubelet");
    let has_reported = !object::text_at(node, &["status", "nodeInfo", "kubeletVersion"]).is_empty();
    (is_declared || has_reported).then_some(is_declared)
}

/// The named container, or the pod's only one.
pub(super) fn container<'a>(pod: &'a Object, requested: &'a str) -> Result<&'a str, ApiError> {
    let names = |field: &str| -> Vec<&str> {
        let containers = object::list_at(pod, &["spec", field]).iter();
        containers.filter_map(|one| one["name"].as_str()).collect()
    };
    let all = [names("initContainers"), names("containers"), names("ephemeralContainers")].concat();
    let pod_name = object::name(pod);
    if !requested.is_empty() {
        return if all.contains(&requested) {
            Ok(requested)
        } else {
            Err(ApiError::bad_request(format!(
                "container {requested} is not valid for pod {pod_name}"
            )))
        };
    }
    let must = format!("a container name must be specified for pod {pod_name}");
    match names("containers")[..] {
        [only] => Ok(only),
        [] => Err(ApiError::bad_request(must)),
        _ => Err(ApiError::bad_request(format!("{must}, choose one of: [{}]", all.join(" ")))),
    }
}

type Parameters = Vec<(&'static str, String)>;

/// The kubelet's parameters for the requested streams, sorted by name.
fn streams(query: &Query, has_command: bool) -> Parameters {
    let mut parameters = Parameters::new();
    if has_command {
        parameters.extend(query.all("command").map(|word| ("command", word.to_owned())));
    }
    for (theirs, ours) in
        [("error", "stderr"), ("input", "stdin"), ("output", "stdout"), ("tty", "tty")]
    {
        if query.boolean(ours).unwrap_or(false) {
            parameters.push((theirs, "1".to_owned()));
        }
    }
    parameters
}

/// WebSocket clients list ports in the query; SPDY clients name them in each stream.
fn ports(query: &Query) -> Result<Parameters, ApiError> {
    let mut ports = Vec::new();
    for port in query.all("ports").flat_map(|ports| ports.split(',')) {
        let port: i32 = port.parse().map_err(|_| {
            ApiError::bad_request(format!("strconv.ParseInt: parsing \"{port}\": invalid syntax"))
        })?;
        ports.push(port.to_string());
    }
    Ok(if ports.is_empty() { Vec::new() } else { vec![("port", ports.join(","))] })
}

/// Form-encodes a query.
pub(super) fn encode(parameters: &[(&str, String)]) -> String {
    let pairs = parameters.iter().map(|(name, value)| format!("{name}={}", escape(value)));
    pairs.collect::<Vec<_>>().join("&")
}

fn escape(text: &str) -> String {
    const ESCAPED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~').remove(b' ');
    utf8_percent_encode(text, ESCAPED).to_string().replace(' ', "+")
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_container_is_named_or_the_only_one() {
        let pod = |names: &[&str]| {
            let containers: Vec<_> = names.iter().map(|name| json!({ "name": name })).collect();
            into_object(json!({
                "metadata": {"name": "p"},
                "spec": {"initContainers": [{"name": "i"}], "containers": containers},
            }))
        };
        for (names, requested, expected) in [
            (&["a"][..], "", Ok("a")),
            (&["a"], "i", Ok("i")),
            (&["a", "b"], "b", Ok("b")),
            (&["a", "b"], "c", Err("container c is not valid for pod p")),
            (
                &["a", "b"],
                "",
                Err("a container name must be specified for pod p, choose one of: [i a b]"),
            ),
            (&[], "", Err("a container name must be specified for pod p")),
        ] {
            let pod = pod(names);
            let found = container(&pod, requested).map_err(|error| error.to_string());
            assert_eq!(found, expected.map_err(str::to_owned));
        }
    }

    #[test]
    fn the_kubelet_has_its_own_names() {
        let query =
            Query::parse("command=sh&command=-c&command=a+b%26c&stdin=true&stdout=1&tty=false");
        assert_eq!(
            encode(&streams(&query, true)),
            "command=sh&command=-c&command=a+b%26c&input=1&output=1"
        );
        assert_eq!(encode(&streams(&query, false)), "input=1&output=1");
        let query = Query::parse("ports=80&ports=81,82");
        assert_eq!(encode(&ports(&query).unwrap()), "port=80%2C81%2C82");
        assert!(ports(&Query::parse("ports=x")).is_err());
    }
}
