//! The thread that reads the log during the run, and hands over each request when it is due. Its
//! sleeps are finer than the event loop's timers, and its parsing delays no response.

use super::player::Replay;
use super::request::Request;
use super::timeline::Item;
use super::translate::Call;
use crate::interrupt;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::Sender;

/// How often a long pause is checked for a stop.
const STOP_CHECK: Duration = Duration::from_millis(100);

pub(super) enum Message {
    Send(Box<Scheduled>),
    EndWatch(u64),
}

pub(super) struct Scheduled {
    pub(super) request: Request,
    pub(super) call: Call,
    pub(super) row: &'static str,
    pub(super) due: Instant,
}

/// Returns at the end of the log, after a signal, or when nobody receives any more.
pub(super) fn run(replay: &Replay, player: &Sender<Message>) -> Result<(), String> {
    let translator = &replay.translator;
    let mut origins = replay.origins()?;
    // The first item takes longest, because the reader fills its windows.
    let mut next = origins.next()?;
    let start = Instant::now();
    let scheduled = |request: Request, due| {
        let row = replay.tally().row(&request);
        let call = translator.call(&request).map_err(|reason| replay.tally().skip(row, reason));
        Some(Message::Send(Box::new(Scheduled { call: call.ok()?, request, row, due })))
    };
    let early_watches = &translator.survey.early_watches;
    for message in early_watches.iter().filter_map(|watch| scheduled(watch.clone(), start)) {
        if player.blocking_send(message).is_err() {
            return Ok(());
        }
    }
    let mut already_sent = early_watches.len();
    while let Some((time, item)) = next {
        let due = start + time.div_f64(translator.speed);
        let message = match item {
            Item::WatchEnd(id) => Some(Message::EndWatch(id)),
            Item::Request(request) if request.began_before_log && already_sent > 0 => {
                already_sent -= 1;
                None
            }
            Item::Request(request) => scheduled(*request, due),
        };
        loop {
            if interrupt::requested() || player.is_closed() {
                return Ok(());
            }
            match due.checked_duration_since(Instant::now()) {
                Some(left) => std::thread::sleep(left.min(STOP_CHECK)),
                None => break,
            }
        }
        if message.is_some_and(|message| player.blocking_send(message).is_err()) {
            return Ok(());
        }
        next = origins.next()?;
    }
    Ok(())
}
