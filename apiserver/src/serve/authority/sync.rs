//! Keeps a member's key files equal to the cluster's keys, records which keys are missing, and fails
//! readiness while the member serves with other keys than the cluster's.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use mainstay_engine::{Store, StoreError};
use mainstay_net::readiness::Condition;
use mainstay_net::serving::{Service, Serving};
use mainstay_pki::agreement::{Action, KeyHistory};
use mainstay_pki::fingerprints::Fingerprints;
use mainstay_pki::missing::{KeysInUse, Missing, StoredTrust};
use mainstay_pki::repair::{Repair, Report};
use mainstay_pki::{PkiError, Shared};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::in_use::KeyUsers;
use super::{HISTORY, KEYS, adopt, cluster_keys, history, progress, startup};
use crate::limits::{AUTHORITY_RETRY_INITIAL, AUTHORITY_SYNC_INTERVAL, STATE_SAMPLE_INTERVAL};

const NOT_COMPARED: &str = "this member's keys have not been compared with the cluster's yet";

/// The readiness check of a cluster member that has generated keys.
pub(in crate::serve) fn condition() -> Arc<Condition> {
    Arc::new(Condition::new("certificate-authority", Err(NOT_COMPARED.to_owned())))
}

#[derive(Debug, thiserror::Error)]
enum SyncError {
    #[error(transparent)]
    Files(#[from] PkiError),
    /// No quorum, or another member was faster. The next round tries again.
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("the new keys are not in use: {0}")]
    Unused(String),
}

/// The background task, on core 0.
pub(in crate::serve) struct KeySync {
    store: Store,
    data_dir: PathBuf,
    /// `None` on a single node.
    condition: Option<Arc<Condition>>,
    /// The key files as the listeners and signers have read them.
    running: Fingerprints,
    /// The same, but for service account keys that are not in the files yet.
    published: Fingerprints,
    /// `None` without the Kubernetes API.
    in_use: Option<KeysInUse>,
    users: KeyUsers,
    /// What this start has found missing, until the store has it.
    unrecorded: Missing,
    /// What was last warned about.
    warned: Missing,
    /// What `mainstayctl` was last told.
    reported: Report,
    /// The keys that were last fingerprinted, since that derives a public key.
    fingerprinted: Option<(Shared, Fingerprints)>,
}

impl KeySync {
    pub(in crate::serve) fn new(
        store: Store,
        data_dir: PathBuf,
        condition: Option<Arc<Condition>>,
        running: Fingerprints,
        users: KeyUsers,
    ) -> KeySync {
        let (unrecorded, warned, reported, fingerprinted) = Default::default();
        KeySync {
            store,
            data_dir,
            condition,
            in_use: users.in_use(Some(&running)),
            published: running.clone(),
            running,
            users,
            unrecorded,
            warned,
            reported,
            fingerprinted,
        }
    }

    /// Lets a member that has missed steps of a rotation serve with the cluster's keys from its first request.
    pub(in crate::serve) async fn catch_up(&mut self) {
        let cluster = cluster_keys(&self.store).await.filter(|_| self.condition.is_some());
        let Some(keys) = cluster.filter(|keys| keys.fingerprints().is_ahead_of(&self.running))
        else {
            return;
        };
        let repair = Repair::read(&self.data_dir).ok().flatten();
        let action =
            history(&self.store).await.decide(&self.running, &keys.fingerprints(), repair.as_ref());
        let is_written = match action {
            Action::FollowStep => keys.write(&self.data_dir).is_ok(),
            Action::Adopt => adopt(&keys, &self.data_dir).is_ok(),
            _ => false,
        };
        let _reported_by_the_first_round =
            if is_written { self.use_keys(&keys) } else { self.use_token_keys(&keys) };
    }

    /// Warns if the data was made with other keys, now or at an earlier start. Needs no quorum.
    pub(in crate::serve) async fn check_data(&mut self, stored: &StoredTrust) {
        if let Some(condition) = &self.condition
            && let Some(cluster) = cluster_keys(&self.store).await
        {
            // The first round says what is to be done about a difference.
            if cluster.fingerprints() != self.running {
                return;
            }
            let _not_compared = condition.set(Ok(()));
        }
        let Some(in_use) = &self.in_use else { return };
        if Repair::read(&self.data_dir).ok() == Some(Some(Repair::Publish(self.running.clone()))) {
            return;
        }
        let history = history(&self.store).await;
        let mut found = stored.missing_from(in_use);
        // The data then names a CA that a server has published in place of the right one.
        if !history.missing.authorities.is_empty() || history.has_replaced(&found.authorities) {
            found.authorities.clear();
        }
        // A change of flags, or a whole rotation between two starts, is worth only one warning.
        let is_recorded = in_use.root == self.running.authorities && self.running.steps == 0;
        if is_recorded || found.substitute_key.is_some() {
            self.unrecorded = found;
        } else {
            startup::warn(&found, Some(&self.data_dir));
        }
        self.warn(&self.still_missing(&history));
    }

