//! The seats of each priority level: its nominal share, adjusted by lending and borrowing.

use crate::config::LevelSpec;
use crate::demand::Demand;
use crate::division::{Claim, divide};
use crate::limits::WIDEST_REQUEST;

/// The configured seat bounds of a level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Bounds {
    pub nominal: u32,
    /// The seats left after lending the maximum.
    pub lower: u32,
    /// The seats after borrowing the maximum.
    pub upper: u32,
    /// The most seats that one request may take; 0 if the level sets no cap.
    pub widest: u32,
}

/// Divides the server's seats by the levels' shares.
pub fn bounds(server_seats: u32, levels: &[&LevelSpec]) -> Vec<Bounds> {
    let shares: f64 = levels.iter().map(|level| f64::from(level.shares())).sum();
    let part = |level: &LevelSpec| f64::from(server_seats) * f64::from(level.shares()) / shares;
    let percent =
        |seats: u32, percent: u32| (f64::from(seats) * f64::from(percent) / 100.0).round() as u32;
    let of_level = |level: &&LevelSpec| {
        let nominal = if shares > 0.0 { part(level).ceil() as u32 } else { 0 };
        let borrowed = match level.borrowing_limit_percent() {
            Some(most) => percent(nominal, most),
            None => server_seats,
        };
        let widest = level.queuing().map_or(0, |queuing| {
            let part = (f64::from(nominal) * WIDEST_REQUEST).ceil() as u32;
            part.min(nominal / queuing.hand_size.max(1)).max(1)
        });
        Bounds {
            nominal,
            lower: nominal.saturating_sub(percent(nominal, level.lendable_percent())),
            upper: nominal.saturating_add(borrowed),
            widest,
        }
    };
    levels.iter().map(of_level).collect()
}

/// A level that takes part in lending.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Member {
    pub exempt: bool,
    pub bounds: Bounds,
    pub demand: Demand,
}

impl Member {
    /// The seats that it does not lend: its recent peak, up to its nominal share.
    fn retained(&self) -> u32 {
        let used = self.demand.observed.highest;
        let own = if self.exempt { used } else { used.min(self.bounds.nominal) };
        own.max(self.bounds.lower)
    }

    /// The seats that it should get if there are enough.
    pub fn target(&self) -> f64 {
        f64::from(self.retained()).max(self.demand.smoothed)
    }

    fn claim(&self) -> Claim {
        Claim {
            lower: f64::from(self.retained()),
            upper: f64::from(self.bounds.upper),
            target: self.target(),
        }
    }
}

/// The new seat limits.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Lent {
    /// In the order of the members.
    pub seats: Vec<u32>,
    /// The proportion of its target that each unclamped level received.
    pub fair_part: f64,
}

