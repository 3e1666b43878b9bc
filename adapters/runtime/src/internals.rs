//! The operations on a fleet that only Evenkeel's own front ends need.

use crate::Handle;
use evenkeel_port::util::lock;
use std::ops::Deref;

/// A [`Handle`] with the additional methods for the control API, the driver and the operator. The
/// crate `evenkeel` does not export it.
#[derive(Clone, Copy)]
pub struct Internals<'a>(pub &'a Handle);

impl Internals<'_> {
    /// Makes a drop of the fleet return without waiting for the shutdown.
    pub fn abandon(self) {
        lock(&self.desired).is_abandoned = true;
    }
}

impl Deref for Internals<'_> {
    type Target = Handle;

    fn deref(&self) -> &Handle {
        self.0
    }
}
