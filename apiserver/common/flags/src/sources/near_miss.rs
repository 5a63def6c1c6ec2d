//! Finds the setting that an unknown name is a misspelling of.

/// From this many letters on, a name may have two mistakes and still be close to no other.
const LONG_NAME: usize = 12;

/// The closest of `names`, if it is close, or has the same words in another order.
pub(super) fn meant<'a>(unknown: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let letters = words(unknown).concat();
    let distance_to = |name: &'a str| {
        let known = words(name).concat();
        let allowed = if known.len() < LONG_NAME { 1 } else { 2 };
        if known.len().abs_diff(letters.len()) > allowed {
            return None;
        }
        let distance = strsim::osa_distance(&known, &letters);
        (distance <= allowed || sorted_words(name) == sorted_words(unknown))
            .then_some((distance, name))
    };
    // A name of one letter is close to any other.
    names.filter(|name| name.len() > 1).filter_map(distance_to).min().map(|(_, name)| name)
}

/// The one of `names` that has a word more or less, or a shorter form of one word. Single words are too
/// common to go by.
pub(super) fn reworded<'a>(unknown: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let given = words(unknown);
    let is_close = |name: &&str| {
        let known = words(name);
        let same = given.iter().zip(&known).take_while(|(one, other)| one == other).count();
        let is_reworded = match (&given[same..], &known[same..]) {
            ([_, rest @ ..], known) if rest == known => true,
            (given, [_, rest @ ..]) if rest == given => true,
            ([long, given @ ..], [short, known @ ..]) => long.starts_with(short) && given == known,
            _ => false,
        };
        is_reworded && given.len().min(known.len()) > 1
    };
    names.filter(is_close).min_by_key(|name| name.len())
}

fn words(name: &str) -> Vec<String> {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_ascii_lowercase).collect()
}

fn sorted_words(name: &str) -> Vec<String> {
    let mut words = words(name);
    words.sort();
    words
}
