//! Fleet files: what a user writes, and its defaults.
//!
//! Every error is one line with file, line, column and field, what is wrong and the way out. The keys of `config` and of
//! a group are types of their own, for other files that have them too.
//!
//! ```
//! let text = "fleet: demo\ngroups: {small: {target: 3, image: 'worker:1'}}\n";
//! let file = evenkeel::file::parse(text, "fleet.yaml")?;
//! assert_eq!(file.groups["small"].wish.target, 3);
//! let wrong = evenkeel::file::parse(&text.replace("target", "traget"), "fleet.yaml");
//! assert!(wrong.unwrap_err().to_string().contains("did you mean target?"));
//! # Ok::<(), evenkeel::file::FileError>(())
//! ```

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
mod node;
#[cfg_attr(
    not(feature = "http"),
    allow(dead_code, reason = "only the control API is told of such groups")
)]
pub(crate) mod running;
#[cfg(test)]
mod tests;
mod text;
mod values;
mod whitespace;

pub use config::{ConfigKeys, FixedRamp, MaxDeletes, OnMaxIdle, RampKey};
pub use error::{FileError, Position};
pub use fallback::FallbackKeys;
pub use fleet::{ClusterKind, FleetFile, FleetKeys, GroupFile, Weather};
pub use group::{
    ClaimKeys, GroupKeys, InheritEnv, MoreKeys, ResizeKeys, ResourceKeys, RollKeys, ShrinkKey,
};
pub use text::{decoded, found, text};
pub use values::{
    Amount, Bound, Bytes, Duration, Factor, MOST_EXECUTORS, OrNever, QuantityText, Share,
};

use crate::template::FieldPath;
use node::Node;
use serde::de::DeserializeOwned;
use std::path::Path;

/// Reads the fleet file at `path`.
///
/// # Errors
/// It can't be read, or is no good fleet file.
pub fn read(path: &Path) -> Result<FleetFile, FileError> {
    read_for(path, None)
}

/// Reads the fleet file at `path` for that cluster, whatever the file says.
///
/// # Errors
/// It can't be read, or is no good fleet file for that cluster.
pub fn read_for(path: &Path, cluster: Option<ClusterKind>) -> Result<FleetFile, FileError> {
    parse_for(&text(path)?, &path.display().to_string(), cluster)
}

/// Reads `text` as the fleet file of that name.
///
/// # Errors
/// It is no good fleet file.
pub fn parse(text: &str, name: &str) -> Result<FleetFile, FileError> {
    parse_for(text, name, None)
}

/// Reads `text` as the fleet file of that name for that cluster, whatever the file says.
///
/// # Errors
/// It is no good fleet file for that cluster.
pub fn parse_for(
    text: &str,
    name: &str,
    cluster: Option<ClusterKind>,
) -> Result<FleetFile, FileError> {
    parse_with_keys(text, name, cluster).map(|(file, _)| file)
}

/// Reads `text` as the fleet file of that name for that cluster, or for the one that it names; with its keys as they were
/// written.
///
/// # Errors
/// It is no good fleet file for that cluster.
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

/// Reads `text` as any other YAML document, with errors like those of fleet files.
///
/// # Errors
/// It is not YAML, or not what `T` takes.
pub fn from_yaml<T: DeserializeOwned>(text: &str, name: &str) -> Result<T, FileError> {
    decode(&Node::read(text, name)?, name)
}

/// Reads each document of `text` that says something, as [`from_yaml`] reads the only one.
///
/// # Errors
/// It is not YAML, or a document is not what `T` takes.
pub fn documents<T: DeserializeOwned>(text: &str, name: &str) -> Result<Vec<T>, FileError> {
    let trees = Node::read_all(text, name)?;
    trees.iter().map(|tree| decode(tree, name)).collect()
}

/// Any other YAML document: read, and able to say where in it something is.
pub struct Document {
    tree: Node,
    name: String,
}

impl Document {
    /// Reads the file at `path`.
    ///
    /// # Errors
    /// It can't be read, or is not YAML.
    pub fn read(path: &Path) -> Result<Self, FileError> {
        Self::parse(&text(path)?, &path.display().to_string())
    }

    /// Reads `text` as the document of that name.
    ///
    /// # Errors
    /// It is not YAML.
    pub fn parse(text: &str, name: &str) -> Result<Self, FileError> {
        Ok(Self {
            tree: Node::read(text, name)?,
            name: name.to_owned(),
        })
    }

    /// What it says.
    ///
    /// # Errors
    /// It is not what `T` takes.
    pub fn decode<T: DeserializeOwned>(&self) -> Result<T, FileError> {
        decode(&self.tree, &self.name)
    }

    /// An error about that field of it.
    #[must_use]
    pub fn error(&self, field: FieldPath, message: &str) -> FileError {
        FileError::new(&self.name, Some(self.tree.locate(&field).0), field, message)
    }
}

fn decode<T: DeserializeOwned>(tree: &Node, name: &str) -> Result<T, FileError> {
    T::deserialize(tree).map_err(|error| error.into_file_error(name, tree))
}
