//! Handles messages from other cores.

use super::write::collect::Collecting;
use super::{GlobalRequestId, Outbox, Output, Replica};
use crate::cold::Form;
use crate::message::{Message, Response};
use crate::watch::Summary;

impl Replica {
    /// Passes the results of a sweep to the owners of their keys.
    pub(crate) fn distribute_forms(&mut self, mut forms: Vec<Form>, out: &mut Output) {
        while let Some(owner) = forms.first().map(|form| self.placement.owner_of(form.old.key())) {
            let own = forms
                .extract_if(.., |form| self.placement.owner_of(form.old.key()) == owner)
                .collect();
            if owner == self.core {
                self.shard.replace_forms(own);
            } else {
                self.send(owner, Message::Forms(own), out);
            }
        }
    }

    pub(super) fn handle(&mut self, from: usize, message: Message, now_ms: u64, out: &mut Output) {
        match message {
            Message::Evaluate { request_id, transaction, epoch } => {
                let requester = GlobalRequestId { core: from, local_id: request_id };
                self.receive_transaction(requester, transaction, epoch, out);
            }
            Message::Evaluated { request_id, outcome, due: condition }
            | Message::Forwarded { request_id, outcome, due: condition } => {
                self.respond_when_committed(request_id, outcome, condition, out);
            }
            Message::Replicate { job, records } => self.replicate(job, records, out),
            Message::TakeLead { epoch } => self.take_lead(epoch),
            Message::StepDown { epoch } => self.step_down(epoch, out),
            Message::Confirmed { number, result } => self.confirmed(number, result, out),
            Message::Replace(replacement) => self.replace(*replacement, out),
            Message::Committed(batch) => self.committed(&batch, &Summary::of(&batch), out),
            Message::ReadSlice { .. } | Message::Count { .. } => {
                self.serve_shard_read(from, message, out);
            }
            Message::SliceRead { request_id, result } => {
                self.advance_read(request_id, out, |read| {
                    read.slice_read(from, result?);
                    Ok(None)
                });
            }
            Message::Counted { request_id, result } => {
                self.advance_read(request_id, out, |read| Ok(read.slice_counted(from, result?)));
            }
            Message::TakeSlice { request_id, part } => {
                let slice = self.snapshot_slice(part);
                self.send(from, Message::SliceTaken { request_id, slice }, out);
            }
            Message::SliceTaken { request_id, slice } => {
                self.respond(request_id, Ok(Response::SnapshotSlice(slice)), out);
            }
            Message::Forms(forms) => self.shard.replace_forms(forms),
            Message::Gather(gather) => {
                if self.hold(&gather) {
                    self.collect(Collecting::new(gather), out);
                } else {
                    self.waiting_gathers.insert(gather.job, gather);
                }
            }
            Message::Install { job, changes } => {
                // A transaction that puts a key may also delete the whole store.
                let _long = mainstay_runtime::standby::enter_long_pass();
                for change in changes {
                    self.shard.install(change.record);
                }
                self.note_usage();
                // Leases are held until their revocation is applied here.
                if !self.holds.contains_key(&job) {
                    self.release(job, out);
                }
                self.send(from, Message::Installed { job }, out);
            }
            Message::End { job, revision, keys } => {
                self.shard.begin_ending(job, revision, *keys);
                *self.holds.entry(job).or_default() += 1;
                out.work = true;
                self.send(from, Message::Installed { job }, out);
            }
            // Core 0 returns a request that has waited for its admission.
            Message::Forward { request_id, request } if self.core != 0 => {
                self.begin_request(request_id, request, out)
            }
            Message::Forward { .. }
            | Message::Effect { .. }
            | Message::Confirm { .. }
            | Message::Replicated { .. }
            | Message::SteppedDown { .. }
            | Message::Gathered { .. }
            | Message::Installed { .. }
            | Message::CompactionDone { .. } => {
                let controller = self.controller.as_mut().expect("only sent to core 0");
                let mut outbox = Outbox { own: &mut self.own, out };
                controller.receive(from, message, now_ms, &self.shared, &mut outbox);
            }
        }
    }
}
