//! Decides which keys go with restored data, without I/O.
//!
//! The data names its CA, so the keys that have it are right, or the later ones that rotations have made
//! of those. Whatever else a source has is reported, since only the operator knows why it differs.

use mainstay_net::pki::fingerprints::{Fingerprint, Fingerprints, overlap};

/// Where keys come from. Without other evidence, an earlier source is likelier to be right.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// They came with the data.
    Data,
    /// The newest backup of the same history that has keys.
    SameHistory,
    /// `--keys`.
    Flag,
    /// The newest backup of a history that may be a drill's or another cluster's. Its keys are never taken.
    OtherHistory,
}

pub(super) struct Offer {
    pub(super) source: Source,
    pub(super) keys: Fingerprints,
    /// The keys that these have replaced other than by a rotation.
    pub(super) replaced: Vec<Fingerprints>,
    /// The Unix time from which the signing CA is valid.
    pub(super) made_at: i64,
}

impl Offer {
    fn has_retired(&self, other: &Offer) -> bool {
        let (own, theirs) = (&self.keys, &other.keys);
        let is_theirs = |old: &Fingerprints| {
            old.has_origin_of(theirs) && overlap(&old.authorities, &theirs.authorities)
        };
        // A copy of only the three key files has no record of its rotations.
        let has_later_authority = self.source == Source::Flag
            && own.steps == 0
            && own.has_origin_of(theirs)
            && self.made_at > other.made_at;
        let has_earlier_authority =
            other.source == Source::Flag && theirs.steps == 0 && other.made_at > self.made_at;
        (own.is_ahead_of(theirs) && !has_earlier_authority)
            || has_later_authority
            || (self.replaced.iter().any(is_theirs) && !theirs.is_ahead_of(own))
    }
}

/// Returns the source to take, and those whose keys are neither the same nor known to be earlier.
/// `expected` has the CAs that the data names. `offers` are in the order of their sources.
pub(super) fn choose(expected: &[Fingerprint], offers: &[Offer]) -> Option<(Source, Vec<Source>)> {
    let usable = || offers.iter().filter(|offer| offer.source != Source::OtherHistory);
    let matching = usable().find(|offer| overlap(expected, &offer.keys.authorities));
    let first = matching.or(usable().next())?;
    let best = usable().fold(first, |best, next| if next.has_retired(best) { next } else { best });
    let is_unexplained = |offer: &&Offer| offer.keys != best.keys && !best.has_retired(offer);
    Some((best.source, offers.iter().filter(is_unexplained).map(|offer| offer.source).collect()))
}

#[cfg(test)]
mod tests {
    use mainstay_net::pki::Shared;
    use mainstay_net::pki::rotation::Step;
    use time::OffsetDateTime;

    use super::Source::*;
    use super::*;

    #[test]
    fn the_newest_keys_of_the_datas_cluster_are_taken_and_others_reported() {
        let (now, steps) = (OffsetDateTime::now_utc(), [Step::Start, Step::Switch, Step::Finish]);
        let [old, stranger] = [(); 2].map(|()| Shared::make(now).unwrap());
        let rotated = steps.iter().fold(old.clone(), |keys, step| keys.rotate(*step, now).unwrap());
        let both = steps.iter().fold(rotated.clone(), |keys, step| keys.rotate_key(*step).unwrap());
        let expected = old.fingerprints().authorities;
        let offer = |(source, keys): &(Source, &Shared)| Offer {
            source: *source,
            keys: keys.fingerprints(),
            replaced: Vec::new(),
            made_at: 0,
        };
        for (offers, chosen, reported) in [
            (&[(Data, &old), (Flag, &old)][..], Data, &[][..]),
            (&[(Data, &old), (Flag, &stranger)], Data, &[Flag]),
            (&[(Data, &stranger), (Flag, &old)], Flag, &[Data]),
            (&[(Data, &old), (Flag, &both)], Flag, &[]),
            (&[(Data, &rotated), (Flag, &old)], Data, &[]),
            (&[(Data, &old), (SameHistory, &both), (Flag, &rotated)], SameHistory, &[]),
            (&[(SameHistory, &rotated), (Flag, &stranger)], SameHistory, &[Flag]),
            (&[(Data, &old), (SameHistory, &stranger)], Data, &[SameHistory]),
            (&[(Data, &old), (OtherHistory, &rotated)], Data, &[OtherHistory]),
            (&[(Flag, &stranger)], Flag, &[]),
        ] {
            let offers = Vec::from_iter(offers.iter().map(offer));
            assert_eq!(choose(&expected, &offers), Some((chosen, reported.to_vec())));
        }
        let (mut copied, data) = (offer(&(Flag, &rotated)), offer(&(Data, &old)));
        (copied.keys.steps, copied.made_at) = (0, 1);
        assert_eq!(choose(&expected, &[data, copied]), Some((Flag, Vec::new())));
        let published = Offer { replaced: vec![old.fingerprints()], ..offer(&(Flag, &stranger)) };
        assert_eq!(choose(&expected, &[offer(&(Data, &old)), published]), Some((Flag, Vec::new())));
    }
}
