//! The lives of pods, as a real kubelet wrote them: what was asked for, what was done, and each status that a watch showed.
//!
//! They are the files in `tests/lives`, one life each. The first part of a file is written by hand; `steps` and `events` are
//! recorded by `cargo test -p evenkeel-tests --test node -- --ignored record`.

mod normalize;
mod text;

pub use normalize::{Placeholders, normalize};
pub use text::text;

use evenkeel::api::pod::Pod;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::path::PathBuf;

/// What stands for every moment.
pub const TIMESTAMP: &str = "2026-01-01T00:00:00Z";

/// One life.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PodTrace {
    /// What happens, in a sentence.
    pub about: String,
    /// It needs a node that no other pod is on, since that node or all of its pods are struck.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own_node: bool,
    /// The pod's `metadata` and `spec`, as it is asked for.
    pub pod: Value,
    /// What is done, in this order: `create`, `until WORD`, or a command line. See `tests/lives/README.md`.
    pub script: Vec<String>,
    /// What a watch showed, but for what says the same as the one before it.
    #[serde(default)]
    pub steps: Vec<Step>,
    /// What the cluster told of the pod, each thing once.
    #[serde(default)]
    pub events: Vec<RecordedEvent>,
}

/// The pod at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// It is gone, and this is how it was last.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub gone: bool,
    /// Its node's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// It has a deletion timestamp, and this grace in seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleting: Option<i64>,
    /// What its containers ask for, once that is not what they were made with.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asks: Option<Value>,
    /// Its `status`.
    pub status: Value,
}

/// One of the pod's Events.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecordedEvent {
    /// One word.
    pub reason: String,
    /// A sentence.
    pub message: String,
}

impl PodTrace {
    /// The pod as it was at that step.
    ///
    /// # Panics
    /// It does not decode.
    #[must_use]
    pub fn pod_at(&self, name: &str, step: &Step) -> Pod {
        let mut pod = self.pod.clone();
        let meta = &mut pod["metadata"];
        meta["name"] = name.into();
        meta["uid"] = format!("uid-of-{name}").into();
        meta["creationTimestamp"] = TIMESTAMP.into();
        if let Some(grace) = step.deleting {
            meta["deletionTimestamp"] = TIMESTAMP.into();
            meta["deletionGracePeriodSeconds"] = grace.into();
        }
        let spec = &mut pod["spec"];
        if let Some(node) = &step.node {
            spec["nodeName"] = json!(node);
        }
        for (container, resources) in step.asks.iter().flat_map(|asks| asks.as_object()).flatten() {
            let containers = spec["containers"].as_array_mut().into_iter().flatten();
            for existing in containers.filter(|item| item["name"] == **container) {
                existing["resources"] = resources.clone();
            }
        }
        pod["status"] = step.status.clone();
        serde_json::from_value(pod).unwrap_or_else(|error| panic!("{name}: {error}"))
    }
}

/// Where they lie.
#[must_use]
pub fn dir() -> PathBuf {
    crate::workspace().join("tests/lives")
}

/// All of them by name, in order.
///
/// # Panics
/// One can't be read.
#[must_use]
pub fn all() -> Vec<(String, PodTrace)> {
    let files = std::fs::read_dir(dir()).expect("the lives");
    let mut all: Vec<_> = files
        .map(|file| file.expect("a file").path())
        .filter(|path| path.extension().is_some_and(|item| item == "json"))
        .map(|path| {
            let text = std::fs::read_to_string(&path).expect("a text");
            let trace = serde_json::from_str(&text);
            let trace = trace.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            let name = path.file_stem().expect("a name").to_string_lossy();
            (name.into_owned(), trace)
        })
        .collect();
    all.sort_by(|(a, _), (b, _)| a.cmp(b));
    all
}

/// Writes one down.
///
/// # Panics
/// It can't be written.
pub fn save(name: &str, trace: &PodTrace) {
    let all = serde_json::to_value(trace).expect("plain data");
    std::fs::write(dir().join(format!("{name}.json")), text(&all)).expect("written");
}
