//! `/debug/api_priority_and_fairness/`: tables of levels, queues and requests.

use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_fairness::queues::{Id, Queue, Refusal, Request};
use mainstay_runtime::timer;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::counts::FlowCounts;
use super::level::{Detail, Level, Schema};
use super::report::{LevelReport, QueueReport, Report, RequestReport};

/// The most queues and requests reported per level and core.
const ROWS: usize = 4096;

/// This core's report.
pub(super) fn report(levels: &BTreeMap<String, Rc<Level>>, schemas: &[Rc<Schema>]) -> Report {
    let clock = Clock::now();
    Report(levels.values().map(|level| level_report(level, schemas, clock)).collect())
}

/// Converts monotonic time to wall-clock time.
#[derive(Clone, Copy)]
struct Clock {
    now: OffsetDateTime,
    now_us: u64,
}

impl Clock {
    fn now() -> Clock {
        Clock { now: timer::wall_clock().into(), now_us: timer::monotonic_us() }
    }

    fn text(self, moment_us: u64) -> String {
        let ago = time::Duration::microseconds(self.now_us.saturating_sub(moment_us) as i64);
        (self.now - ago).format(&Rfc3339).unwrap_or_default()
    }
}

fn level_report(level: &Level, schemas: &[Rc<Schema>], clock: Clock) -> LevelReport {
    let queues = level.queues.borrow();
    let mut flows: BTreeMap<String, FlowCounts> = BTreeMap::new();
    for schema in schemas.iter().filter(|schema| schema.level.name == level.name) {
        flows.insert(schema.name.clone(), schema.counts.borrow().clone());
    }
    for (_, request) in queues.requests() {
        let flow = flows.entry(request.detail.schema.name.clone()).or_default();
        let seats = u64::from(request.seats.most());
        match request.begun_us {
            None => {
                flow.waiting += 1;
                flow.waiting_seats += seats;
            }
            Some(_) => {
                flow.executing += u64::from(!request.lingers);
                flow.executing_seats += seats;
            }
        }
    }
    let positions: BTreeMap<Id, usize> = queues
        .queues()
        .iter()
        .flat_map(|queue| queue.waiting().enumerate().map(|(position, id)| (id, position)))
        .collect();
    let requests = queues.requests().filter(|(_, request)| !request.lingers).take(ROWS);
    LevelReport {
        name: level.name.clone(),
        quiescing: level.quiescing.get(),
        idle: queues.running() == 0 && !queues.has_waiting(),
        waiting: queues.waiting() as u64,
        executing: u64::from(queues.running()),
        seats_in_use: u64::from(queues.seats_in_use()),
        bounds: level.bounds.get(),
        limit: level.shared.limit(),
        loan: level.shared.loan(),
        queues: queues.queues().iter().take(ROWS).map(queue_report).collect(),
        requests: requests
            .map(|(id, request)| request_report(request, positions.get(&id).copied(), clock))
            .collect(),
        flows,
    }
}

fn queue_report(queue: &Queue) -> QueueReport {
    QueueReport {
        waiting: queue.waiting().len(),
        executing: queue.running,
        seats_in_use: queue.seats_in_use,
        next_start: queue.next_start,
        waiting_seats: queue.waiting_seats,
        waiting_work: queue.waiting_work,
    }
}

fn request_report(request: &Request<Detail>, place: Option<usize>, clock: Clock) -> RequestReport {
    let detail = &request.detail;
    let mut report = RequestReport {
        schema: detail.schema.name.clone(),
        queue: request.queue,
        place,
        arrived: clock.text(request.arrived_us),
        begun: request.begun_us.map(|begun_us| clock.text(begun_us)),
        first_seats: request.seats.first,
        last_seats: request.seats.last,
        lingers_us: request.seats.lingers_us,
        ..RequestReport::default()
    };
    if let Some(call) = detail.call.upgrade() {
        let info = &call.info;
        let user = mainstay_access::authn::User { name: detail.user.clone(), ..Default::default() };
        let requested = super::attributes_of(info, &user);
        report.distinguisher = requested.distinguisher(&detail.schema.spec).to_owned();
        report.details = [
            detail.user.clone(),
            info.verb.to_owned(),
            call.head.uri.path().to_owned(),
            info.namespace.to_string(),
            info.name.to_string(),
            info.group_version(),
            info.resource.to_string(),
            info.subresource.to_string(),
        ];
    }
    report
}

/// Renders the named dump from all cores' reports.
pub(crate) fn page(name: &str, reports: &[Report], with_details: bool) -> Option<String> {
    match name {
        "dump_priority_levels" => Some(levels_page(reports)),
        "dump_queues" => Some(queues_page(reports)),
        "dump_requests" => Some(requests_page(reports, with_details)),
        _ => None,
    }
}

fn texts<const N: usize>(cells: [&str; N]) -> Vec<String> {
    cells.map(str::to_owned).to_vec()
}

