//! The audit webhook backend of `--audit-webhook-config-file`.
//!
//! Any core queues events. A few senders on one core post them in batches.

use std::future::poll_fn;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use mainstay_access::authz::configuration;
use mainstay_kube_base::webhook::Reviewer;
use mainstay_net::client::Client;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::timer;

use super::waiting::{Settings, Waiter, Waiting};
use super::written::{Mode, Written};

/// Batches in flight, so that one slow response does not block the others.
const SENDERS: usize = 4;
/// How often senders check whether a batch is due.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const TIMEOUT: Duration = Duration::from_secs(30);
/// Attempts per batch and the backoff factor, as in kube-apiserver.
const TRIES: u32 = 5;
const PAUSE_GROWTH: f64 = 1.5;

/// The webhook server and its buffer.
#[derive(Debug)]
pub struct Webhook {
    server: Reviewer,
    pub mode: Mode,
    first_pause: Duration,
    queue: Lock<Queue>,
    pub lost: AtomicU64,
}

#[derive(Debug)]
struct Queue {
    waiting: Waiting,
    /// Senders without work.
    idle: [Option<Waker>; SENDERS],
}

impl Webhook {
    /// Reads a kubeconfig.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn read(path: &Path, first_pause: Duration, settings: Settings) -> Result<Webhook, String> {
        let server = configuration::reviewer(path, TIMEOUT)
            .map_err(|reason| format!("--audit-webhook-config-file: {reason}"))?;
        let mode = settings.mode;
        let queue = Queue { waiting: Waiting::new(settings), idle: Default::default() };
        Ok(Webhook { server, mode, first_pause, queue: Lock::new(queue), lost: AtomicU64::new(0) })
    }

    fn queue(&self) -> LockGuard<'_, Queue> {
        self.queue.lock()
    }

    fn lose(&self, events: usize) {
        self.lost.fetch_add(events as u64, Ordering::Relaxed);
    }

    /// Queues an event, and drops it if the buffer is full.
    pub fn send(&self, line: String) {
        self.push(Waiter { line, written: None });
    }

    /// Queues an event and, in a blocking mode, waits for it. Returns false if it is known to be
    /// lost.
    pub async fn write(&self, line: String) -> bool {
        if self.mode == Mode::Batch {
            self.send(line);
            return true;
        }
        let written = Arc::<Written>::default();
        self.push(Waiter { line, written: Some(written.clone()) }) && written.wait().await
    }

    fn push(&self, mut event: Waiter) -> bool {
        event.line.truncate(event.line.trim_end().len());
        let now_ms = timer::monotonic_ms();
        let mut queue = self.queue();
        if !queue.waiting.push(event, now_ms) {
            drop(queue);
            self.lose(1);
            return false;
        }
        if queue.waiting.is_due(now_ms)
            && let Some(sender) = queue.idle.iter_mut().find_map(Option::take)
        {
            sender.wake();
        }
        true
    }

    /// Sends batches forever. Runs on one core.
    pub async fn run(&self, client: &Client) {
        join_all((0..SENDERS).map(|number| self.send_on(client, number))).await;
    }

    async fn send_on(&self, client: &Client, number: usize) {
        loop {
            let _woken = timer::wait_timeout(POLL_INTERVAL, self.due(number)).await;
            let events = self.queue().waiting.take(timer::monotonic_ms(), false);
            if events.is_empty() {
                // A rate-limited batch is due but must wait.
                timer::sleep(POLL_INTERVAL / 4).await;
            } else {
                self.post(client, events, TRIES).await;
            }
        }
    }

    /// Resolves when there is a batch to send.
    async fn due(&self, number: usize) {
        poll_fn(|context| {
            let mut queue = self.queue();
            if queue.waiting.is_due(timer::monotonic_ms()) {
                return Poll::Ready(());
            }
            queue.idle[number] = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    /// Sends all buffered events, with one attempt each.
    pub async fn finish(&self, client: &Client) {
        loop {
            let events = self.queue().waiting.take(timer::monotonic_ms(), true);
            if events.is_empty() {
                return;
            }
            self.post(client, events, 1).await;
        }
    }

    async fn post(&self, client: &Client, events: Vec<Waiter>, tries: u32) {
        let lines: Vec<&str> = events.iter().map(|event| event.line.as_str()).collect();
        let body = Bytes::from(format!(
            "{{\"kind\":\"EventList\",\"apiVersion\":\"audit.k8s.io/v1\",\"metadata\":{{}},\"items\":[{}]}}\n",
            lines.join(",")
        ));
        let is_taken = self.post_often(client, &body, tries).await;
        if !is_taken {
            self.lose(events.len());
        }
        for written in events.iter().filter_map(|event| event.written.as_ref()) {
            written.complete(is_taken);
        }
    }

    async fn post_often(&self, client: &Client, body: &Bytes, tries: u32) -> bool {
        let mut pause = self.first_pause;
        for attempt in 1..=tries {
            match self.server.send(client, body).await {
                Ok(()) => return true,
                Err(reason) => tracing::warn!("audit events: {reason}"),
            }
            if attempt < tries {
                timer::sleep(pause).await;
                pause = pause.mul_f64(PAUSE_GROWTH);
            }
        }
        false
    }
}
