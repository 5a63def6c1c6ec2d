//! Decides which keys go with restored data, without I/O.
//!
//! The data names its CA, so the keys that have it are right, or the later ones that rotations have made
//! of those. Whatever else a source has is reported, since only the operator knows why it differs.

use mainstay_pki::fingerprints::{Fingerprint, Fingerprints, overlap};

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
    /// For a copy of only the three key files, which has no record of its rotations.
    pub(super) is_bare: bool,
    /// The Unix time from which the signing CA is valid.
    pub(super) made_at: i64,
}

impl Offer {
    fn has_retired(&self, other: &Offer) -> bool {
        let own = &self.keys;
        let theirs = &other.keys;
        let shares_authority =
            |keys: &Fingerprints| overlap(&keys.authorities, &theirs.authorities);
        if own == theirs {
            return false;
        }
        if (self.is_bare || other.is_bare) && self.made_at != other.made_at {
            return own.has_origin_of(theirs) && self.made_at > other.made_at;
        }
        let has_later_key = self.is_bare
            && theirs.key_steps % 3 == 1
            && theirs.other_key.as_ref() == Some(&own.service_account_key);
        let has_replaced =
            self.replaced.iter().any(|old| old.has_origin_of(theirs) && shares_authority(old));
        own.is_ahead_of(theirs) || has_later_key || (has_replaced && !theirs.is_ahead_of(own))
    }

    /// Whether only the service account keys differ, and nothing tells which one is newer.
    fn is_unordered_with(&self, other: &Offer) -> bool {
        self.is_bare
            && self.keys.service_account_key != other.keys.service_account_key
            && overlap(&self.keys.authorities, &other.keys.authorities)
            && !self.keys.has_origin_of(&other.keys)
    }
}

/// Positions among the offers.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Choice {
    pub(super) taken: usize,
    /// Whether those have retired the keys that the data was made with.
    pub(super) is_successor: bool,
    /// Whether they were taken only because `--keys` names them, and may be the retired ones.
    pub(super) is_unverified: bool,
    /// The offers whose keys are neither the same nor known to be earlier, and may be this cluster's.
    pub(super) unexplained: Vec<usize>,
}

/// `expected` has the CAs that the data names. `offers` are in the order of their sources.
pub(super) fn choose(expected: &[Fingerprint], offers: &[Offer]) -> Option<Choice> {
    let usable = || (0..offers.len()).filter(|at| offers[*at].source != Source::OtherHistory);
    let matching = usable().find(|at| overlap(expected, &offers[*at].keys.authorities));
    let first = matching.or(usable().next())?;
    let later = |best: usize, next: usize| {
        if offers[next].has_retired(&offers[best]) { next } else { best }
    };
    let newest = usable().fold(first, later);
    let taken =
        usable().find(|at| offers[*at].is_unordered_with(&offers[newest])).unwrap_or(newest);
    let best = &offers[taken];
    let is_unexplained = |offer: &Offer| {
        let may_be_own =
            offer.source != Source::OtherHistory || offer.keys.has_origin_of(&best.keys);
        may_be_own
            && ![best, &offers[newest]]
                .iter()
                .any(|it| it.keys == offer.keys || it.has_retired(offer))
    };
    Some(Choice {
        taken,
        is_successor: taken == newest && matching.is_some_and(|at| at != taken),
        is_unverified: taken != newest,
        unexplained: (0..offers.len()).filter(|at| is_unexplained(&offers[*at])).collect(),
    })
}

#[cfg(test)]
mod tests {
    use mainstay_pki::Shared;
    use mainstay_pki::rotation::Step;
    use time::OffsetDateTime;

    use super::Source::*;
    use super::*;

    #[test]
    fn the_newest_keys_of_the_datas_cluster_are_taken_and_others_reported() {
        let now = OffsetDateTime::now_utc();
        let steps = [Step::Start, Step::Switch, Step::Finish];
        let [old, stranger] = [(); 2].map(|()| Shared::make(now).unwrap());
        let rotated = steps.iter().fold(old.clone(), |keys, step| keys.rotate(*step, now).unwrap());
        let both = steps.iter().fold(rotated.clone(), |keys, step| keys.rotate_key(*step).unwrap());
        let expected = old.fingerprints().authorities;
        let offer = |(source, keys): &(Source, &Shared)| Offer {
            source: *source,
            keys: keys.fingerprints(),
            replaced: Vec::new(),
            is_bare: false,
            made_at: 0,
        };
        let sources = |offers: &[Offer]| {
            let choice = choose(&expected, offers)?;
            let reported = choice.unexplained.iter().map(|at| offers[*at].source);
            Some((offers[choice.taken].source, Vec::from_iter(reported)))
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
            (&[(Data, &old), (OtherHistory, &old), (OtherHistory, &both)], Data, &[OtherHistory]),
            (&[(Data, &old), (OtherHistory, &stranger)], Data, &[]),
            (&[(Flag, &stranger)], Flag, &[]),
        ] {
            let offers = Vec::from_iter(offers.iter().map(offer));
            assert_eq!(sources(&offers), Some((chosen, reported.to_vec())));
        }
        let mut copied = offer(&(Flag, &rotated));
        let data = offer(&(Data, &old));
        copied.keys.steps = 0;
        copied.is_bare = true;
        copied.made_at = 1;
        assert_eq!(sources(&[data, copied]), Some((Flag, Vec::new())));
        let mut copied = offer(&(Flag, &old));
        copied.keys = copied.keys.with_keys_of(&stranger.fingerprints());
        let mut offers = [offer(&(Data, &old)), copied];
        assert_eq!(sources(&offers), Some((Data, vec![Flag])), "a server has lost only sa.key");
        offers[1].is_bare = true;
        assert_eq!(sources(&offers), Some((Flag, Vec::new())));
        assert!(choose(&expected, &offers).is_some_and(|it| it.is_unverified && !it.is_successor));
        let recorded = offer(&(Data, &both));
        let copy = |of: &Shared| {
            let mut keys = recorded.keys.with_keys_of(&stranger.fingerprints());
            keys.service_account_key = of.fingerprints().service_account_key;
            Offer { keys, is_bare: true, ..offer(&(Flag, &old)) }
        };
        for (key_of, taken, is_unverified) in
            [(&stranger, 1, true), (&old, 0, false), (&both, 0, false)]
        {
            let choice =
                choose(&recorded.keys.authorities, &[offer(&(Data, &both)), copy(key_of)]).unwrap();
            assert_eq!((choice.taken, choice.is_unverified), (taken, is_unverified));
        }
        let started = old.rotate_key(Step::Start).unwrap().fingerprints();
        offers[1].keys.service_account_key = started.other_key.clone().unwrap();
        offers[0].keys = started;
        assert!(choose(&expected, &offers).is_some_and(|it| it.taken == 1 && it.is_successor));
        let published = Offer { replaced: vec![old.fingerprints()], ..offer(&(Flag, &stranger)) };
        assert_eq!(sources(&[offer(&(Data, &old)), published]), Some((Flag, Vec::new())));
    }
}
