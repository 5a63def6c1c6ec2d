//! The requests that admission sends to webhooks.

use mainstay_admission::Admission;
use mainstay_admission::extension::attributes::{AdmissionRequest, Operation, VersionedObjects};
use mainstay_admission::webhook::hook::ReviewVersion;
use mainstay_admission::webhook::review::review_request;
use mainstay_json::json;
use mainstay_machinery::object::into_object;

use super::tests::World;

#[test]
fn reviews_and_policies_share_the_trees_of_a_request() {
    let world = World::new();
    let target = world.target("", "pods", "");
    let context = world.context();
    let admission: &Admission = &world.0.admission;
    let mut request = AdmissionRequest::new(
        admission,
        Operation::Create,
        &target,
        &context.user,
        &context.warnings,
    );
    request.options = json!({"kind": "CreateOptions"});
    let first = request.request(&target.entry);
    assert!(first.is_identical(&request.request(&target.entry)));

    request.name = "generated".to_owned();
    let pod = into_object(json!({"kind": "Pod"}));
    let versioned =
        VersionedObjects { entry: target.entry.clone(), new: Some(pod.clone()), old: None };
    let review = review_request(ReviewVersion::V1, "u", &request, &versioned);
    assert!(review["request"]["object"].as_object().unwrap().is_identical(&pod));
    assert_eq!(review["request"]["name"], "generated");
    assert_eq!(
        review["request"]["resource"],
        json!({"group": "", "version": "v1", "resource": "pods"})
    );
}
