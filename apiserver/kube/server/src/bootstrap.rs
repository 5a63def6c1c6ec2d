//! Creates the objects that every cluster starts with: system namespaces, RBAC roles, priority
//! classes, flow control objects and the `kubernetes` Service. Those that every pod or extension server
//! depends on are created again if they are deleted.

mod addresses;
mod identity_lease;
mod token_tracking;
mod trust;
mod unserved;

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::SharedState;
use crate::limits::{OPTIONAL_OBJECTS_WAIT, SYSTEM_OBJECTS_INTERVAL};
use futures_util::future::{self, try_join_all};
use futures_util::{StreamExt as _, TryStreamExt as _, join, stream};
use mainstay_access::authn::User;
use mainstay_access::authz;
use mainstay_access::authz::reconcile::Step;
use mainstay_admission::allocator::{DEFAULT_RANGE, ranges_of};
use mainstay_controllers::{self as controllers, endpoint_reconciler};
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::write_context::{WriteContext, server_context};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, into_object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_net::readiness::Condition;
use mainstay_resources::address_range::AddressRange;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use crate::fairness;
use crate::server::{Authorities, KubeOptions};

const NAMESPACES: [&str; 4] = ["kube-system", "kube-public", "kube-node-lease", "default"];
/// The ConfigMap in which extension API servers look up the client CAs.
const AUTHENTICATION: &str = "extension-apiserver-authentication";
/// The system priority classes.
const PRIORITIES: [(&str, i64, &str); 2] = [
    (
        "system-cluster-critical",
        2_000_000_000,
        "Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.",
    ),
    (
        "system-node-critical",
        2_000_001_000,
        "Used for system critical pods that must not be moved from their current node.",
    ),
];
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// Roles and bindings written concurrently, so that they share commits.
const RBAC_CONCURRENCY: usize = 32;

