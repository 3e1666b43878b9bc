//! Explanations and remedies for status reasons and findings. docs/operating.md describes each in
//! more detail.
//!
//! ```
//! use evenkeel::{core::plan::Unmet, explanations};
//!
//! let (what, remedy) = explanations::unmet(Unmet::Quota);
//! assert_eq!((what, remedy), ("a resource quota is full", "raise it, or lower the target"));
//! ```

pub use evenkeel_runtime::explanations::{
    brief, fallback, finding, label, problem, reason, rule, unmet,
};
