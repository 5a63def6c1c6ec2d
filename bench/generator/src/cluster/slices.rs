//! Divides the endpoints of one Service among its EndpointSlices, as their controller does.

use super::layout::{ENDPOINTS_PER_SLICE, Endpoint, Pod};

/// What happened to a pod behind the Service.
#[derive(Clone, Copy, Debug)]
pub(super) enum PodChange {
    Ready(Pod),
    Terminating(Pod),
    Stopped(Pod),
}

/// What must be done to the slice of this number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SliceWrite {
    Create(u8),
    Update(u8),
    Delete(u8),
}

/// The endpoints of each slice. The first slice always exists, and another while it has any.
#[derive(Default)]
pub(super) struct Slices(Vec<Vec<Endpoint>>);

impl Slices {
    pub(super) fn endpoints(&self, part: u8) -> &[Endpoint] {
        &self.0[usize::from(part)]
    }

    /// Applies a batch, and returns one write for each slice that differs afterwards.
    pub(super) fn apply(&mut self, changes: &[PodChange]) -> Vec<SliceWrite> {
        let before = self.0.clone();
        for change in changes {
            match *change {
                PodChange::Ready(pod) => self.with_room().push(Endpoint::ready(pod)),
                PodChange::Terminating(pod) => {
                    let own = self.0.iter_mut().flatten().filter(|one| one.pod == pod);
                    own.for_each(|endpoint| endpoint.is_terminating = true);
                }
                PodChange::Stopped(pod) => {
                    self.0.iter_mut().for_each(|slice| slice.retain(|one| one.pod != pod));
                }
            }
        }
        let write = |(part, now): (u8, &Vec<Endpoint>)| {
            let before = before.get(usize::from(part)).map_or(&[][..], Vec::as_slice);
            match part {
                _ if before == now => None,
                1.. if before.is_empty() => Some(SliceWrite::Create(part)),
                1.. if now.is_empty() => Some(SliceWrite::Delete(part)),
                _ => Some(SliceWrite::Update(part)),
            }
        };
        (0..=u8::MAX).zip(&self.0).filter_map(write).collect()
    }

    fn with_room(&mut self) -> &mut Vec<Endpoint> {
        let part = self.0.iter().position(|slice| (slice.len() as u64) < ENDPOINTS_PER_SLICE);
        let part = part.unwrap_or_else(|| {
            self.0.push(Vec::new());
            self.0.len() - 1
        });
        &mut self.0[part]
    }
}

#[cfg(test)]
mod tests {
    use super::SliceWrite::{Create, Delete, Update};
    use super::*;

    #[test]
    fn a_batch_writes_each_changed_slice_once() {
        let mut slices = Slices::default();
        let mut apply = |change: fn(Pod) -> PodChange, serials: std::ops::Range<u64>| {
            slices.apply(&Vec::from_iter(serials.map(|serial| change(Pod { node: 0, serial }))))
        };
        assert_eq!(apply(PodChange::Ready, 0..150), [Update(0), Create(1)]);
        assert_eq!(apply(PodChange::Ready, 150..250), [Update(1), Create(2)]);
        assert_eq!(apply(PodChange::Terminating, 100..200), [Update(1)]);
        assert_eq!(apply(PodChange::Stopped, 0..210), [Update(0), Delete(1), Update(2)]);
        assert_eq!(apply(PodChange::Stopped, 0..210), []);
    }
}
