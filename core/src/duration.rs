//! Conversions between [`Span`] and [`Duration`].

use crate::Span;
use std::time::Duration;

/// Rounds up to whole milliseconds, so that only zero becomes zero. Saturates at [`Span::NEVER`].
impl From<Duration> for Span {
    fn from(duration: Duration) -> Self {
        u64::try_from(duration.as_nanos().div_ceil(1_000_000)).map_or(Self::NEVER, Self)
    }
}

impl From<Span> for Duration {
    fn from(span: Span) -> Self {
        Self::from_millis(span.0)
    }
}
