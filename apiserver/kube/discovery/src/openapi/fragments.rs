//! Assembles a document from the encoded and compressed fragments of its sources: the built-in types, a
//! custom resource, or an aggregated server. A change then costs only the fragments of its own source.

use std::collections::HashSet;
use std::io::Write as _;
use std::sync::Arc;

use bytes::Bytes;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use mainstay_json::{Map, Value, json, write_text};
use mainstay_kube_base::crd::schema::Fragments;
use mainstay_kube_base::gzip_parts;
use mainstay_kube_base::limits::OPENAPI_BUDGET_PARTS;
use mainstay_machinery::release::Release;
use mainstay_runtime::cache::{Size, SlotCache};
use mainstay_runtime::context::ServerLocal;
use xxhash_rust::xxh3::xxh3_64;

use super::{SwaggerFormat, document, gnostic, v2};

pub static CACHE: ServerLocal<SlotCache> =
    ServerLocal::new(|| SlotCache::new("openapi", Size::PartOfBudget(OPENAPI_BUDGET_PARTS)));

/// The version and encoding of a document.
#[derive(Debug, Clone, Copy)]
pub(super) enum Format {
    V2(SwaggerFormat),
    V3(SwaggerFormat),
}

/// The two parts of a document to which sources add.
#[derive(Clone, Copy)]
pub(super) enum Section {
    Schemas,
    Paths,
}

pub(super) trait Source: Send + Sync {
    fn fragments(&self) -> &Fragments;

    /// The members of a section, in the form of v3.
    fn members(&self, section: Section, format: Format) -> Map;
}

/// A part of a document. Only the compressed bytes are kept, since inflating them costs little.
pub(super) struct Fragment {
    pub(super) blocks: Bytes,
    pub(super) checksum: Crc,
    /// The hashes of the names of its members.
    added: Vec<u64>,
    /// Those of the members that it lacks because an earlier source had them.
    omitted: Vec<u64>,
}

impl Fragment {
    fn new(plain: &[u8], blocks: &[u8]) -> Fragment {
        let blocks = Bytes::copy_from_slice(blocks);
        let mut checksum = Crc::new();
        checksum.update(plain);
        Fragment { blocks, checksum, added: Vec::new(), omitted: Vec::new() }
    }

    fn compressed(plain: &[u8]) -> Fragment {
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(plain).expect("writing to memory works");
        Fragment::new(plain, &gzip_parts::blocks(encoder))
    }

    fn uncompressed(plain: &[u8]) -> Arc<Fragment> {
        Arc::new(Fragment::new(plain, &gzip_parts::uncompressed_blocks(plain)))
    }

    /// A v3 document that has a single source.
    pub(super) fn whole(
        cached: &Fragments,
        encoding: SwaggerFormat,
        make: impl FnOnce() -> Value,
    ) -> Arc<Fragment> {
        let format = Format::V3(encoding);
        cached[format.index()][0]
            .get_or_make(&CACHE, || Fragment::compressed(&format.encode(&make())))
    }

    /// What a source adds to the members that are `known`.
    fn after(
        known: &HashSet<u64>,
        source: &dyn Source,
        section: Section,
        format: Format,
    ) -> Arc<Fragment> {
        let make = || {
            let mut added = Vec::new();
            let mut omitted = Vec::new();
            let mut members = source.members(section, format);
            members.retain(|name, _| {
                let name = xxh3_64(name.as_bytes());
                let is_new = !known.contains(&name);
                if is_new { &mut added } else { &mut omitted }.push(name);
                is_new
            });
            Fragment { added, omitted, ..Fragment::compressed(&format.write(section, members)) }
        };
        let slot = &source.fragments()[format.index()][section as usize];
        // A second round makes the fragment again, unless another request has just done so.
        loop {
            let found = slot.get_or_make(&CACHE, make);
            let is_known = |name: &u64| known.contains(name);
            if !found.added.iter().any(is_known) && found.omitted.iter().all(is_known) {
                return found;
            }
            slot.clear();
        }
    }
}

impl Format {
    fn index(self) -> usize {
        match self {
            Format::V2(encoding) => encoding as usize,
            Format::V3(encoding) => 2 + encoding as usize,
        }
    }

    fn is_json(self) -> bool {
        matches!(self, Format::V2(SwaggerFormat::Json) | Format::V3(SwaggerFormat::Json))
    }

    fn encode(self, document: &Value) -> Vec<u8> {
        match self {
            _ if self.is_json() => document.to_string().into_bytes(),
            Format::V2(_) => gnostic::encode(document),
            Format::V3(_) => gnostic::v3::encode(document),
        }
    }

