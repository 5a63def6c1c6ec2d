//! Finds the end of an object or list 64 bytes at a time, with a bit for each byte. The many short
//! keys of `managedFields` make a scan by tokens mispredict a branch every few bytes.

const BLOCK: usize = u64::BITS as usize;

/// The bytes of a block that pass a test. The compiler turns this into vector instructions.
fn bits(block: &[u8; BLOCK], test: impl Fn(u8) -> bool) -> u64 {
    /// Moves the lowest bit of each byte into the highest byte.
    const GATHER: u64 = 0x0102_0408_1020_4080;
    let mut passed = [0; BLOCK];
    for (passed, byte) in passed.iter_mut().zip(block) {
        *passed = u8::from(test(*byte));
    }
    let words = passed.as_chunks::<8>().0.iter().rev();
    words.fold(0, |bits, word| bits << 8 | u64::from_le_bytes(*word).wrapping_mul(GATHER) >> 56)
}

/// The length of the object or list that `json` begins with, and whether it has no white space and
/// no `\u` escapes. `None` if it does not end, or has a control character in a string.
pub(super) fn measure(json: &[u8]) -> Option<(usize, bool)> {
    let (blocks, rest) = json.as_chunks::<BLOCK>();
    let mut scan = Scan { depth: 0, in_string: false, is_escaped: false, is_compact: true };
    for (number, block) in blocks.iter().enumerate() {
        if let Some(end) = scan.block(block)? {
            return Some((number * BLOCK + end, scan.is_compact));
        }
    }
    let mut last = [b'0'; BLOCK];
    last[..rest.len()].copy_from_slice(rest);
    let end = scan.block(&last)??;
    Some((blocks.len() * BLOCK + end, scan.is_compact))
}

/// The state between two blocks.
struct Scan {
    depth: u32,
    in_string: bool,
    /// The next byte follows a backslash.
    is_escaped: bool,
    is_compact: bool,
}

impl Scan {
    /// The offset after the closing bracket, if that is in this block.
    fn block(&mut self, block: &[u8; BLOCK]) -> Option<Option<usize>> {
        let escaped = self.escaped(bits(block, |byte| byte == b'\\'));
        // A prefix sum modulo two: the bits from each opening quote to its closing one.
        let mut strings = bits(block, |byte| byte == b'"') & !escaped;
        for shift in [1, 2, 4, 8, 16, 32] {
            strings ^= strings << shift;
        }
        strings ^= 0_u64.wrapping_sub(u64::from(self.in_string));
        self.in_string = strings >> (BLOCK - 1) == 1;
        // Square brackets and braces differ in one bit.
        let opens = bits(block, |byte| byte | 0x20 == b'{') & !strings;
        let closes = bits(block, |byte| byte | 0x20 == b'}') & !strings;
        let end = self.close(opens, closes);
        let own = end.map_or(u64::MAX, |end| u64::MAX >> (BLOCK - end));
        if block.iter().fold(false, |found, byte| found | (*byte <= b' ')) {
            if bits(block, |byte| byte < b' ') & strings & own != 0 {
                return None;
            }
            self.is_compact &= bits(block, |byte| byte <= b' ') & !strings & own == 0;
        }
        if escaped != 0 {
            self.is_compact &= bits(block, |byte| byte == b'u') & escaped & own == 0;
        }
        Some(end)
    }

    /// The bytes that follow a backslash which is not itself escaped.
    fn escaped(&mut self, backslashes: u64) -> u64 {
        let mut escaped = u64::from(std::mem::take(&mut self.is_escaped));
        let mut rest = backslashes & !escaped;
        while rest != 0 {
            let first = rest.isolate_lowest_one();
            escaped |= first << 1;
            self.is_escaped = first << 1 == 0;
            rest &= !(first | first << 1);
        }
        escaped
    }

    /// Follows the brackets of a block. Returns the offset after the one that closes the first.
    fn close(&mut self, opens: u64, closes: u64) -> Option<usize> {
        // An empty pair changes nothing, unless it is the whole value.
        let empty = if self.depth > 0 { opens & closes >> 1 } else { 0 };
        let opens = opens ^ empty;
        let closes = closes ^ empty << 1;
        if self.depth > closes.count_ones() {
            self.depth = self.depth + opens.count_ones() - closes.count_ones();
            return None;
        }
        let mut rest = opens | closes;
        while rest != 0 {
            let offset = rest.trailing_zeros();
            self.depth = self.depth + 2 * (opens >> offset & 1) as u32 - 1;
            if self.depth == 0 {
                return Some(offset as usize + 1);
            }
            rest &= rest - 1;
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn documents() -> impl Strategy<Value = serde_json::Value> {
        let text = "[au \"\\\\{}\\]\\[é\u{1}]{0,12}";
        text.prop_map(serde_json::Value::from).prop_recursive(5, 80, 5, move |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Into::into),
                prop::collection::vec((text, inner), 0..4).prop_map(FromIterator::from_iter),
            ]
        })
    }

    proptest! {
        #[test]
        fn end_is_found_whatever_follows(
            documents in prop::collection::vec(documents(), 1..4),
            following in "[ \"\\\\u{}\n]{0,70}",
            cut in any::<prop::sample::Index>(),
        ) {
            let list = serde_json::Value::from(documents);
            let has_escape = list.to_string().contains("0001");
            for (text, is_compact) in [(format!("{list}"), !has_escape), (format!("{list:#}"), false)] {
                let all = format!("{text}{following}");
                prop_assert_eq!(measure(all.as_bytes()), Some((text.len(), is_compact)));
                prop_assert_eq!(measure(&text.as_bytes()[..cut.index(text.len())]), None);
            }
        }
    }

    #[test]
    fn control_character_in_a_string_is_refused() {
        assert_eq!(measure(b"[\"a\nb\"]"), None);
    }
}
