//! The fields of a pod template, as Kubernetes publishes them. It refuses pods and claims with others.

/// A type a line, with its fields. Made by `make.py`, which says more, from Kubernetes 1.34 to 1.37.
const TYPES: &str = include_str!("../file/fields/pod.txt");

/// The fields of that type, as one text.
pub(crate) fn fields_of(kind: &str) -> Option<&'static str> {
    let line = |line: &'static str| line.strip_prefix(kind)?.strip_prefix(' ');
    TYPES.lines().find_map(line)
}

/// What is said of that field, behind its name.
#[cfg(any(feature = "fake", feature = "file"))]
pub(crate) fn field<'a>(fields: &'a str, key: &str) -> Option<&'a str> {
    field_with_versions(fields, key).map(|(field, _)| field)
}

/// The same, and which minor versions of Kubernetes have it: `36+`, from that one on; `35`, only that one; nothing, all.
pub(crate) fn field_with_versions<'a>(fields: &'a str, key: &str) -> Option<(&'a str, &'a str)> {
    let rest = fields.split(' ').find_map(|field| {
        let rest = field.strip_prefix(key)?;
        (!rest.starts_with(|c: char| c.is_ascii_alphanumeric())).then_some(rest)
    })?;
    Some(rest.split_once('@').unwrap_or((rest, "")))
}
