//! Where a decoder is in a document. Each level lives on the stack, and becomes text only for a message.

#[derive(Clone, Copy)]
pub(super) enum Location<'a> {
    Root,
    /// A field of the structure with the OpenAPI name `owner`.
    Field {
        parent: &'a Location<'a>,
        owner: &'a str,
        name: &'a str,
    },
    Key(&'a Location<'a>, &'a str),
    Index(&'a Location<'a>, usize),
}

impl<'a> Location<'a> {
    /// With map keys and list indexes: `spec.containers[0].ports`.
    pub(super) fn full(&self) -> String {
        self.text(true)
    }

    /// Field names only, as in Go's errors: `spec.containers.ports`.
    pub(super) fn fields(&self) -> String {
        self.text(false)
    }

    fn text(&self, is_full: bool) -> String {
        let mut text = String::new();
        let steps: Vec<_> = self.steps().collect();
        for step in steps.into_iter().rev() {
            match step {
                Location::Field { name, .. } => push_key(&mut text, name),
                Location::Key(_, key) if is_full => push_key(&mut text, key),
                Location::Index(_, index) if is_full => text.push_str(&format!("[{index}]")),
                _ => {}
            }
        }
        text
    }

    /// The structure that has the innermost field: `Pod` of `io.k8s.api.core.v1.Pod`.
    pub(super) fn owner(&self) -> Option<&'a str> {
        self.steps().find_map(|step| match step {
            Location::Field { owner, .. } => owner.rsplit('.').next(),
            _ => None,
        })
    }

    /// From here to the root.
    fn steps(&self) -> impl Iterator<Item = Location<'a>> + use<'a> {
        std::iter::successors(Some(*self), |step| match *step {
            Location::Root => None,
            Location::Field { parent, .. }
            | Location::Key(parent, _)
            | Location::Index(parent, _) => Some(*parent),
        })
    }
}

fn push_key(path: &mut String, key: &str) {
    if !path.is_empty() {
        path.push('.');
    }
    path.push_str(key);
}
