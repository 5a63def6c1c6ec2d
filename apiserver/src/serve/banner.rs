//! The announcement that the server is ready.

use std::io::Write as _;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::Sender;

use mainstay_flags::config::{Apiserver, Kubernetes, Member, Serves};
use mainstay_net::listen_url::ListenUrl;
use mainstay_net::log;
use mainstay_runtime::signal::Shutdown;

use super::admin_env::{self, absolute};
use super::{ServeError, Started, notify};

/// Announces readiness once all cores are serving.
#[derive(Default)]
pub(super) struct Banner {
    ready_cores: AtomicUsize,
    failure: OnceLock<String>,
    /// Replaces the announcement, for a server that is embedded in another program.
    on_ready: Option<Sender<Started>>,
}

impl Banner {
    pub(super) fn new(on_ready: Option<Sender<Started>>) -> Banner {
        Banner { on_ready, ..Banner::default() }
    }

    /// A shutdown ends the waits of the startup too, and then nothing is announced.
    pub(super) fn core_is_ready(
        &self,
        shutdown: &Shutdown,
        cores: usize,
        text: &str,
        started: impl FnOnce() -> Option<Started>,
    ) {
        if self.ready_cores.fetch_add(1, Ordering::AcqRel) + 1 != cores || shutdown.is_announced() {
            return;
        }
        if let Some(sender) = &self.on_ready {
            let _abandoned = started().map(|started| sender.send(started));
            return;
        }
        tracing::info!(version = env!("CARGO_PKG_VERSION"), cores, "serving client requests");
        // Whoever waits for the banner then finds the startup's warnings in the log.
        log::flush();
        // A closed standard output must not stop the server.
        let mut output = std::io::stdout().lock();
        let _lost = output.write_all(text.as_bytes()).and_then(|()| output.flush());
        notify::notify(notify::READY);
    }

    /// Stops the server. Of several failures, the first is reported.
    pub(super) fn fail(&self, shutdown: &Shutdown, failure: String) {
        let _first = self.failure.set(failure);
        shutdown.request();
    }

    /// How the server has ended.
    pub(super) fn result(&self) -> Result<(), ServeError> {
        self.failure.get().cloned().map_or(Ok(()), |failure| Err(ServeError::Startup(failure)))
    }
}

/// The text for a server with a store. Writes the `admin.env` that it names.
pub(super) fn of_member(config: &Member, kubeconfig: Option<&Path>) -> String {
    let etcd = &config.etcd;
    let listed =
        |urls: Vec<&ListenUrl>| Vec::from_iter(urls.iter().map(ToString::to_string)).join(", ");
    let mut facts = vec![("etcd v3", listed(etcd.urls().collect()))];
    let http = etcd.listeners.iter().filter(|listener| listener.serves == Serves::Http);
    facts.push(("etcd HTTP", listed(http.map(|listener| &listener.url).collect())));
    facts.push(("data directory", absolute(config.data_dir()).display().to_string()));
    let mut commands = admin_env::write(config.data_dir(), kubeconfig, Some(etcd));
    commands.extend(kubeconfig.map(|_| KUBECTL.to_owned()));
    commands.push("etcdctl get --prefix /registry/ --keys-only".to_owned());
    let text = text(facts, config.kubernetes.as_ref(), kubeconfig, &commands);
    match kubeconfig {
        Some(file) => {
            format!("{text}\nFor kubectl alone:\n  {}\n", admin_env::export_kubeconfig(file))
        }
        None => text,
    }
}

/// The same for a server without a store, which has a data directory only for its `kubeconfig`.
pub(super) fn of_apiserver(config: &Apiserver, kubeconfig: Option<&Path>) -> String {
    let servers = Vec::from_iter(config.etcd.servers.iter().map(ToString::to_string));
    let mut commands = Vec::new();
    if kubeconfig.is_some() {
        commands = admin_env::write(&config.data_dir, kubeconfig, None);
        commands.push(KUBECTL.to_owned());
    }
    text(vec![("etcd v3", servers.join(", "))], Some(&config.kubernetes), kubeconfig, &commands)
}

const KUBECTL: &str = "kubectl get namespaces";

fn text(
    mut facts: Vec<(&str, String)>,
    kubernetes: Option<&Kubernetes>,
    kubeconfig: Option<&Path>,
    commands: &[String],
) -> String {
    facts.extend(kubernetes.map(|config| ("Kubernetes", config.listener.local_url())));
    facts.extend(kubeconfig.map(|file| ("kubeconfig", absolute(file).display().to_string())));
    let mut text = format!("mainstay {}\n", env!("CARGO_PKG_VERSION"));
    for (name, value) in facts.iter().filter(|(_, value)| !value.is_empty()) {
        text += &format!("  {:15} {value}\n", format!("{name}:"));
    }
    text += "ready to serve client requests\n\n";
    if !commands.is_empty() {
        text += &format!("Try:\n  {}\n", commands.join("\n  "));
    }
    text
}
