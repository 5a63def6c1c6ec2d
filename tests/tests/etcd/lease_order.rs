//! The order in which leases are listed.

use mainstay_proto::lease;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::users::call;

#[test]
fn leases_are_listed_in_the_order_of_their_expiry() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for (id, ttl) in [(1, 9000), (5, 6000), (4, 6000), (3, 6000), (2, 3000)] {
            let grant = lease::LeaseGrantRequest { ttl, id };
            let _: lease::LeaseGrantResponse =
                call(&client, "etcdserverpb.Lease/LeaseGrant", grant).await.unwrap();
        }
        let listed: lease::LeaseLeasesResponse =
            call(&client, "etcdserverpb.Lease/LeaseLeases", lease::LeaseLeasesRequest {})
                .await
                .unwrap();
        assert_eq!(listed.leases.iter().map(|lease| lease.id).collect::<Vec<_>>(), [2, 5, 4, 3, 1]);
    });
}