/// Lends idle seats to busy levels. Exempt levels get what they use, and the limited levels divide
/// the rest.
pub fn lend(members: &[Member]) -> Lent {
    let all: u32 = members.iter().map(|member| member.bounds.nominal).sum();
    let exempt: u32 = members.iter().filter(|member| member.exempt).map(Member::retained).sum();
    let left = f64::from(all) - f64::from(exempt);
    let limited: Vec<&Member> = members.iter().filter(|member| !member.exempt).collect();
    let sum = |of: fn(&Member) -> u32| limited.iter().map(|one| f64::from(of(one))).sum::<f64>();
    let lower = sum(|member| member.bounds.lower);
    let retained = sum(Member::retained);
    let mut fair_part = 0.0;
    let seats: Vec<u32> = if left <= lower {
        limited.iter().map(|member| member.bounds.lower).collect()
    } else if left <= retained {
        // Each level gives up the same fraction of its seats above the minimum.
        let part = (left - lower) / (retained - lower);
        let some = |member: &&Member| {
            let lower = member.bounds.lower;
            lower + (f64::from(member.retained() - lower) * part).round() as u32
        };
        limited.iter().map(some).collect()
    } else {
        let claims: Vec<Claim> = limited.iter().map(|member| member.claim()).collect();
        match divide(left, &claims) {
            Some((parts, proportion)) => {
                fair_part = proportion;
                parts.iter().map(|part| part.round() as u32).collect()
            }
            // The seats exceed the sum of the upper bounds.
            None => limited.iter().map(|member| member.bounds.upper).collect(),
        }
    };
    let mut seats = seats.into_iter();
    let seat = |member: &Member| {
        if member.exempt { member.retained() } else { seats.next().unwrap_or(member.bounds.lower) }
    };
    Lent { seats: members.iter().map(seat).collect(), fair_part }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::demand::Observed;

    fn level(shares: u32, lendable: u32) -> LevelSpec {
        serde_json::from_value(json!({"type": "Limited", "limited": {
            "nominalConcurrencyShares": shares, "lendablePercent": lendable,
            "limitResponse": {"type": "Queue", "queuing": {
                "queues": 128, "handSize": 6, "queueLengthLimit": 50,
            }},
        }}))
        .unwrap()
    }

    fn busy(bounds: Bounds, seats: u32) -> Member {
        let observed =
            Observed { duration_us: 1, average: f64::from(seats), deviation: 0.0, highest: seats };
        let demand = Demand { observed, smoothed: f64::from(seats) };
        Member { exempt: false, bounds, demand }
    }

    #[test]
    fn shares_of_the_bootstrap_levels() {
        let levels = [(30, 33), (40, 25), (10, 0), (40, 50), (100, 90), (20, 50), (5, 0)]
            .map(|(s, l)| level(s, l));
        let bounds = bounds(600, &levels.each_ref());
        let nominal: Vec<u32> = bounds.iter().map(|one| one.nominal).collect();
        assert_eq!(nominal, [74, 98, 25, 98, 245, 49, 13]);
        assert_eq!((bounds[4].lower, bounds[4].upper, bounds[4].widest), (24, 845, 37));
    }

    #[test]
    fn busy_levels_borrow_idle_seats() {
        let levels = [level(50, 50), level(50, 50)];
        let bounds = bounds(100, &levels.each_ref());
        for (one, other, expected) in
            [(0, 0, [50, 50]), (100, 0, [75, 25]), (100, 10, [75, 25]), (100, 40, [60, 40])]
        {
            let lent = lend(&[busy(bounds[0], one), busy(bounds[1], other)]);
            assert_eq!(lent.seats, expected, "{one} and {other}");
        }
    }

    proptest! {
        #[test]
        fn levels_stay_within_their_bounds(
            raw in prop::collection::vec((0_u32..100, 0_u32..=100, 0_u32..800), 1..8),
            exempt_seats in 0_u32..300,
        ) {
            let levels: Vec<LevelSpec> = raw.iter().map(|(s, l, _)| level(*s, *l)).collect();
            let bounds = bounds(600, &levels.iter().collect::<Vec<_>>());
            let mut members: Vec<Member> =
                bounds.iter().zip(&raw).map(|(bounds, (_, _, used))| busy(*bounds, *used)).collect();
            members.push(Member { exempt: true, ..busy(Bounds::default(), exempt_seats) });
            let lent = lend(&members);
            for (member, seats) in members.iter().zip(&lent.seats) {
                prop_assert!(*seats >= member.bounds.lower);
                prop_assert!(member.exempt || *seats <= member.bounds.upper);
            }
            let all: u32 = bounds.iter().map(|one| one.nominal).sum();
            let lower: u32 = bounds.iter().map(|one| one.lower).sum();
            let limited: u32 = lent.seats[..raw.len()].iter().sum();
            // Rounding may add half a seat for each.
            let most = lower.max(all.saturating_sub(exempt_seats)) + raw.len() as u32;
            prop_assert!(limited <= most, "{limited} seats of {most}");
        }
    }
}
