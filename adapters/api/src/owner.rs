//! The owner of a fleet's executors, for garbage collection (LIVE-3).

use serde::{Deserialize, Serialize};

/// The executors' only owner. The cluster garbage-collects them when this object is deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Owner {
    /// The pod that the controller runs in.
    Driver,
    /// No owner: executors outlive the controller until they are deleted explicitly.
    None,
    /// An object in the executors' namespace.
    #[serde(untagged)]
    Object {
        /// The owner's `apiVersion`, such as `apps/v1`. Required for kinds that Evenkeel does not
        /// know.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        api_version: Option<String>,
        /// The owner's `kind`.
        kind: String,
        /// The owner's name.
        name: String,
    },
}
