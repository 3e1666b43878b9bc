//! The operations on a fleet that only Evenkeel's own front ends need.

use crate::Handle;
use std::ops::Deref;

/// A [`Handle`] with the additional methods for the control API, the driver and the operator. The
/// crate `evenkeel` does not export it.
#[derive(Clone, Copy)]
pub struct Internals<'a>(pub &'a Handle);

impl Deref for Internals<'_> {
    type Target = Handle;

    fn deref(&self) -> &Handle {
        self.0
    }
}
