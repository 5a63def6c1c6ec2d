//! Server-side apply: field ownership, conflicts, and removal of unowned fields.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use kube::{Api, Client, Error};
use serde_json::{Value, json};

pub async fn fields_have_owners(client: Client) {
    let maps: Api<ConfigMap> = Api::default_namespaced(client);
    let apply = async |parameters: PatchParams, data: Value| {
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": data,
            "metadata": {"name": "applied"}});
        maps.patch("applied", &parameters, &Patch::Apply(map)).await
    };
    apply(PatchParams::apply("one"), json!({"a": "1", "b": "1"})).await.expect("a new object");
    let refused = apply(PatchParams::apply("two"), json!({"a": "2"})).await;
    let Err(Error::Api(status)) = refused else { panic!("no conflict: {refused:?}") };
    assert!(status.is_conflict(), "{status:?}");
    let causes = status.details.expect("details").causes;
    assert_eq!(causes[0].field, ".data.a");

    apply(PatchParams::apply("two").force(), json!({"a": "2"})).await.expect("by force");
    let map = apply(PatchParams::apply("one"), json!({})).await.expect("one owns b alone");
    let data = map.data.expect("what two owns");
    assert_eq!(data.into_iter().collect::<Vec<_>>(), [("a".to_owned(), "2".to_owned())]);
    let managers = map.metadata.managed_fields.unwrap_or_default();
    let mut managers: Vec<_> = managers.into_iter().filter_map(|entry| entry.manager).collect();
    managers.sort();
    // Manager `one` still owns the empty `data` map.
    assert_eq!(managers, ["one", "two"]);
}
