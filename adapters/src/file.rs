//! Parsing, validation and defaults of fleet files.
//!
//! Every error is a single line with the file, line, column and field, the problem, and a remedy.
//! The keys of `config` and of a group are separate types, so that other file formats can embed
//! them.
//!
//! ```
//! let text = "fleet: demo\ngroups: {small: {target: 3, image: 'worker:1'}}\n";
//! let file = evenkeel::file::parse(text, "fleet.yaml")?;
//! assert_eq!(file.groups["small"].desired().target, 3);
//! let wrong = evenkeel::file::parse(&text.replace("target", "traget"), "fleet.yaml");
//! assert!(wrong.unwrap_err().to_string().contains("did you mean target?"));
//! # Ok::<(), evenkeel::file::FileError>(())
//! ```

pub use evenkeel_file::{
    Amount, AvoidNodesKey, Bound, Bytes, ClaimKeys, ClusterKind, ConfigKeys, Document, Duration,
    Factor, FallbackKeys, FileError, FixedRamp, FleetFile, FleetKeys, GroupFile, GroupKeys,
    IdleTimeout, InheritEnv, MOST_EXECUTORS, MaxDeletes, MemoryStepKeys, MoreKeys, OnMaxIdle,
    OrNever, PoolSizeKeys, Position, QuantityText, RampKey, ResizeKeys, ResourceKeys, RollKeys,
    ScaleDown, Share, decoded, documents, expand_path, from_yaml, keys, parse, parse_for,
    parse_with_keys, read, read_for, text,
};
