// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_fairness as T_;
    const _: () = { use fairness::{classify, config, demand, division, estimate, fingerprint, levels, limits, queues, retry}; };
};

const _: () = { use fairness::classify as T_;
    const _: () = { use fairness::classify::{About, Asked, flow_hash}; };
    fn flow_hash(_0: &str, _1: &str) -> u64 { T_::flow_hash(_0, _1) }
};

const _: () = { use fairness::classify::About as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Resource { group: &'a str, resource: &'a str, subresource: &'a str, namespace: &'a str }, T_::Path { 0: &'a str }]) }
};

const _: () = { use fairness::classify::Asked as T_;
    fn distinguisher<'this, 'own>(_0: &'this T_<'own>, _1: &fairness::config::FlowSchemaSpec) -> &'this str { <T_<'own>>::distinguisher(_0, _1) }
    fn matches<'own>(_0: &T_<'own>, _1: &fairness::config::FlowSchemaSpec) -> bool { <T_<'own>>::matches(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { user: &'a str, groups: &'a [String], verb: &'a str, about: fairness::classify::About<'a> }]) }
};

const _: () = { use fairness::config as T_;
    const _: () = { use fairness::config::{Account, CATCH_ALL, Distinguisher, DistinguisherMethod, EXEMPT, ExemptLevel, FlowSchemaSpec, LevelSpec, LimitResponse, LimitedLevel, PathRule, Queuing, Reference, ResourceRule, Rule, Subject}; };
    fn CATCH_ALL() { let _: &str = T_::CATCH_ALL; }
    fn EXEMPT() { let _: &str = T_::EXEMPT; }
};

