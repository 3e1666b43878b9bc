//! The manifests that users are given, in examples/kubernetes.

use serde_json::Value;
use std::path::Path;

/// The text of one.
///
/// # Panics
/// There is none of that name.
#[must_use]
pub fn text(name: &str) -> String {
    let dir = Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../examples/kubernetes"
    ));
    std::fs::read_to_string(dir.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// The objects in one.
///
/// # Panics
/// There is none of that name, or it is no YAML.
#[must_use]
pub fn objects(name: &str) -> Vec<Value> {
    serde_saphyr::from_multiple(&text(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}
