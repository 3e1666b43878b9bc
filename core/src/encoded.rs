//! The earlier paths of types that are now in [`observed`](crate::observed).

pub use crate::observed::{ClusterMetric, Denial, WorkReport, ZoneId, released::encoding::PodFlag};