/// Creates the missing objects, retrying until it succeeds or the server shuts down.
/// While `keys` fails, this server's CAs are not the cluster's, and are not published.
pub(crate) async fn create_until_done(
    client: &dyn Client,
    options: &KubeOptions,
    keys: Option<&Condition>,
    shared: &SharedState,
    shutdown: &Shutdown,
) {
    loop {
        match create_all(client, options, keys, !options.leaves_endpoints).await {
            Ok(()) => {
                addresses::warn(client, options).await;
                shared.bootstrapped.store(true, Ordering::Release);
                return;
            }
            Err(error) => tracing::warn!(%error, "cannot create the bootstrap objects, retrying"),
        }
        if timer::wait_timeout(RETRY_AFTER, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

/// Restores the server's own objects and renews its Lease until shutdown. As in kube-apiserver, roles and
/// priority classes wait for the next start. `published` are the authorities from before the objects were created.
pub(crate) async fn keep(
    client: &dyn Client,
    options: &KubeOptions,
    keys: Option<&Condition>,
    mut published: Arc<Authorities>,
    shutdown: &Shutdown,
) {
    let mut seen = published.clone();
    let mut was_failing = false;
    loop {
        let rotation = controllers::until(shutdown, || !options.authorities.are(&seen));
        timer::wait_timeout(SYSTEM_OBJECTS_INTERVAL, rotation).await;
        if shutdown.is_requested() {
            return;
        }
        seen = options.authorities.get();
        // Adding alone would leave a retired CA there.
        let is_rotated = !Arc::ptr_eq(&seen, &published);
        let publish = if is_rotated { Publish::anew(client) } else { Publish::Add };
        let publish = publish.unless_failing(keys);
        let publication = publish_client_authentication(client, &seen.config_map, publish).await;
        if publication.is_ok() && publish != Publish::Keep {
            published = seen.clone();
        }
        // One object that cannot be restored must not hold up the others.
        let results = [
            create_namespaces(client).await,
            create_service_cidr(client, options).await,
            create_service(client, options).await,
            publication,
            token_tracking::ensure(client).await,
            identity_lease::renew(client).await,
        ];
        let error = results.into_iter().find_map(Result::err);
        if let Some(error) = error.as_ref().filter(|_| !was_failing) {
            tracing::warn!(%error, "cannot check or restore the system objects, retrying");
        }
        was_failing = error.is_some();
    }
}

async fn create_namespaces(client: &dyn Client) -> Result<(), ApiError> {
    let all = NAMESPACES.map(|name| {
        let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        create(client, "namespaces", "", name, object)
    });
    try_join_all(all).await.map(drop)
}

async fn create_all(
    client: &dyn Client,
    options: &KubeOptions,
    keys: Option<&Condition>,
    announces: bool,
) -> Result<(), ApiError> {
    // Namespaces come first, because namespaced objects need them.
    unless_refused(create_namespaces(client).await)?;
    let access = authz::bootstrap_objects_with(&client.catalog().gates);
    inherit_public_access(client).await?;
    let access = access
        .into_iter()
        .map(|object| async move { unless_disabled(reconcile(client, object).await) });
    let access = stream::iter(access).buffer_unordered(RBAC_CONCURRENCY).try_collect::<()>();
    let priorities = try_join_all(PRIORITIES.map(|(name, value, text)| {
        let class = json!({
            "apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass",
            "metadata": {"name": name}, "value": value, "description": text,
        });
        client.ensure("scheduling.k8s.io", "priorityclasses", "", name, class)
    }));
    let authorities = options.authorities.get();
    let service = async {
        unless_refused(create_service(client, options).await)?;
        if !announces {
            return Ok(());
        }
        let mut observer = endpoint_reconciler::LeaseObserver::default();
        endpoint_reconciler::announce(client, options.advertise_address, &mut observer).await
    };
    // `keep` repeats these, and reports their errors.
    let optional = future::join(token_tracking::ensure(client), identity_lease::renew(client));
    // These mostly wait for the disk, so they run concurrently.
    let (access, priorities, flows, published, service, range, _, ()) = join!(
        access,
        priorities,
        fairness::bootstrap::ensure(client),
        publish_client_authentication(
            client,
            &authorities.config_map,
            Publish::anew(client).unless_failing(keys)
        ),
        service,
        create_service_cidr(client, options),
        timer::wait_timeout(OPTIONAL_OBJECTS_WAIT, optional),
        unserved::warn(client),
    );
    unless_disabled(priorities.map(drop)).and(access).and(unless_disabled(flows))?;
    [published, service, range].into_iter().try_for_each(unless_refused)
}

/// A resource that `--runtime-config` disables needs no objects.
fn unless_disabled(result: Result<(), ApiError>) -> Result<(), ApiError> {
    match result {
        Err(error) if error == ApiError::no_such_path() => Ok(()),
        result => result,
    }
}

/// For objects that are written again while the server runs. A webhook or policy that refuses them must not
/// keep the server from becoming ready, or nobody could reach it to repair that.
fn unless_refused(result: Result<(), ApiError>) -> Result<(), ApiError> {
    let Err(error) = result else { return Ok(()) };
    let status = error.status();
    let is_refusal = (error.code().is_client_error() && status.reason != "Conflict")
        || error.is_from(Origin::AdmissionWebhook);
    if !is_refusal {
        return Err(error);
    }
    tracing::warn!(%error, "a system object was refused; starting without it, and retrying");
    Ok(())
}

/// The ranges of the default ServiceCIDR. Empty if it does not exist.
async fn stored_ranges(client: &dyn Client) -> Result<Vec<AddressRange>, ApiError> {
    let found = find(client, "networking.k8s.io", "servicecidrs", "", DEFAULT_RANGE).await?;
    Ok(found.as_ref().map(ranges_of).unwrap_or_default())
}

/// The cluster IP of the `kubernetes` Service.
pub(crate) async fn service_address(client: &dyn Client) -> Option<IpAddr> {
    let service = find(client, "", "services", "default", "kubernetes").await.ok()??;
    object::text_at(&service, &["spec", "clusterIP"]).parse().ok()
}

async fn find(
    client: &dyn Client,
    group: &str,
    plural: &str,
    namespace: &str,
    name: &str,
) -> Result<Option<object::Object>, ApiError> {
    let Some(entry) = client.catalog().entry(group, "v1", plural) else { return Ok(None) };
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    };
    Ok(client.find(&target).await?.map(|(object, _)| object))
}

/// Creates the `kubernetes` Service, at the first address of the default ServiceCIDR.
async fn create_service(client: &dyn Client, options: &KubeOptions) -> Result<(), ApiError> {
    let range = stored_ranges(client).await?.first().copied();
    let address = range.unwrap_or(options.service_addresses.first).address(0).to_string();
    let mut service = json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {
            "name": "kubernetes", "namespace": "default",
            "labels": {"component": "apiserver", "provider": "kubernetes"},
        },
        "spec": {
            "type": "ClusterIP", "clusterIP": address, "ipFamilyPolicy": "SingleStack",
            "ports": [{
                "name": "https", "port": 443, "protocol": "TCP",
                "targetPort": options.advertise_address.port(),
            }],
        },
    });
    if let Some(port) = options.registry.own_node_port {
        service["spec"]["type"] = "NodePort".into();
        service["spec"]["ports"][0]["nodePort"] = port.into();
    }
    let created = create(client, "services", "default", "kubernetes", service).await;
    // If another server was quicker, the address is taken before the name is found to be.
    if created.is_err() && service_address(client).await.is_some() {
        return Ok(());
    }
    created
}

