//! The credentials that a kubelet may request: tokens and certificates for itself and its pods.

use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::StatusCode;
use mainstay_access::authn::accounts;
use mainstay_access::authz::Attributes;
use mainstay_access::authz::authorizers::all_of;
use mainstay_json::Value;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::pod_references;
use mainstay_kube_base::projection::{Projection, WHOLE};
use mainstay_machinery::feature;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::release::Release;
use mainstay_machinery::status::{ApiError, Named, quoted};
use mainstay_pki::signing;
use mainstay_resources::changes::NODE_RESTRICTIONS;

use super::{Denial, WriteRequest, forbid};

const NODE_SIGNERS: [&str; 2] =
    ["kubernetes.io/kubelet-serving", "kubernetes.io/kube-apiserver-client-kubelet"];

/// From this release on, a kubelet gets pod certificates only from the signers that the pod names.
const RESTRICTS_SIGNERS: Release = Release::new(37);

/// In-tree volume sources and the CSI drivers that they are migrated to.
const MIGRATED_DRIVERS: [(&str, &str); 7] = [
    ("awsElasticBlockStore", "ebs.csi.aws.com"),
    ("azureDisk", "disk.csi.azure.com"),
    ("azureFile", "file.csi.azure.com"),
    ("cinder", "cinder.csi.openstack.org"),
    ("gcePersistentDisk", "pd.csi.storage.gke.io"),
    ("portworxVolume", "pxd.portworx.com"),
    ("vsphereVolume", "csi.vsphere.vmware.com"),
];

/// A kubelet requests node certificates in its own name only.
pub(super) fn signing_request(node: &str, request: &Object) -> Result<(), Denial> {
    if !NODE_SIGNERS.contains(&object::text_at(request, &["spec", "signerName"])) {
        return Ok(());
    }
    let pem = BASE64.decode(object::text_at(request, &["spec", "request"])).unwrap_or_default();
    let expected = format!("system:node:{node}");
    match signing::requested(&pem) {
        Ok(identity) if identity.common_name == expected => Ok(()),
        Ok(_) => forbid(format!("can only create a node CSR with CN={expected}")),
        Err(error) => forbid(format!("unable to parse csr: {error}")),
    }
}

/// A kubelet's token is bound to one of its pods, and has an audience that the pod uses.
pub(super) async fn token(
    request: WriteRequest<'_>,
    node: &str,
    token_request: &Object,
) -> Result<(), Denial> {
    let bound = |field: &str| object::text_at(token_request, &["spec", "boundObjectRef", field]);
    if bound("apiVersion") != "v1" || bound("kind") != "Pod" || bound("name").is_empty() {
        return forbid("node requested token not bound to a pod");
    }
    let uid = bound("uid");
    if uid.is_empty() {
        return forbid("node requested token with a pod binding without a uid");
    }
    let pod = pod_of_token(request, bound("name")).await?;
    if uid != object::uid(&pod) {
        return forbid(format!(
            "the UID in the bound object reference ({uid}) does not match the UID in record. The object might have been deleted and then recreated"
        ));
    }
    if object::text_at(&pod, &["spec", "nodeName"]) != node {
        return forbid("node requested token bound to a pod scheduled on a different node");
    }
    if !request.lister.catalog().gates.has(feature!(ServiceAccountNodeAudienceRestriction)) {
        return Ok(());
    }
    let audience = match object::list_at(token_request, &["spec", "audiences"]) {
        [] => "",
        [audience] => audience.as_str().unwrap_or(""),
        _ => return forbid("node may only request 0 or 1 audiences"),
    };
    match uses_audience(request, &pod, audience).await {
        Ok(true) => Ok(()),
        Ok(false) => authorize_audience(request, audience).await,
        Err(error) => forbid(format!("error validating audience {}: {error}", quoted(audience))),
    }
}

/// The members of a pod that decide on its tokens. The quorum is asked for one that this member lacks.
async fn pod_of_token(request: WriteRequest<'_>, name: &str) -> Result<Object, ApiError> {
    const WANTED: Projection = Projection(&[
        ("metadata", Projection(&[("name", WHOLE), ("namespace", WHOLE), ("uid", WHOLE)])),
        ("spec", Projection(&[("nodeName", WHOLE), ("volumes", WHOLE)])),
    ]);
    if let Some(pod) = accounts::target(request.lister, "pods", &request.target.namespace, name) {
        for read in [Read::Local, Read::Quorum] {
            if let Some(part) = request.lister.part(&pod, read, &WANTED).await? {
                return Ok(part);
            }
        }
    }
    Err(ApiError::not_found(Named { group: "", kind: "pod" }, name))
}

/// An administrator can grant further audiences, for image credential providers for example.
async fn authorize_audience(request: WriteRequest<'_>, audience: &str) -> Result<(), Denial> {
    let attributes = Attributes {
        verb: "request-serviceaccounts-token-audience",
        version: "v1",
        resource: audience,
        namespace: &request.target.namespace,
        name: &request.target.name,
        ..Attributes::default()
    };
    let user = &request.context.user;
    let decision = request.authorize(user, &attributes).await;
    if decision.is_allowed() {
        return Ok(());
    }
    let refusal = |what: &str| match decision.error.as_str() {
        "" => format!("{} is not authorized to request tokens for {what}", user.name),
        error => format!("error authorizing {} to request tokens for {what}: {error}", user.name),
    };
    let audience = format!("audience {}", quoted(audience));
    if request.target.entry.features.includes(NODE_RESTRICTIONS) {
        return forbid(refusal(&audience));
    }
    forbid(format!("{audience} not found in pod spec volume, {}", refusal("this audience")))
}

