//! The subset of the Kubernetes API that a fleet needs, shared by the Kubernetes adapter and the
//! fake.
//!
//! The crate defines its own types, so that no client library's types appear in the public API.

#[doc(hidden)]
pub mod answer;
pub mod claim;
pub mod decode;
#[doc(hidden)]
pub mod items;
pub mod labels;
#[doc(hidden)]
pub mod lines;
pub mod owner;
pub mod pod;
pub mod quantity;
#[doc(hidden)]
pub mod status;
#[doc(hidden)]
pub mod stored;
pub mod view;
pub mod waits;
mod worker;
