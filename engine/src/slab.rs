//! A slab: values in numbered slots that indexes can refer to.

/// Slots per chunk. Chunks never move, so growing copies nothing.
const CHUNK: usize = 4096;

/// Values in stable, numbered slots. A slot is reused after its value is removed.
#[derive(Debug)]
pub(crate) struct Slab<T> {
    chunks: Vec<Vec<Option<T>>>,
    free: Vec<u32>,
}

impl<T> Default for Slab<T> {
    fn default() -> Self {
        Slab { chunks: Vec::new(), free: Vec::new() }
    }
}

impl<T> Slab<T> {
    pub(crate) fn insert(&mut self, value: T) -> u32 {
        if let Some(number) = self.free.pop() {
            *self.slot(number) = Some(value);
            return number;
        }
        if self.chunks.last().is_none_or(|chunk| chunk.len() == CHUNK) {
            // The first chunk grows as it is filled: most slabs stay small.
            let capacity = if self.chunks.is_empty() { 0 } else { CHUNK };
            self.chunks.push(Vec::with_capacity(capacity));
        }
        let last = self.chunks.len() - 1;
        let number = last * CHUNK + self.chunks[last].len();
        self.chunks[last].push(Some(value));
        u32::try_from(number).expect("memory is full long before 2^32 values are in it")
    }

    /// Removes a value that must exist.
    pub(crate) fn remove(&mut self, number: u32) -> T {
        let value = self.slot(number).take().expect("a value is removed once");
        self.free.push(number);
        value
    }

    /// The value in a slot that may have been vacated.
    pub(crate) fn find(&self, number: u32) -> Option<&T> {
        let index = number as usize;
        self.chunks[index / CHUNK][index % CHUNK].as_ref()
    }

    /// The value in a slot that must be occupied.
    pub(crate) fn get(&self, number: u32) -> &T {
        self.find(number).expect("indexes hold numbers of things that exist")
    }

    pub(crate) fn get_mut(&mut self, number: u32) -> &mut T {
        self.slot(number).as_mut().expect("indexes hold numbers of things that exist")
    }

    fn slot(&mut self, number: u32) -> &mut Option<T> {
        let index = number as usize;
        &mut self.chunks[index / CHUNK][index % CHUNK]
    }

    /// All values with their slot numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &T)> {
        let slots = self.chunks.iter().flatten().zip(0..);
        slots.filter_map(|(value, number)| Some((number, value.as_ref()?)))
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (u32, &mut T)> {
        let slots = self.chunks.iter_mut().flatten().zip(0..);
        slots.filter_map(|(value, number)| Some((number, value.as_mut()?)))
    }

    /// Whether each slot has a value, in the order of their numbers.
    pub(crate) fn occupied(&self) -> impl Iterator<Item = bool> {
        self.chunks.iter().flatten().map(Option::is_some)
    }

    pub(crate) fn len(&self) -> usize {
        let full = self.chunks.len().saturating_sub(1) * CHUNK;
        full + self.chunks.last().map_or(0, Vec::len) - self.free.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_stay_and_are_used_again() {
        let mut slab = Slab::default();
        let numbers: Vec<u32> = (0..10_000).map(|value| slab.insert(value)).collect();
        for &number in numbers.iter().step_by(2) {
            assert_eq!(slab.remove(number), number);
            assert_eq!(slab.find(number), None);
        }
        assert_eq!(slab.len(), 5_000);
        assert!(numbers.iter().skip(1).step_by(2).all(|&number| *slab.get(number) == number));
        assert!((0..5_000).all(|value| numbers.contains(&slab.insert(value))));
        assert_eq!(slab.len(), 10_000);
    }
}