    /// Runs until shutdown. After its first round, a single node only follows the rotation of its keys.
    pub(in crate::serve) async fn run(mut self, serving: Arc<Serving>, shutdown: Shutdown) {
        let mut pause = AUTHORITY_RETRY_INITIAL;
        let mut last_error = None;
        let mut is_settled = false;
        while serving.wait_for(Service::Background).await {
            let version = self.store.documents_version();
            let result = if is_settled { self.follow_alone() } else { self.round().await };
            is_settled |= result.is_ok() && self.condition.is_none();
            match result {
                Ok(()) => (pause, last_error) = (AUTHORITY_SYNC_INTERVAL, None),
                Err(error) => {
                    pause = (2 * pause).min(AUTHORITY_SYNC_INTERVAL);
                    let text = Some(error.to_string());
                    if !matches!(error, SyncError::Store(_)) && text != last_error {
                        tracing::warn!(%error, "cannot compare this member's keys with the store's");
                    }
                    last_error = text;
                }
            }
            if shutdown.unless_requested(self.wait(pause, version)).await.is_none() {
                return;
            }
        }
    }

    /// A member waits less if the documents change, so that it trusts a new key before another signs with it.
    async fn wait(&self, pause: Duration, version: u64) {
        let changed = async {
            while self.condition.is_some() {
                timer::sleep(timer::until_tick(STATE_SAMPLE_INTERVAL)).await;
                if self.store.documents_version() != version {
                    return;
                }
            }
            std::future::pending().await
        };
        timer::timeout(pause, changed).await;
    }

    fn follow_alone(&mut self) -> Result<(), SyncError> {
        self.follow_files()?;
        if self.reported.in_use.as_ref() != Some(&self.published) {
            self.report(self.reported.clone())?;
        }
        Ok(())
    }

    fn follow_files(&mut self) -> Result<(), SyncError> {
        Shared::read(&self.data_dir)?.map_or(Ok(()), |own| self.use_keys(&own))
    }

    /// Applies the steps of a rotation, whose `keys` are in the files. Another cluster's keys need a restart.
    fn use_keys(&mut self, keys: &Shared) -> Result<(), SyncError> {
        let latest = self.fingerprints(keys);
        // Files that an operator is still copying may not belong together.
        if latest == self.published || !latest.has_origin_of(&self.running) || keys.check().is_err()
        {
            return Ok(());
        }
        self.use_token_keys(keys)?;
        self.users.use_files().map_err(SyncError::Unused)?;
        tracing::info!(
            authority = latest.authorities.first(),
            token_key = latest.service_account_key,
            "the cluster's keys have changed, and are in use"
        );
        self.in_use = self.users.in_use(Some(&latest));
        self.running = latest.clone();
        self.published = latest;
        Ok(())
    }

    fn use_token_keys(&mut self, keys: &Shared) -> Result<(), SyncError> {
        let latest = self.fingerprints(keys);
        let wanted = self.running.with_keys_of(&latest);
        if wanted != self.running {
            self.users.use_token_keys(keys).map_err(SyncError::Unused)?;
            self.running = wanted;
        }
        Ok(())
    }

    fn report(&mut self, report: Report) -> Result<(), PkiError> {
        let report = Report { in_use: Some(self.published.clone()), ..report };
        report.update(&self.data_dir)?;
        self.reported = report;
        Ok(())
    }

    async fn round(&mut self) -> Result<(), SyncError> {
        // An operator may be exchanging the files.
        let Some(own) = Shared::read(&self.data_dir)? else { return Ok(()) };
        let repair = Repair::read(&self.data_dir)?;
        let mut report = Report::default();
        let mut is_in_effect = true;
        let mut followed = Ok(());
        if let Some(condition) = self.condition.clone() {
            let (cluster, action) = self.exchange(&own, repair.as_ref(), &condition).await?;
            // A failure shows in the readiness, once the keys in use are no longer accepted.
            if action != Action::Mismatch {
                followed = self.follow_files();
            }
            let result = self.readiness(&cluster, action);
            if condition.set(result.clone()) != result
                && let Err(problem) = &result
            {
                tracing::error!("not ready: {problem}");
            }
            is_in_effect = result.is_ok();
            report.behind = progress::exchange(&self.store, &self.published, &cluster).await;
            report.cluster = Some(cluster);
        }
        let is_accepted = repair == Some(Repair::Publish(self.fingerprints(&own)));
        report.missing = self.record_missing(is_in_effect, is_accepted).await?;
        // A request to publish other keys was written just before those keys.
        if is_accepted || repair == Some(Repair::Adopt) {
            Repair::remove(&self.data_dir)?;
        }
        self.report(report)?;
        followed
    }