async fn create_service_cidr(client: &dyn Client, options: &KubeOptions) -> Result<(), ApiError> {
    let ranges = options.service_addresses.iter().map(|range| range.to_string());
    let ranges: Vec<String> = ranges.collect();
    let range = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
        "metadata": {"name": "kubernetes"},
        "spec": {"cidrs": ranges},
    });
    client.ensure("networking.k8s.io", "servicecidrs", "", "kubernetes", range).await?;
    complete_service_cidr(client, &ranges).await
}

/// What happens to the CAs and names that are published already.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Publish {
    Replace,
    /// They stay, since another server may have other flags.
    Add,
    /// They stay, and this server's are not added.
    Keep,
}

impl Publish {
    /// The members of a cluster share their CAs. Servers on an external etcd need not.
    fn anew(client: &dyn Client) -> Publish {
        if client.shares_authorities() { Publish::Replace } else { Publish::Add }
    }

    fn unless_failing(self, keys: Option<&Condition>) -> Publish {
        if keys.is_some_and(|keys| keys.result().is_err()) { Publish::Keep } else { self }
    }
}

/// Publishes the client CAs, which may have changed since the last start.
async fn publish_client_authentication(
    client: &dyn Client,
    published: &[(&'static str, String)],
    publish: Publish,
) -> Result<(), ApiError> {
    let entry =
        client.catalog().entry("", "v1", "configmaps").ok_or_else(ApiError::no_such_path)?;
    let target = Target {
        entry: entry.clone(),
        namespace: "kube-system".into(),
        name: AUTHENTICATION.into(),
        subresource: "".into(),
    };
    let data: object::Object =
        published.iter().map(|(key, text)| ((*key).to_owned(), text.as_str().into())).collect();
    let object = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": AUTHENTICATION, "namespace": "kube-system"}, "data": data.clone(),
    });
    // Another server may create it first, so it is read after that.
    if client.find(&target).await?.is_none() {
        create(client, "configmaps", "kube-system", AUTHENTICATION, object).await?;
    }
    if publish == Publish::Keep {
        return Ok(());
    }
    let (mut existing, _) = client.lister().load(&target).await?;
    let others = object::map(&existing, "data").filter(|stored| **stored != data);
    let data = match others.filter(|_| publish == Publish::Add) {
        Some(others) => trust::merged(others, &data, Now::new(timer::wall_clock())),
        None => data,
    };
    if object::map(&existing, "data").map_or(data.is_empty(), |stored| *stored == data) {
        return Ok(());
    }
    existing.insert("data", data.into());
    client.update(&target, existing, &server_context()).await
}

