//! Loads the manifests that ship in examples/kubernetes.

use serde_json::Value;
use std::path::Path;

/// Returns the text of the manifest `name`.
///
/// # Panics
/// Panics if the manifest does not exist.
#[must_use]
pub fn text(name: &str) -> String {
    let dir = Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../examples/kubernetes"
    ));
    std::fs::read_to_string(dir.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Returns the objects in the manifest `name`.
///
/// # Panics
/// Panics if the manifest does not exist or is not valid YAML.
#[must_use]
pub fn objects(name: &str) -> Vec<Value> {
    serde_saphyr::from_multiple(&text(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}
