//! Evenkeel keeps a fleet of executor pods at the state its engine asks for.
//!
//! An engine starts a [`Fleet`] on a cluster, says by its [`Handle`] how many executors it wants, and hears by
//! [`Running::events`] what becomes of them. The module [`shell`] shows what it does about each thing that it hears.
//!
//! # Words
//! - **Executor**: one worker, one pod. Its [id](core::ExecutorId) is `2-17`: the 17th that the second controller of
//!   this fleet has made. No id is used twice.
//! - **Group**: executors that are alike. It has a [template](PodTemplate), a [target](Handle::scale), and
//!   [settings](core::config::GroupConfig).
//! - **Notice**: what an engine is told, as [`Started`](core::output::Notice::Started) or
//!   [`Lost`](core::output::Notice::Lost), which has one [cause](core::output::Cause).
//! - **Status**: how the fleet stands, and for each group that is not at its target [why](core::plan::Unmet).
//!   [Findings](core::plan::Finding) are what is not as it should be beside that.
//! - **Cluster**: where executors live, behind [`port::Cluster`].
//! - **Lease, incarnation**: of all controllers of a fleet one acts, the holder of its Lease. The next one is the next
//!   incarnation, and adopts what it finds.
//!
//! Rules have names, such as GROW-3; `docs/rules.md` in the repository has them all.
//!
//! # Features
//! None is on by default.
//!
//! | feature | what it adds |
//! | --- | --- |
//! | `kubernetes` | executors as pods, in Kubernetes |
//! | `kube` | the same, for programs that name a Kubernetes version of `k8s-openapi` themselves |
//! | `process` | executors as processes of this machine |
//! | `fake` | a Kubernetes in memory, with virtual time: for your tests |
//! | `file` | fleet files |
//! | `http` | a control API for engines in other languages, and metrics |
//! | `page` | flight records as pages for a browser |
//!
//! `core` is the part that decides, without side effects. An engine needs its words, and none of its functions.

pub mod autoscale;
pub mod defaults;
#[cfg(any(feature = "file", feature = "kube"))]
mod encoding;
#[cfg(feature = "fake")]
pub mod fake;
#[cfg(feature = "file")]
pub mod file;
#[cfg(feature = "http")]
pub mod http;
pub mod json;
#[cfg(feature = "kube")]
pub mod kube;
mod lock;
pub mod meaning;
mod merge;
#[doc(hidden)]
pub mod messages;
#[cfg(feature = "page")]
pub mod page;
#[doc(hidden)]
pub mod pool;
pub mod port;
#[cfg(feature = "process")]
pub mod process;
pub mod shell;
mod stat;
pub mod status;
pub mod template;

pub use evenkeel_api as api;
pub use evenkeel_core as core;
/// The earlier name of [`messages`].
#[doc(hidden)]
pub use messages as words;
pub use shell::{Event, Fleet, FleetBuilder, Handle, Running};
pub use template::PodTemplate;

/// The README's example is compiled and run as a test.
#[cfg(all(doctest, feature = "fake"))]
#[doc = include_str!("../../README.md")]
struct Readme;
