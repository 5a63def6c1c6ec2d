//! Method Maintenance.Snapshot.

use aws_lc_rs::digest;
use bytes::Bytes;
use mainstay_backup::location::Location;
use mainstay_bbolt::keys::Keys;
use mainstay_proto::maintenance::{SnapshotRequest, SnapshotResponse};

use super::client::{CallError, Client};
use crate::files::Draft;
use crate::progress::Progress;
use crate::report::Losses;

/// Writes the server's database to `path` after verifying its checksum, and appends `keys`. Returns
/// the length.
pub(super) async fn fetch(
    client: &Client,
    path: &Location,
    keys: &Keys,
    losses: &Losses,
) -> Result<u64, CallError> {
    // etcd sends what it has applied, and does not say whether that is current.
    let confirmed = client.confirm_quorum().await;
    let has_quorum = confirmed.is_ok();
    let method = "/etcdserverpb.Maintenance/Snapshot";
    let opened = client.stream::<_, SnapshotResponse>(method, &SnapshotRequest {}).await;
    // The first failure names the cause, and may have ended the connection.
    let mut stream = opened.map_err(|error| confirmed.err().unwrap_or(error))?;
    if let Some(warning) = stream.warning() {
        losses.add(format!("{}: {warning}", client.url()));
    } else if !has_quorum {
        losses.add(format!("{}: no quorum has confirmed its data, which may be old", client.url()));
    }
    losses.check()?;
    let mut progress = Progress::new("fetching the snapshot");
    let mut context = digest::Context::new(&digest::SHA256);
    let mut draft: Option<Draft> = None;
    let mut pending: Option<Bytes> = None;
    let mut received = 0;
    // The checksum is the last message: hold one back.
    while let Some(SnapshotResponse { blob, remaining_bytes, .. }) = stream.next().await? {
        if let Some(before) = pending.replace(blob) {
            context.update(&before);
            received += before.len() as u64;
            let draft = match &mut draft {
                Some(draft) => draft,
                None => draft.insert(Draft::create(path)?),
            };
            draft.write(&before)?;
        }
        progress.show(received, received + remaining_bytes);
    }
    let (Some(sum), Some(draft)) = (pending, draft) else {
        return Err(CallError::Failed("the server sent nothing".to_owned()));
    };
    if context.clone().finish().as_ref() != &sum[..] {
        let reason = "the received snapshot does not match the server's checksum: save it again";
        return Err(CallError::Failed(reason.to_owned()));
    }
    let trailer = draft.complete_snapshot(context, keys)?;
    progress.end();
    Ok(received + trailer)
}