    fn fingerprints(&mut self, keys: &Shared) -> Fingerprints {
        self.fingerprinted.take_if(|(known, _)| known != keys);
        self.fingerprinted.get_or_insert_with(|| (keys.clone(), keys.fingerprints())).1.clone()
    }

    /// Changes the files or the document. Returns the cluster's keys after that.
    async fn exchange(
        &mut self,
        own: &Shared,
        repair: Option<&Repair>,
        condition: &Condition,
    ) -> Result<(Fingerprints, Action), SyncError> {
        let store = self.store.clone();
        let mine = self.fingerprints(own);
        let mut is_current = false;
        loop {
            let document = store.document(KEYS).await;
            let stored_history = store.document(HISTORY).await;
            let mut history = KeyHistory::decode(stored_history.as_deref().unwrap_or_default());
            let cluster = document.as_deref().and_then(Shared::decode);
            let theirs = cluster.as_ref().map(|keys| self.fingerprints(keys));
            let action = theirs.as_ref().map(|theirs| history.decide(&mine, theirs, repair));
            // Only these two are right even if this member is behind.
            if !is_current && !matches!(action, Some(Action::Keep | Action::FollowStep)) {
                store.read_barrier().await?;
                is_current = true;
                continue;
            }
            let (Some(cluster), Some(theirs), Some(action)) = (cluster, theirs, action) else {
                let offered = store.swap_document(KEYS, document, own.encode().into()).await;
                // A full disk is not a mismatch.
                if offered.as_ref().is_err_and(|error| *error == StoreError::NoSpace) {
                    let _not_compared = condition.set(Ok(()));
                }
                return Ok(offered.map(|()| (mine, Action::Keep))?);
            };
            match action {
                Action::Keep | Action::Mismatch => {}
                Action::FollowStep => cluster.write(&self.data_dir)?,
                Action::Adopt => adopt(&cluster, &self.data_dir)?,
                // Files that an operator is still copying may not belong together.
                Action::Publish | Action::PublishStep if own.check().is_err() => {
                    return Ok((theirs, Action::Mismatch));
                }
                Action::PublishStep => {
                    store.swap_document(KEYS, document, own.encode().into()).await?;
                    return Ok((mine, action));
                }
                Action::Publish => {
                    // The history goes first, so that every member knows why the keys changed.
                    history.replace(&theirs, &mine);
                    store.swap_document(HISTORY, stored_history, history.encode().into()).await?;
                    store.swap_document(KEYS, document, own.encode().into()).await?;
                    tracing::warn!(
                        "this member's certificate authority and service account key are now the \
                         cluster's. Restart the members that were started with the previous ones"
                    );
                    self.unrecorded = Missing::default();
                    return Ok((mine, action));
                }
            }
            return Ok((theirs, action));
        }
    }

    fn readiness(&self, cluster: &Fingerprints, action: Action) -> Result<(), String> {
        let directory = mainstay_runtime::shell::quoted(&self.data_dir);
        match action {
            Action::Mismatch => Err(format!(
                "{directory}/pki has a different certificate authority or service account key than the \
                 cluster, so clients of one are refused by the other. Compare them with `mainstayctl \
                 ca status --data-dir {directory}`. Then take the cluster's with `mainstayctl ca \
                 adopt`, or give the cluster this member's with `mainstayctl ca publish`"
            )),
            _ if cluster.accepts(&self.running) => Ok(()),
            _ => Err("the cluster's certificate authority or service account key has been \
                      replaced since this member started; restart it"
                .to_owned()),
        }
    }

    /// Updates the store's record of missing keys, and returns it. Only a member whose keys are in
    /// effect can tell, unless the operator has accepted the present keys.
    async fn record_missing(
        &mut self,
        is_in_effect: bool,
        is_accepted: bool,
    ) -> Result<Missing, StoreError> {
        let document = self.store.document(HISTORY).await;
        let mut history = KeyHistory::decode(document.as_deref().unwrap_or_default());
        let missing = match (is_accepted, is_in_effect) {
            (true, _) => Missing::default(),
            (false, true) => self.still_missing(&history),
            (false, false) => return Ok(history.missing),
        };
        if missing != history.missing {
            history.missing = missing;
            self.store.swap_document(HISTORY, document, history.encode().into()).await?;
        }
        self.unrecorded = Missing::default();
        self.warn(&history.missing);
        Ok(history.missing)
    }

    fn still_missing(&self, history: &KeyHistory) -> Missing {
        let mut missing = history.missing.clone();
        missing.add(&self.unrecorded);
        if let Some(in_use) = &self.in_use {
            missing.remove_found(in_use);
        }
        missing
    }

    fn warn(&mut self, missing: &Missing) {
        if *missing != self.warned && self.in_use.is_some() {
            startup::warn(missing, Some(&self.data_dir));
            self.warned = missing.clone();
        }
    }
}
