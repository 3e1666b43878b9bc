//! Parsing, validation and defaults of fleet files. The table in [`keys`] drives the parser, the
//! reference and the Fleet resource's schema. `evenkeel::file` has an example.

mod check;
mod config;
mod decode;
mod error;
mod fallback;
mod fields;
mod fleet;
#[cfg(test)]
mod formatting_tests;
mod group;
pub mod keys;
#[cfg(test)]
mod limit_tests;
mod node;
pub mod running;
pub mod stdio;

#[cfg(test)]
mod tests;
mod text;
mod values;
mod whitespace;

pub use config::{AvoidNodesKey, ConfigKeys, FixedRamp, MaxDeletes, OnMaxIdle, RampKey};
pub use error::{FileError, Position};
pub use fallback::FallbackKeys;
pub use fleet::{ClusterKind, FaultProfile, FleetFile, FleetKeys, GroupFile};
pub use group::{
    ClaimKeys, GroupKeys, InheritEnv, MemoryStepKeys, MoreKeys, PoolSizeKeys, ResizeKeys,
    ResourceKeys, RollKeys, ScaleDown,
};
pub use text::{decoded, expand_path, text};
pub use values::{
    Amount, Bound, Bytes, Duration, Factor, IdleTimeout, MOST_EXECUTORS, OrNever, QuantityText,
    Share,
};

use evenkeel_port::template::FieldPath;
use node::Node;
use serde::de::DeserializeOwned;
use std::path::Path;

/// Reads the fleet file at `path`.
///
/// # Errors
/// Returns an error if the file cannot be read or is not a valid fleet file.
pub fn read(path: &Path) -> Result<FleetFile, FileError> {
    read_for(path, None)
}

/// Reads the fleet file at `path`. If `cluster` is set, it overrides the file's `cluster` key.
///
/// # Errors
/// Returns an error if the file cannot be read or is not valid for that cluster kind.
pub fn read_for(path: &Path, cluster: Option<ClusterKind>) -> Result<FleetFile, FileError> {
    parse_for(&text(path)?, &path.display().to_string(), cluster)
}

/// Parses `text` as a fleet file. `name` is the file's path, used in errors and to resolve a
/// relative `working_dir`.
///
/// # Errors
/// Returns an error if `text` is not a valid fleet file.
pub fn parse(text: &str, name: &str) -> Result<FleetFile, FileError> {
    parse_for(text, name, None)
}

/// Like [`parse`], but if `cluster` is set, it overrides the file's `cluster` key.
///
/// # Errors
/// Returns an error if `text` is not a valid fleet file for that cluster kind.
pub fn parse_for(
    text: &str,
    name: &str,
    cluster: Option<ClusterKind>,
) -> Result<FleetFile, FileError> {
    parse_with_keys(text, name, cluster).map(|(file, _)| file)
}

/// Like [`parse_for`], but also returns the keys as they were written in the file.
///
/// # Errors
/// Returns an error if `text` is not a valid fleet file for that cluster kind.
pub fn parse_with_keys(
    text: &str,
    name: &str,
    cluster: Option<ClusterKind>,
) -> Result<(FleetFile, FleetKeys), FileError> {
    let tree = Node::read(text, name)?.without_extension_keys();
    let keys: FleetKeys = decode(&tree, name)?;
    let file = fleet::validate(keys.clone(), &tree, name, cluster)?;
    Ok((file, keys))
}

/// Deserializes any YAML document, with errors in the same format as for fleet files.
///
/// # Errors
/// Returns an error if `text` is not valid YAML or does not match `T`.
pub fn from_yaml<T: DeserializeOwned>(text: &str, name: &str) -> Result<T, FileError> {
    decode(&Node::read(text, name)?, name)
}

/// Like [`from_yaml`], but deserializes every non-empty document in `text`.
///
/// # Errors
/// Returns an error if `text` is not valid YAML or a document does not match `T`.
pub fn documents<T: DeserializeOwned>(text: &str, name: &str) -> Result<Vec<T>, FileError> {
    let trees = Node::read_all(text, name)?;
    trees.iter().map(|tree| decode(tree, name)).collect()
}

/// A parsed YAML document of any kind that can report errors with the position of a field.
pub struct Document {
    tree: Node,
    name: String,
}

impl Document {
    /// Reads the file at `path`.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read or is not valid YAML.
    pub fn read(path: &Path) -> Result<Self, FileError> {
        Self::parse(&text(path)?, &path.display().to_string())
    }

    /// Parses `text`. `name` is the file name to show in errors.
    ///
    /// # Errors
    /// Returns an error if `text` is not valid YAML.
    pub fn parse(text: &str, name: &str) -> Result<Self, FileError> {
        Ok(Self {
            tree: Node::read(text, name)?,
            name: name.to_owned(),
        })
    }

    /// Deserializes the document.
    ///
    /// # Errors
    /// Returns an error if the document does not match `T`.
    pub fn decode<T: DeserializeOwned>(&self) -> Result<T, FileError> {
        decode(&self.tree, &self.name)
    }

    /// Creates an error with `message` at the position of `field`.
    #[must_use]
    pub fn error(&self, field: FieldPath, message: &str) -> FileError {
        FileError::new(&self.name, Some(self.tree.locate(&field).0), field, message)
    }
}

fn decode<T: DeserializeOwned>(tree: &Node, name: &str) -> Result<T, FileError> {
    T::deserialize(tree).map_err(|error| error.into_file_error(name, tree))
}