fn levels_page(reports: &[Report]) -> String {
    let mut rows = vec![texts([
        "PriorityLevelName",
        "ActiveQueues",
        "IsIdle",
        "IsQuiescing",
        "WaitingRequests",
        "ExecutingRequests",
        "DispatchedRequests",
        "RejectedRequests",
        "TimedoutRequests",
        "CancelledRequests",
    ])];
    let mut levels: BTreeMap<&str, Vec<&LevelReport>> = BTreeMap::new();
    for level in reports.iter().flat_map(|report| &report.0) {
        levels.entry(&level.name).or_default().push(level);
    }
    for (name, parts) in levels {
        let sum = |of: fn(&LevelReport) -> u64| parts.iter().map(|part| of(part)).sum::<u64>();
        let is_active = |queue: &&QueueReport| queue.waiting > 0;
        let active: usize =
            parts.iter().map(|part| part.queues.iter().filter(is_active).count()).sum();
        let timed_out = Refusal::ALL.iter().position(|one| *one == Refusal::TimeOut);
        let cancelled: u64 = parts
            .iter()
            .flat_map(|part| part.flows.values())
            .map(|flow| timed_out.map_or(0, |position| flow.refused[position]))
            .sum();
        rows.push(vec![
            name.to_owned(),
            active.to_string(),
            parts.iter().all(|part| part.idle).to_string(),
            parts.iter().any(|part| part.quiescing).to_string(),
            sum(|part| part.waiting).to_string(),
            sum(|part| part.executing).to_string(),
            sum(|part| part.flows.values().map(|flow| flow.dispatched).sum()).to_string(),
            sum(|part| part.flows.values().map(FlowCounts::all_refused).sum()).to_string(),
            "0".to_owned(),
            cancelled.to_string(),
        ]);
    }
    table(&rows)
}

/// Each core has its own queues. They are numbered consecutively across cores.
fn queues_page(reports: &[Report]) -> String {
    let mut rows = vec![texts([
        "PriorityLevelName",
        "Index",
        "PendingRequests",
        "ExecutingRequests",
        "SeatsInUse",
        "NextDispatchR",
        "InitialSeatsSum",
        "MaxSeatsSum",
        "TotalWorkSum",
    ])];
    let mut next: BTreeMap<&str, usize> = BTreeMap::new();
    for level in reports.iter().flat_map(|report| &report.0) {
        let index = next.entry(&level.name).or_default();
        for queue in &level.queues {
            rows.push(vec![
                level.name.clone(),
                index.to_string(),
                queue.waiting.to_string(),
                queue.executing.to_string(),
                queue.seats_in_use.to_string(),
                seat_seconds(queue.next_start),
                queue.waiting_seats.to_string(),
                queue.waiting_seats.to_string(),
                seat_seconds(queue.waiting_work),
            ]);
            *index += 1;
        }
    }
    rows[1..].sort_by(|one, other| one[0].cmp(&other[0]));
    table(&rows)
}

fn seat_seconds(nanoseconds: i128) -> String {
    let parts = nanoseconds.max(0) / 10;
    format!("{}.{:08}ss", parts / 100_000_000, parts % 100_000_000)
}

fn requests_page(reports: &[Report], with_details: bool) -> String {
    let mut heads = texts([
        "PriorityLevelName",
        "FlowSchemaName",
        "QueueIndex",
        "RequestIndexInQueue",
        "FlowDistingsher",
        "ArriveTime",
        "InitialSeats",
        "FinalSeats",
        "AdditionalLatency",
        "StartTime",
    ]);
    if with_details {
        heads.extend(texts([
            "UserName",
            "Verb",
            "APIPath",
            "Namespace",
            "Name",
            "APIVersion",
            "Resource",
            "SubResource",
        ]));
    }
    let mut rows = vec![heads];
    for level in reports.iter().flat_map(|report| &report.0) {
        for request in &level.requests {
            let or_none = |number: Option<i64>| number.unwrap_or(-1).to_string();
            let never = "0001-01-01T00:00:00Z".to_owned();
            let mut row = vec![
                level.name.clone(),
                request.schema.clone(),
                or_none(request.queue.map(i64::from)),
                or_none(request.place.map(|position| position as i64)),
                request.distinguisher.clone(),
                request.arrived.clone(),
                request.first_seats.to_string(),
                request.last_seats.to_string(),
                duration(request.lingers_us),
                request.begun.clone().unwrap_or(never),
            ];
            if with_details {
                row.extend(request.details.iter().cloned());
            }
            rows.push(row);
        }
    }
    table(&rows)
}

fn duration(microseconds: u64) -> String {
    match microseconds {
        0 => "0s".to_owned(),
        short => format!("{}ms", short as f64 / 1000.0),
    }
}

/// Aligned, comma-separated columns.
fn table(rows: &[Vec<String>]) -> String {
    const LEAST_WIDTH: usize = 8;
    let columns = rows.first().map_or(0, Vec::len);
    let width = |column: usize| {
        let longest = rows.iter().map(|row| row[column].chars().count() + 2).max();
        longest.unwrap_or(0).max(LEAST_WIDTH)
    };
    let widths: Vec<usize> = (0..columns).map(width).collect();
    let mut page = String::new();
    for row in rows {
        let (last, others) = row.split_last().expect("a row has a name");
        for (cell, width) in others.iter().zip(&widths) {
            let cell = format!("{cell},");
            page.push_str(&format!("{cell:<width$}"));
        }
        page.push_str(last);
        page.push('\n');
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_of_all_cores_are_added_up() {
        let flow = FlowCounts { dispatched: 3, refused: [1, 0, 2], ..FlowCounts::default() };
        let level = LevelReport {
            name: "system".to_owned(),
            idle: true,
            flows: [("s".to_owned(), flow)].into(),
            ..LevelReport::default()
        };
        let busy = LevelReport { idle: false, waiting: 1, executing: 2, ..level.clone() };
        let page = levels_page(&[Report(vec![level]), Report(vec![busy])]);
        let lines: Vec<&str> = page.lines().collect();
        assert!(lines[0].starts_with("PriorityLevelName, ActiveQueues, IsIdle, IsQuiescing,"));
        let cells: Vec<&str> = lines[1].split(',').map(str::trim).collect();
        assert_eq!(cells, ["system", "0", "false", "false", "1", "2", "6", "6", "0", "4"]);
    }

    #[test]
    fn work_is_formatted_in_seat_seconds() {
        assert_eq!(seat_seconds(3_000_000), "0.00300000ss");
        assert_eq!(seat_seconds(12_000_000_010), "12.00000001ss");
    }
}
