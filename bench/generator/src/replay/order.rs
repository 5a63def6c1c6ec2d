//! Keeps the log's order among the requests for one object, at any speed: a write waits for all
//! earlier requests, and a read for the earlier writes.

use crate::limits;
use std::collections::HashMap;
use std::rc::Rc;
use tokio::sync::watch::{Receiver, Sender};

/// Each channel is closed when the requests that hold its receivers have ended.
#[derive(Default)]
struct Requests {
    write: Rc<Sender<()>>,
    reads: Rc<Sender<()>>,
}

#[derive(Default)]
pub(super) struct Order(HashMap<u64, Requests>);

/// A request's place in the order. Dropping it lets later requests proceed.
#[derive(Default)]
pub(super) struct Place {
    earlier: Vec<Rc<Sender<()>>>,
    held: Vec<Receiver<()>>,
}

impl Order {
    /// Puts a request behind the earlier ones for `key`.
    pub(super) fn enter(&mut self, place: &mut Place, key: u64, writes: bool) {
        // A request has two keys at most, so this removes half of them at least.
        if self.0.len() > 4 * limits::REPLAY_IN_FLIGHT_MAX {
            self.0
                .retain(|_, requests| !(requests.write.is_closed() && requests.reads.is_closed()));
        }
        let requests = self.0.entry(key).or_default();
        if writes {
            let Requests { write, reads } = std::mem::take(requests);
            place.earlier.extend([write, reads]);
            place.held.push(requests.write.subscribe());
        } else {
            place.earlier.push(requests.write.clone());
            place.held.push(requests.reads.subscribe());
        }
    }
}

impl Place {
    pub(super) async fn reached(&self) {
        for earlier in &self.earlier {
            earlier.closed().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::task::{Context, Waker};

    #[test]
    fn reads_run_together_and_writes_alone() {
        let mut order = Order::default();
        let mut places =
            [(1, true), (1, false), (1, false), (1, true), (2, true)].map(|(key, writes)| {
                let mut place = Place::default();
                order.enter(&mut place, key, writes);
                Some(place)
            });
        for (ended, expected) in
            [(None, &[0, 4][..]), (Some(0), &[1, 2, 4]), (Some(2), &[1, 4]), (Some(1), &[3, 4])]
        {
            drop(ended.and_then(|index: usize| places[index].take()));
            let is_reached = |place: &Place| {
                std::pin::pin!(place.reached())
                    .poll(&mut Context::from_waker(Waker::noop()))
                    .is_ready()
            };
            let reached = (0..5).filter(|index| places[*index].as_ref().is_some_and(is_reached));
            assert_eq!(reached.collect::<Vec<_>>(), expected);
        }
    }
}
