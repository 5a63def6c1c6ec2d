//! Which version of a reloaded configuration file is in effect, and how its reloads went.

use std::collections::BTreeMap;
use std::mem::discriminant;
use std::time::UNIX_EPOCH;

use mainstay_net::metrics::{Encoder, MetricType};
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;

use crate::identity::{SERVER_ID_HASH, hash_label};

/// What a file configures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    Authentication,
    Authorization,
    Encryption,
    /// Those of this admission plugin.
    Manifests(&'static str),
}

#[derive(Default)]
struct File {
    hash: String,
    /// The number of reloads and the Unix time of the last, by status.
    reloads: BTreeMap<&'static str, (u64, f64)>,
}

static FILES: ServerLocal<Lock<BTreeMap<Subject, File>>> = ServerLocal::new(Lock::default);

impl Subject {
    /// Records the content that is in effect.
    pub fn loaded(self, content: &[u8]) {
        FILES.get().lock().entry(self).or_default().hash = hash_label(content);
    }

    pub(crate) fn reloaded(self, content: &[u8]) {
        self.count("success");
        self.loaded(content);
    }

    pub fn failed(self) {
        self.count("failure");
    }

    fn count(self, status: &'static str) {
        let now = timer::wall_clock().duration_since(UNIX_EPOCH).unwrap_or_default();
        let files = FILES.get();
        let mut files = files.lock();
        let (count, last) = files.entry(self).or_default().reloads.entry(status).or_default();
        *count += 1;
        *last = now.as_secs_f64();
    }

    fn metric(self, suffix: &str) -> String {
        let subject = match self {
            Subject::Authentication => "authentication",
            Subject::Authorization => "authorization",
            Subject::Encryption => "encryption",
            Subject::Manifests(_) => "manifest_admission",
        };
        format!("apiserver_{subject}_config_controller_{suffix}")
    }

    fn labels<'a>(self, own: (&'a str, &'a str)) -> Vec<(&'a str, &'a str)> {
        let mut labels = vec![("apiserver_id_hash", SERVER_ID_HASH.as_str()), own];
        if let Subject::Manifests(plugin) = self {
            labels.push(("plugin", plugin));
        }
        labels.sort_unstable();
        labels
    }
}

pub fn encode(page: &mut Encoder) {
    let files = FILES.get();
    let files = files.lock();
    let files: Vec<_> = files.iter().collect();
    for family in files.chunk_by(|one, other| discriminant(one.0) == discriminant(other.0)) {
        let name = |suffix| family[0].0.metric(suffix);
        page.family(
            &name("last_config_info"),
            MetricType::Gauge,
            "The hash of the file that is in effect.",
        );
        for (subject, file) in family {
            page.sample(&subject.labels(("hash", &file.hash)), 1);
        }
        let reloads = family.iter().flat_map(|(subject, file)| {
            file.reloads
                .iter()
                .map(|(status, figures)| (subject.labels(("status", status)), figures))
        });
        page.family(
            &name("automatic_reloads_total"),
            MetricType::Counter,
            "Changes of the file, by outcome.",
        );
        for (labels, (count, _)) in reloads.clone() {
            page.sample(&labels, count);
        }
        page.family(
            &name("automatic_reload_last_timestamp_seconds"),
            MetricType::Gauge,
            "The time of the last change, by outcome.",
        );
        for (labels, (_, last)) in reloads {
            page.sample(&labels, last);
        }
    }
}