/// Adds a second IP family that `ranges` has gained to the default ServiceCIDR, and sets its `Ready`
/// condition, as kube-apiserver does.
async fn complete_service_cidr(client: &dyn Client, ranges: &[String]) -> Result<(), ApiError> {
    let entry = client.catalog().entry("networking.k8s.io", "v1", "servicecidrs");
    let target = Target {
        entry: entry.ok_or_else(ApiError::no_such_path)?.clone(),
        namespace: "".into(),
        name: "kubernetes".into(),
        subresource: "status".into(),
    };
    let found = client.find(&target).await?;
    let Some((mut range, _)) = found.filter(|(range, _)| !object::is_being_deleted(range)) else {
        return Ok(());
    };
    let has_condition = !object::list_at(&range, &["status", "conditions"]).is_empty();
    if let ([stored], [first, _]) = (object::list_at(&range, &["spec", "cidrs"]), ranges)
        && stored == first.as_str()
    {
        range.insert("spec", json!({"cidrs": ranges}));
        let whole = Target { subresource: "".into(), ..target.clone() };
        // A policy that forbids the change must not keep the server from starting.
        if let Err(error) = client.update(&whole, range, &server_context()).await {
            tracing::warn!(%error, "cannot add the second IP family to the ServiceCIDR kubernetes");
        }
    }
    if has_condition {
        return Ok(());
    }
    let now = Now::new(timer::wall_clock());
    let context = WriteContext {
        options: WriteOptions { force: true, ..WriteOptions::default() },
        field_manager: "kubernetes-service-cidr-controller".to_owned(),
        now,
        warnings: Default::default(),
        user: User::server().into(),
    };
    let status = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
        "metadata": {"name": "kubernetes"},
        "status": {"conditions": [{
            "type": "Ready", "status": "True", "lastTransitionTime": now.seconds(),
            "message": "Kubernetes default Service CIDR is ready",
        }]},
    });
    let body = status.to_string();
    client.apply(&target, body.as_bytes(), &context).await
}

/// A missing binding of `system:public-info-viewer` starts as a copy of that of `system:discovery`, so that a
/// cluster which has locked anonymous users out of both stays closed.
async fn inherit_public_access(client: &dyn Client) -> Result<(), ApiError> {
    const NAME: &str = "system:public-info-viewer";
    let group = authz::sync::GROUP;
    let plural = "clusterrolebindings";
    let Some(source) = find(client, group, plural, "", "system:discovery").await? else {
        return Ok(());
    };
    let mut metadata = into_object(json!({"name": NAME}));
    for field in ["labels", "annotations"] {
        object::metadata(&source).inspect(|own| object::copy_field(own, &mut metadata, field));
    }
    let binding = json!({
        "apiVersion": format!("{group}/v1"), "kind": "ClusterRoleBinding", "metadata": metadata,
        "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": NAME},
        "subjects": object::list(&source, "subjects"),
    });
    client.ensure(group, plural, "", NAME, binding).await
}

/// Creates a role or binding, or adds the rules and subjects that it lacks.
async fn reconcile(client: &dyn Client, expected: Value) -> Result<(), ApiError> {
    let expected = into_object(expected);
    let plural = format!("{}s", object::text(&expected, "kind").to_lowercase());
    let entry = client.catalog().entry(authz::sync::GROUP, "v1", &plural);
    let target = Target {
        entry: entry.ok_or_else(ApiError::no_such_path)?.clone(),
        namespace: object::namespace(&expected).into(),
        name: object::name(&expected).into(),
        subresource: "".into(),
    };
    if let Some((existing, _)) = client.find(&target).await? {
        match authz::reconcile::step(&existing, &expected) {
            Step::Nothing => return Ok(()),
            Step::Update(new) => {
                return client.update(&target, new, &server_context()).await;
            }
            Step::Replace => {
                let now = Now::new(timer::wall_clock());
                client.delete(&target, &DeleteOptions::default(), now).await?;
            }
        }
    }
    match client.create(&target, expected, &server_context()).await {
        Err(error) if error.status().reason == "AlreadyExists" => Ok(()),
        result => result,
    }
}

async fn create(
    client: &dyn Client,
    plural: &str,
    namespace: &str,
    name: &str,
    object: Value,
) -> Result<(), ApiError> {
    client.ensure("", plural, namespace, name, object).await
}