    fn write(self, section: Section, members: Map) -> Vec<u8> {
        let (members, path): (_, &[&str]) = match (self, section) {
            (Format::V2(_), Section::Schemas) => (v2::definitions(members), &["definitions"]),
            (Format::V2(_), Section::Paths) => (v2::paths(members), &["paths"]),
            (Format::V3(_), Section::Schemas) => (members, &["components", "schemas"]),
            (Format::V3(_), Section::Paths) => (members, &["paths"]),
        };
        if !self.is_json() {
            // Concatenated protobuf messages merge into one.
            let around = |inner: Value, field: &&'static str| Map::from([(*field, inner)]).into();
            return self.encode(&path.iter().rfold(members.into(), around));
        }
        let mut out = Vec::new();
        for (name, value) in &members {
            if !out.is_empty() {
                out.push(b',');
            }
            write_text(name, &mut out);
            out.push(b':');
            value.write(&mut out);
        }
        out
    }

    /// What stands before the schemas, before the paths, at the end, and between two fragments.
    fn frame(self, release: Release) -> [Arc<Fragment>; 4] {
        let empty = self.encode(&match self {
            Format::V2(_) => v2::frame(release),
            Format::V3(_) => document(release, json!({}), Map::new()),
        });
        if !self.is_json() {
            return [&empty[..], b"", b"", b""].map(Fragment::uncompressed);
        }
        let [schemas, paths] =
            [memchr::memmem::find(&empty, b"{}"), memchr::memmem::rfind(&empty, b"{}")]
                .map(|start| start.expect("these are its only empty objects") + 1);
        [&empty[..schemas], &empty[schemas..paths], &empty[paths..], b","]
            .map(Fragment::uncompressed)
    }
}

/// The fragments of a document, each made when it is reached. Of several schemas or paths with one
/// name, the document has the first.
pub(super) fn assemble(
    sources: Vec<Arc<dyn Source>>,
    format: Format,
    release: Release,
) -> impl Iterator<Item = Arc<Fragment>> + Send {
    let [head, middle, tail, separator] = format.frame(release);
    let section = |section| {
        let mut known = HashSet::new();
        let separator = separator.clone();
        let fragments = sources.clone().into_iter().filter_map(move |source| {
            let fragment = Fragment::after(&known, &*source, section, format);
            known.extend(&fragment.added);
            (!fragment.added.is_empty()).then(|| [separator.clone(), fragment])
        });
        fragments.flatten().skip(1)
    };
    let [schemas, paths] = [Section::Schemas, Section::Paths].map(section);
    [head].into_iter().chain(schemas).chain([middle]).chain(paths).chain([tail])
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::super::Streamed;
    use super::*;

    /// A source that shares a schema with the others, and notes that it was encoded.
    struct Numbered(usize, Fragments, AtomicBool);

    impl Source for Numbered {
        fn fragments(&self) -> &Fragments {
            &self.1
        }

        fn members(&self, section: Section, _: Format) -> Map {
            self.2.store(true, Ordering::Relaxed);
            mainstay_machinery::object::into_object(match (section, self.0) {
                (Section::Schemas, number) => {
                    json!({"shared": {"type": "string"}, format!("own{number}"): {}})
                }
                (Section::Paths, 1) => json!({}),
                (Section::Paths, number) => json!({format!("/{number}"): {}}),
            })
        }
    }

    #[test]
    fn only_the_sources_that_a_change_affects_are_encoded() {
        let fresh = || [0, 1, 2].map(|n| Arc::new(Numbered(n, Default::default(), false.into())));
        let sources = fresh();
        let encodings = [SwaggerFormat::Json, SwaggerFormat::Protobuf];
        for format in [encodings.map(Format::V2), encodings.map(Format::V3)].concat() {
            let steps: [(&[usize], &[usize]); 5] = [
                (&[0, 2], &[0, 2]),
                (&[0, 1, 2], &[1]),
                (&[0, 1], &[]),
                (&[1, 2], &[1]),
                (&[0, 1, 2], &[1]),
            ];
            for (chosen, expected) in steps {
                let bytes = |all: &[Arc<Numbered>; 3], is_compressed| {
                    let chosen = chosen.iter().map(|n| all[*n].clone() as _).collect();
                    let document =
                        Streamed::new("", format, assemble(chosen, format, Release::DEFAULT));
                    let mut bytes = Vec::new();
                    document.reader(is_compressed).read_to_end(&mut bytes).unwrap();
                    bytes
                };
                let document = bytes(&sources, false);
                let encoded = (0..3).filter(|n| sources[*n].2.swap(false, Ordering::Relaxed));
                assert_eq!(Vec::from_iter(encoded), expected);
                assert_eq!(document, bytes(&fresh(), false));
                assert_eq!(memchr::memmem::find_iter(&document, "shared").count(), 1);
                assert_eq!(serde_json::from_slice::<Value>(&document).is_ok(), format.is_json());
                let gzip = bytes(&sources, true);
                let mut inflated = Vec::new();
                flate2::read::GzDecoder::new(&gzip[..]).read_to_end(&mut inflated).unwrap();
                assert_eq!(document, inflated);
            }
        }
    }
}
