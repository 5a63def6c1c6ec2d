//! Divides a total fairly among bounded claims.
//!
//! It divides the server's seats among priority levels, and a level's seats among cores.

/// A claim receives a share proportional to `target`, clamped to `lower` and `upper`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Claim {
    pub lower: f64,
    pub upper: f64,
    pub target: f64,
}

/// Smaller targets are raised to this, so every claim can receive a share.
const MIN_TARGET: f64 = 0.001;
/// The allowed floating-point error of a sum.
const TOLERANCE: f64 = 1e-6;

impl Claim {
    fn target(&self) -> f64 {
        self.target.max(MIN_TARGET)
    }

    /// The share at this proportion of the target.
    fn at(&self, proportion: f64) -> f64 {
        (proportion * self.target()).clamp(self.lower, self.upper)
    }
}

/// Returns the shares, which add up to `sum`, and the proportion given to unclamped claims. Returns
/// `None` if the bounds are infeasible or inverted.
///
/// The total is piecewise linear in the proportion, with a breakpoint wherever a claim reaches a
/// bound, so the solution is interpolated between two breakpoints.
pub(crate) fn divide(sum: f64, claims: &[Claim]) -> Option<(Vec<f64>, f64)> {
    let sane = |claim: &Claim| 0.0 <= claim.lower && claim.lower <= claim.upper;
    if !claims.iter().all(sane) {
        return None;
    }
    let given = |proportion: f64| claims.iter().map(|claim| claim.at(proportion)).sum::<f64>();
    let mut points: Vec<f64> = claims
        .iter()
        .flat_map(|claim| [claim.lower / claim.target(), claim.upper / claim.target()])
        .collect();
    points.sort_by(f64::total_cmp);
    let mut before = 0.0;
    let mut given_before = given(0.0);
    if sum < given_before - TOLERANCE {
        return None;
    }
    let mut proportion = None;
    for point in points {
        let given_here = given(point);
        if given_here >= sum - TOLERANCE {
            let rise = given_here - given_before;
            let part = if rise > 0.0 { ((sum - given_before) / rise).clamp(0.0, 1.0) } else { 1.0 };
            proportion = Some(before + part * (point - before));
            break;
        }
        before = point;
        given_before = given_here;
    }
    let proportion = match proportion {
        Some(proportion) => proportion,
        None if claims.is_empty() && sum.abs() <= TOLERANCE => 0.0,
        None => return None,
    };
    Some((claims.iter().map(|claim| claim.at(proportion)).collect(), proportion))
}

/// One core's demand on a level: the seats it could use, and its active flows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Part {
    pub seats: u32,
    pub flows: u32,
}

/// The seats of a level that a core may use, given the demand of the other cores.
///
/// Below the limit, a core may take whatever the others leave. Above it, seats are divided by flow
/// count and capped by demand. A busy core always gets one seat to avoid starvation, so the total
/// may exceed the limit by one seat per core.
pub fn part_of_core(limit: u32, own: Part, others: &[Part]) -> u32 {
    let taken: u64 = others.iter().map(|part| u64::from(part.seats)).sum();
    if taken + u64::from(own.seats) <= u64::from(limit) {
        return limit - taken as u32;
    }
    let claim = |part: &Part| Claim {
        lower: 0.0,
        upper: f64::from(part.seats),
        target: f64::from(part.flows.max(1)),
    };
    let claims: Vec<Claim> = [own].iter().chain(others).map(claim).collect();
    let divided = divide(f64::from(limit), &claims);
    let share = divided.map_or(0, |(parts, _)| parts[0].floor() as u32);
    share.max(u32::from(limit > 0))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn claim(lower: f64, upper: f64, target: f64) -> Claim {
        Claim { lower, upper, target }
    }

    #[test]
    fn bounds_count_more_than_proportions() {
        for (sum, claims, expected) in [
            (10.0, vec![claim(0.0, 10.0, 1.0), claim(0.0, 10.0, 1.0)], Some(vec![5.0, 5.0])),
            (10.0, vec![claim(0.0, 10.0, 1.0), claim(0.0, 10.0, 4.0)], Some(vec![2.0, 8.0])),
            (10.0, vec![claim(4.0, 10.0, 4.0), claim(0.0, 10.0, 16.0)], Some(vec![4.0, 6.0])),
            (10.0, vec![claim(0.0, 10.0, 1.0), claim(0.0, 3.0, 4.0)], Some(vec![7.0, 3.0])),
            (10.0, vec![claim(0.0, 4.0, 1.0), claim(0.0, 4.0, 1.0)], None),
            (10.0, vec![claim(6.0, 9.0, 6.0), claim(6.0, 9.0, 6.0)], None),
            (10.0, vec![claim(5.0, 3.0, 6.0)], None),
            (0.0, vec![], Some(vec![])),
        ] {
            let parts = divide(sum, &claims).map(|(parts, _)| parts);
            let near = match (&parts, &expected) {
                (Some(parts), Some(expected)) => {
                    parts.iter().zip(expected).all(|(one, other)| (one - other).abs() < 1e-6)
                }
                (parts, expected) => parts.is_none() && expected.is_none(),
            };
            assert!(near, "{sum} {claims:?}: {parts:?}, not {expected:?}");
        }
    }

    proptest! {
        #[test]
        fn parts_add_up_and_nobody_is_envied(
            raw in prop::collection::vec((0_u32..50, 0_u32..50, 0_u32..80), 1..12),
            part in 0.0_f64..=1.0,
        ) {
            let claims: Vec<Claim> = raw.iter().map(|(lower, more, target)| {
                claim(f64::from(*lower), f64::from(lower + more), f64::from(*target))
            }).collect();
            let least: f64 = claims.iter().map(|claim| claim.lower).sum();
            let most: f64 = claims.iter().map(|claim| claim.upper).sum();
            let sum = least + part * (most - least);
            let (parts, proportion) = divide(sum, &claims).expect("the bounds leave room");
            prop_assert!((parts.iter().sum::<f64>() - sum).abs() < 1e-3, "{parts:?} for {sum}");
            for (claim, part) in claims.iter().zip(&parts) {
                let fair = proportion * claim.target();
                let is_fair = (part - fair).abs() < 1e-6
                    || (*part == claim.lower && fair < claim.lower)
                    || (*part == claim.upper && fair > claim.upper);
                prop_assert!(is_fair, "{part} of {claim:?} at {proportion}");
            }
        }

        #[test]
        fn cores_together_keep_to_the_limit(
            limit in 0_u32..200,
            raw in prop::collection::vec((0_u32..100, 0_u32..10), 1..9),
        ) {
            let parts: Vec<Part> = raw.iter()
                .map(|(seats, flows)| Part { seats: *seats, flows: (*flows).min(*seats) }).collect();
            let mut used = 0;
            for (index, own) in parts.iter().enumerate() {
                let mut others = parts.clone();
                others.remove(index);
                let part = part_of_core(limit, *own, &others);
                prop_assert!(part > 0 || limit == 0 || own.seats == 0);
                used += part.min(own.seats);
            }
            prop_assert!(used <= limit + parts.len() as u32);
            let demand: u32 = parts.iter().map(|part| part.seats).sum();
            prop_assert!(used + parts.len() as u32 >= limit.min(demand));
        }
    }
}
