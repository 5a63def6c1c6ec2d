//! A fast hash of a few strings. It is not collision-resistant.

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The result is the same in every process.
pub fn of<const N: usize>(texts: [&str; N]) -> u64 {
    texts.iter().fold(0, |number, text| xxh3_64_with_seed(text.as_bytes(), number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn string_boundaries_affect_the_hash() {
        let all = [["ab", "", "c"], ["a", "b", "c"], ["", "ab", "c"], ["c", "ab", ""]];
        for (at, one) in all.iter().enumerate() {
            assert_eq!(of(*one), of(*one));
            assert!(all[..at].iter().all(|other| of(*other) != of(*one)), "{one:?}");
        }
    }
}