/// Whether a projected token or the CSI driver of one of the pod's volumes has this audience.
async fn uses_audience(
    request: WriteRequest<'_>,
    pod: &Object,
    audience: &str,
) -> Result<bool, String> {
    let mut errors = Vec::new();
    for volume in pod_references::volumes(pod) {
        let sources = pod_references::projections(volume).iter();
        if sources.map(|source| &source["serviceAccountToken"]).any(|one| is_for(one, audience)) {
            return Ok(true);
        }
        match csi_driver(request, pod, volume).await {
            Ok(Some(driver)) => {
                let requests = object::list_at(&driver, &["spec", "tokenRequests"]);
                if requests.iter().any(|one| is_for(one, audience)) {
                    return Ok(true);
                }
            }
            Ok(None) => {}
            Err(error) => errors.push(error.status().message.clone()),
        }
    }
    if errors.is_empty() { Ok(false) } else { Err(all_of(&errors)) }
}

fn is_for(token: &Value, audience: &str) -> bool {
    token.is_object() && token["audience"].as_str().unwrap_or("") == audience
}

/// The CSIDriver that mounts a volume of the pod, if one does.
async fn csi_driver(
    request: WriteRequest<'_>,
    pod: &Object,
    volume: &Value,
) -> Result<Option<Rc<Object>>, ApiError> {
    let persistent;
    let source = match pod_references::volume_claim(pod, volume) {
        None => volume,
        Some(claim) => {
            let namespace = object::namespace(pod);
            let claim = request.load("", "persistentvolumeclaims", namespace, &claim).await?;
            let name = object::text_at(&claim, &["spec", "volumeName"]);
            persistent = request.load("", "persistentvolumes", "", name).await?;
            persistent.get("spec").unwrap_or(&Value::Null)
        }
    };
    let migrated = MIGRATED_DRIVERS.iter().find(|(field, _)| source[*field].is_object());
    match source["csi"]["driver"].as_str().or(migrated.map(|(_, driver)| *driver)) {
        Some(name) => request.load("storage.k8s.io", "csidrivers", "", name).await.map(Some),
        None => Ok(None),
    }
}

/// Every identity in the request must be that of a pod which runs on the kubelet's node.
pub(super) async fn pod_certificate_request(
    request: WriteRequest<'_>,
    node: &str,
    object: &Object,
) -> Result<(), Denial> {
    let spec = |field: &str| object::text_at(object, &["spec", field]);
    if spec("nodeName") != node {
        return forbid(format!(
            "PodCertificateRequest.Spec.NodeName={}, which is not the requesting node {}",
            quoted(spec("nodeName")),
            quoted(node)
        ));
    }
    let namespace = request.target.namespace.as_str();
    let pod_name = quoted(&format!("{namespace}/{}", spec("podName")));
    let require = |field: &str, actual: &str| {
        if spec(field) == actual {
            Ok(())
        } else {
            forbid(format!(
                "PodCertificateRequest for pod {pod_name} contains {field} ({}) that differs from the running one ({})",
                quoted(spec(field)),
                quoted(actual)
            ))
        }
    };
    // The kubelet tries again after a 500, and the object may only just have been created.
    let load = async |noun: &str, plural: &str, namespace: &str, name: &str| {
        request.load("", plural, namespace, name).await.map_err(|error| {
            let path = quoted(format!("{namespace}/{name}").trim_start_matches('/'));
            let message = format!(
                "while retrieving {noun} {path} named in the PodCertificateRequest: {error}"
            );
            ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "", message)
        })
    };
    require("nodeUID", object::uid(&*load("node", "nodes", "", node).await?))?;
    let pod = load("pod", "pods", namespace, spec("podName")).await?;
    require("podUID", object::uid(&pod))?;
    if object::text_at(&pod, &["spec", "nodeName"]) != node {
        return forbid(format!(
            "pod {pod_name} is not running on node {} named in the PodCertificateRequest",
            quoted(node)
        ));
    }
    if pod_references::is_mirror(&pod) {
        return forbid(format!("pod {pod_name} is a mirror pod"));
    }
    let account = object::text_at(&pod, &["spec", "serviceAccountName"]);
    require("serviceAccountName", account)?;
    let account = load("service account", "serviceaccounts", namespace, account).await?;
    require("serviceAccountUID", object::uid(&account))?;
    let signer = spec("signerName");
    let mut sources = pod_references::volumes(&pod).iter().flat_map(pod_references::projections);
    if request.lister.catalog().gates.release() < RESTRICTS_SIGNERS
        || sources.any(|source| source["podCertificate"]["signerName"] == signer)
    {
        return Ok(());
    }
    // An administrator can grant further signers. A resource's name cannot have a slash.
    let row = &request.target.entry.resource;
    let attributes = Attributes {
        verb: "request-serviceaccounts-podcertificate-signer",
        group: &row.group,
        version: &row.version,
        resource: &signer.replace('/', ":"),
        namespace,
        name: spec("serviceAccountName"),
        ..Attributes::default()
    };
    if request.authorize(&request.context.user, &attributes).await.is_allowed() {
        return Ok(());
    }
    forbid(format!(
        "pod {pod_name} does not mount a podCertificate projected volume for signer {}",
        quoted(signer)
    ))
}
