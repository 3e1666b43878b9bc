//! The schema of a pod template, as published by Kubernetes. The server rejects pods and claims
//! with unknown fields.

/// One type per line, followed by its fields. Generated from Kubernetes 1.34 to 1.38 by `make.py`,
/// which documents the format.
const TYPES: &str = include_str!("pod.txt");

/// Returns the fields of the type `kind`, as one space-separated string.
pub fn fields_of(kind: &str) -> Option<&'static str> {
    let line = |line: &'static str| line.strip_prefix(kind)?.strip_prefix(' ');
    TYPES.lines().find_map(line)
}

/// Returns the type information that follows the field `key` in `fields`.
pub fn field<'a>(fields: &'a str, key: &str) -> Option<&'a str> {
    field_with_versions(fields, key).map(|(field, _)| field)
}

/// Like `field`, but also returns the Kubernetes minor versions that have the field: `36+` for 1.36
/// and later, `35` for 1.35 only, or an empty string for all.
pub fn field_with_versions<'a>(fields: &'a str, key: &str) -> Option<(&'a str, &'a str)> {
    let rest = fields.split(' ').find_map(|field| {
        let rest = field.strip_prefix(key)?;
        (!rest.starts_with(|c: char| c.is_ascii_alphanumeric())).then_some(rest)
    })?;
    Some(rest.split_once('@').unwrap_or((rest, "")))
}
