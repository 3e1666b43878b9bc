//! Fleet events as flat JSON objects, for programs that are not written in Rust.
//! `evenkeel run --format json` and the control API use this format.
//!
//! ```
//! use evenkeel::{core::output::Notice, json};
//!
//! assert_eq!(json::notice(&Notice::Halted), serde_json::json!({"notice": "halted"}));
//! ```

pub use evenkeel_runtime::json::{action, notice, numbered_notice, status, warning};