const _: () = { use fairness::config::Account as T_;
    fn members_(value: &T_) { members!(value, [T_ { namespace: String, name: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::Distinguisher as T_;
    fn members_(value: &T_) { members!(value, [T_::ByUser {}, T_::ByNamespace {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::DistinguisherMethod as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: fairness::config::Distinguisher }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::ExemptLevel as T_;
    fn members_(value: &T_) { members!(value, [T_ { nominal_concurrency_shares: u32, lendable_percent: u32 }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::FlowSchemaSpec as T_;
    fn members_(value: &T_) { members!(value, [T_ { priority_level_configuration: fairness::config::Reference, matching_precedence: i32, distinguisher_method: Option<fairness::config::DistinguisherMethod>, rules: Vec<fairness::config::Rule> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::LevelSpec as T_;
    fn borrowing_limit_percent(_0: &T_) -> Option<u32> { T_::borrowing_limit_percent(_0) }
    fn is_exempt(_0: &T_) -> bool { T_::is_exempt(_0) }
    fn lendable_percent(_0: &T_) -> u32 { T_::lendable_percent(_0) }
    fn members_(value: &T_) { members!(value, [T_::Exempt { exempt: fairness::config::ExemptLevel }, T_::Limited { limited: fairness::config::LimitedLevel }]) }
    fn queuing(_0: &T_) -> Option<fairness::config::Queuing> { T_::queuing(_0) }
    fn shares(_0: &T_) -> u32 { T_::shares(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::LimitResponse as T_;
    fn members_(value: &T_) { members!(value, [T_::Reject {}, T_::Queue { queuing: fairness::config::Queuing }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::LimitedLevel as T_;
    fn members_(value: &T_) { members!(value, [T_ { nominal_concurrency_shares: u32, lendable_percent: u32, borrowing_limit_percent: Option<u32>, limit_response: fairness::config::LimitResponse }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::PathRule as T_;
    fn members_(value: &T_) { members!(value, [T_ { verbs: Vec<String>, paths: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::Queuing as T_;
    fn members_(value: &T_) { members!(value, [T_ { queues: u32, hand_size: u32, queue_length_limit: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::Reference as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::ResourceRule as T_;
    fn members_(value: &T_) { members!(value, [T_ { verbs: Vec<String>, api_groups: Vec<String>, resources: Vec<String>, cluster_scope: bool, namespaces: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::Rule as T_;
    fn members_(value: &T_) { members!(value, [T_ { subjects: Vec<fairness::config::Subject>, resource_rules: Vec<fairness::config::ResourceRule>, non_resource_rules: Vec<fairness::config::PathRule> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::config::Subject as T_;
    fn members_(value: &T_) { members!(value, [T_::User { user: fairness::config::Reference }, T_::Group { group: fairness::config::Reference }, T_::ServiceAccount { account: fairness::config::Account }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::demand as T_;
    const _: () = { use fairness::demand::{Demand, Meter, Observed, together}; };
    fn together(_0: impl IntoIterator<Item = fairness::demand::Observed>) -> fairness::demand::Observed { T_::together(_0) }
};

const _: () = { use fairness::demand::Demand as T_;
    fn members_(value: &T_) { members!(value, [T_ { observed: fairness::demand::Observed, smoothed: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync {}
    fn update(_0: &mut T_, _1: fairness::demand::Observed) { T_::update(_0, _1) }
};

const _: () = { use fairness::demand::Meter as T_;
    fn new(_0: u64) -> T_ { T_::new(_0) }
    fn set(_0: &mut T_, _1: u64, _2: u32) { T_::set(_0, _1, _2) }
    fn take(_0: &mut T_, _1: u64) -> fairness::demand::Observed { T_::take(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use fairness::demand::Observed as T_;
    fn members_(value: &T_) { members!(value, [T_ { duration_us: u64, average: f64, deviation: f64, highest: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use fairness::division as T_;
    const _: () = { use fairness::division::{Claim, Part, divide, part_of_core}; };
    fn divide(_0: f64, _1: &[fairness::division::Claim]) -> Option<(Vec<f64>, f64)> { T_::divide(_0, _1) }
    fn part_of_core(_0: u32, _1: fairness::division::Part, _2: &[fairness::division::Part]) -> u32 { T_::part_of_core(_0, _1, _2) }
};

const _: () = { use fairness::division::Claim as T_;
    fn members_(value: &T_) { members!(value, [T_ { lower: f64, upper: f64, target: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync {}
};

const _: () = { use fairness::division::Part as T_;
    fn members_(value: &T_) { members!(value, [T_ { seats: u32, flows: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::estimate as T_;
    const _: () = { use fairness::estimate::{Listing, Seats, Stored, list, write}; };
    fn list(_0: Option<fairness::estimate::Stored>, _1: fairness::estimate::Listing, _2: u32) -> fairness::estimate::Seats { T_::list(_0, _1, _2) }
    fn write(_0: u32, _1: u32) -> fairness::estimate::Seats { T_::write(_0, _1) }
};

const _: () = { use fairness::estimate::Listing as T_;
    fn members_(value: &T_) { members!(value, [T_ { single: bool, limit: u64, streamed: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use fairness::estimate::Seats as T_;
    fn ONE() -> T_ { T_::ONE }
    fn members_(value: &T_) { members!(value, [T_ { first: u32, last: u32, lingers_us: u64 }]) }
    fn most(_0: T_) -> u32 { T_::most(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::estimate::Stored as T_;
    fn members_(value: &T_) { members!(value, [T_ { objects: u64, bytes: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::fingerprint as T_;
    const _: () = { use fairness::fingerprint::{of}; };
    fn of<const N: usize>(_0: [&str; N]) -> u64 { T_::of::<N>(_0) }
};

const _: () = { use fairness::levels as T_;
    const _: () = { use fairness::levels::{Bounds, Lent, Member, bounds, lend}; };
    fn bounds(_0: u32, _1: &[&fairness::config::LevelSpec]) -> Vec<fairness::levels::Bounds> { T_::bounds(_0, _1) }
    fn lend(_0: &[fairness::levels::Member]) -> fairness::levels::Lent { T_::lend(_0) }
};

const _: () = { use fairness::levels::Bounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { nominal: u32, lower: u32, upper: u32, widest: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::levels::Lent as T_;
    fn members_(value: &T_) { members!(value, [T_ { seats: Vec<u32>, fair_part: f64 }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use fairness::levels::Member as T_;
    fn members_(value: &T_) { members!(value, [T_ { exempt: bool, bounds: fairness::levels::Bounds, demand: fairness::demand::Demand }]) }
    fn target(_0: &T_) -> f64 { T_::target(_0) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync {}
};

const _: () = { use fairness::limits as T_;
    const _: () = { use fairness::limits::{ASSUMED_SERVICE_US, BORROWING_PERIOD_US, BYTES_PER_SEAT, DEMAND_SMOOTHING, EVENT_US, LARGEST_OBJECT_BYTES, LIST_SEATS, MOST_CARDS, MOST_QUEUES, MOST_RETRY_AFTER_SECONDS, STREAMED_BYTES, WATCHES_PER_SEAT, WIDEST_REQUEST, WRITE_SEATS}; };
    fn ASSUMED_SERVICE_US() { let _: u64 = T_::ASSUMED_SERVICE_US; }
    fn BORROWING_PERIOD_US() { let _: u64 = T_::BORROWING_PERIOD_US; }
    fn BYTES_PER_SEAT() { let _: u64 = T_::BYTES_PER_SEAT; }
    fn DEMAND_SMOOTHING() { let _: f64 = T_::DEMAND_SMOOTHING; }
    fn EVENT_US() { let _: u64 = T_::EVENT_US; }
    fn LARGEST_OBJECT_BYTES() { let _: u64 = T_::LARGEST_OBJECT_BYTES; }
    fn LIST_SEATS() { let _: u32 = T_::LIST_SEATS; }
    fn MOST_CARDS() { let _: usize = T_::MOST_CARDS; }
    fn MOST_QUEUES() { let _: u32 = T_::MOST_QUEUES; }
    fn MOST_RETRY_AFTER_SECONDS() { let _: u64 = T_::MOST_RETRY_AFTER_SECONDS; }
    fn STREAMED_BYTES() { let _: u64 = T_::STREAMED_BYTES; }
    fn WATCHES_PER_SEAT() { let _: u32 = T_::WATCHES_PER_SEAT; }
    fn WIDEST_REQUEST() { let _: f64 = T_::WIDEST_REQUEST; }
    fn WRITE_SEATS() { let _: u32 = T_::WRITE_SEATS; }
};

const _: () = { use fairness::queues as T_;
    const _: () = { use fairness::queues::{Discipline, Id, Queue, Queues, Refusal, Request, Verdict, Work}; };
    fn Id(value: *mut T_::Id) -> *mut usize { value }
    fn Work(value: *mut T_::Work) -> *mut i128 { value }
};

const _: () = { use fairness::queues::Discipline as T_;
    fn members_(value: &T_) { members!(value, [T_::Exempt {}, T_::Reject {}, T_::Queue { 0: fairness::config::Queuing }]) }
    fn of(_0: &fairness::config::LevelSpec) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::queues::Queue as T_;
    fn members_(value: &T_) { members!(value, [T_ { waiting_seats: u32, waiting_work: fairness::queues::Work, running: u32, seats_in_use: u32, next_start: fairness::queues::Work; .. }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn waiting<'this>(_0: &'this T_) -> impl std::iter::ExactSizeIterator<Item = fairness::queues::Id> + 'this { T_::waiting(_0) }
};

const _: () = { use fairness::queues::Queues as T_;
    fn advance<T>(_0: &mut T_<T>, _1: u64) { <T_<T>>::advance(_0, _1) }
    fn arrive<T>(_0: &mut T_<T>, _1: u64, _2: fairness::estimate::Seats, _3: u64, _4: T) -> fairness::queues::Verdict { <T_<T>>::arrive(_0, _1, _2, _3, _4) }
    fn finish<T>(_0: &mut T_<T>, _1: u64, _2: fairness::queues::Id) { <T_<T>>::finish(_0, _1, _2) }
    fn give_up<T>(_0: &mut T_<T>, _1: u64, _2: fairness::queues::Id) -> bool { <T_<T>>::give_up(_0, _1, _2) }
    fn has_room<T>(_0: &T_<T>, _1: u32) -> bool { <T_<T>>::has_room(_0, _1) }
    fn has_waiting<T>(_0: &T_<T>) -> bool { <T_<T>>::has_waiting(_0) }
    fn is_idle<T>(_0: &T_<T>) -> bool { <T_<T>>::is_idle(_0) }
    fn limit<T>(_0: &T_<T>) -> u32 { <T_<T>>::limit(_0) }
    fn new<T>(_0: fairness::queues::Discipline, _1: u32, _2: u64) -> T_<T> { <T_<T>>::new(_0, _1, _2) }
    fn part<T>(_0: &T_<T>) -> fairness::division::Part { <T_<T>>::part(_0) }
    fn queues<'this, T>(_0: &'this T_<T>) -> &'this [fairness::queues::Queue] { <T_<T>>::queues(_0) }
    fn request<'this, T>(_0: &'this T_<T>, _1: fairness::queues::Id) -> Option<&'this fairness::queues::Request<T>> { <T_<T>>::request(_0, _1) }
    fn request_mut<'this, T>(_0: &'this mut T_<T>, _1: fairness::queues::Id) -> Option<&'this mut fairness::queues::Request<T>> { <T_<T>>::request_mut(_0, _1) }
    fn requests<'this, T>(_0: &'this T_<T>) -> impl Iterator<Item = (fairness::queues::Id, &'this fairness::queues::Request<T>)> { <T_<T>>::requests(_0) }
    fn running<T>(_0: &T_<T>) -> u32 { <T_<T>>::running(_0) }
    fn seats_in_use<T>(_0: &T_<T>) -> u32 { <T_<T>>::seats_in_use(_0) }
    fn set_discipline<T>(_0: &mut T_<T>, _1: fairness::queues::Discipline) { <T_<T>>::set_discipline(_0, _1) }
    fn set_limit<T>(_0: &mut T_<T>, _1: u64, _2: u32) { <T_<T>>::set_limit(_0, _1, _2) }
    fn take_begun<T>(_0: &mut T_<T>) -> Vec<fairness::queues::Id> { <T_<T>>::take_begun(_0) }
    fn take_demand<T>(_0: &mut T_<T>, _1: u64) -> fairness::demand::Observed { <T_<T>>::take_demand(_0, _1) }
    fn waiting<T>(_0: &T_<T>) -> usize { <T_<T>>::waiting(_0) }
};

const _: () = { use fairness::queues::Refusal as T_;
    fn ALL() -> [T_; 3] { T_::ALL }
    fn members_(value: &T_) { members!(value, [T_::QueueFull {}, T_::ConcurrencyLimit {}, T_::TimeOut {}]) }
    fn text(_0: T_) -> &'static str { T_::text(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use fairness::queues::Request as T_;
    fn members_<T>(value: &T_<T>) { members!(value, [T_ { detail: T, seats: fairness::estimate::Seats, arrived_us: u64, begun_us: Option<u64>, queue: Option<u32>, lingers: bool; .. }]) }
};

const _: () = { use fairness::queues::Verdict as T_;
    fn members_(value: &T_) { members!(value, [T_::Runs { 0: fairness::queues::Id }, T_::Waits { 0: fairness::queues::Id }, T_::Refused { 0: fairness::queues::Refusal }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use fairness::retry as T_;
    const _: () = { use fairness::retry::{RetryAfter}; };
};

const _: () = { use fairness::retry::RetryAfter as T_;
    fn refused(_0: &mut T_, _1: u64) -> u64 { T_::refused(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use fairness::classify as T_;
    const _: () = { use fairness::classify::{RequestAttributes, RequestTarget, flow_hash}; };
};

const _: () = { use fairness::classify::RequestAttributes as T_;
    fn distinguisher<'this, 'own>(_0: &'this T_<'own>, _1: &fairness::config::FlowSchemaSpec) -> &'this str { <T_<'own>>::distinguisher(_0, _1) }
    fn matches<'own>(_0: &T_<'own>, _1: &fairness::config::FlowSchemaSpec) -> bool { <T_<'own>>::matches(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { user: &'a str, groups: &'a [String], verb: &'a str, about: fairness::classify::RequestTarget<'a> }]) }
};

const _: () = { use fairness::classify::RequestTarget as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Resource { group: &'a str, resource: &'a str, subresource: &'a str, namespace: &'a str }, T_::Path { 0: &'a str }]) }
};

const _: () = { use fairness::limits as T_;
    const _: () = { use fairness::limits::{ASSUMED_SERVICE_US, BORROWING_PERIOD_US, BYTES_PER_SEAT, DEMAND_SMOOTHING, EVENT_US, LARGEST_OBJECT_BYTES, LIST_SEATS, MAX_CARDS, MAX_QUEUES, MAX_RETRY_AFTER_SECONDS, STREAMED_BYTES, WATCHES_PER_SEAT, WIDEST_REQUEST, WRITE_SEATS}; };
    fn MAX_CARDS() { let _: usize = T_::MAX_CARDS; }
    fn MAX_QUEUES() { let _: u32 = T_::MAX_QUEUES; }
    fn MAX_RETRY_AFTER_SECONDS() { let _: u64 = T_::MAX_RETRY_AFTER_SECONDS; }
};
