//! An empty crate that exists only to enable the dependency features in its manifest.
