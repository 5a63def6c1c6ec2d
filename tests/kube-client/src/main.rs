//! Exercises a cluster with the `kube` crate and its runtime, as a Rust operator would.
//!
//! Arguments: a kubeconfig and the address of the etcd API behind it. Prints `ok ...` for each
//! passing part and panics at the first failure.

mod apply;
mod controller;
mod election;
mod reflector;
mod relay;

use std::time::Duration;

use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};

/// The timeout for asynchronous effects on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(30);

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [kubeconfig, etcd] = arguments.as_slice() else { panic!("KUBECONFIG ETCD_ADDRESS") };
    let kubeconfig = Kubeconfig::read_from(kubeconfig).expect("a kubeconfig");
    let options = KubeConfigOptions::default();
    let config = Config::from_custom_kubeconfig(kubeconfig, &options).await;
    let config = config.expect("what a client needs");
    let client = Client::try_from(config.clone()).expect("a client");

    apply::fields_have_owners(client.clone()).await;
    println!("ok apply");
    reflector::lists_then_watches(&config, etcd).await;
    println!("ok reflector with lists");
    reflector::watches_with_a_list_inside(&config, etcd).await;
    println!("ok reflector with streaming lists");
    election::one_leads_at_a_time(client.clone()).await;
    println!("ok election");
    controller::reconciles(client).await;
    println!("ok controller");
}

/// Polls until the condition holds.
async fn until(what: &str, mut condition: impl AsyncFnMut() -> bool) {
    let waiting = async {
        while !condition().await {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, waiting).await.unwrap_or_else(|_| panic!("not yet: {what}"));
}
