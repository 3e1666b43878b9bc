//! All integration tests of this crate, in one binary, because each additional binary would need
//! its own link step.

mod costs;
mod ends;
mod evictions;
mod groups;
mod harness;
mod large;
mod layout;
mod manual;
mod observed;
mod outages;
mod probes;
mod properties;
mod purity;
mod reasons;
mod redact;
mod reporting;
mod retention;
mod scenarios;
mod scheduler;
mod shutdown_limits;
mod takeover;
mod types;
