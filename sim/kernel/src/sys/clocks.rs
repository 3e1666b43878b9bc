//! The memory from which the preloaded library of each process reads the time.

use super::{file_with, interface::Clocks};
use std::{fs::File, io, os::fd::AsRawFd as _, ptr, sync::atomic::Ordering::Relaxed};

/// A file that holds [`Clocks`], and its mapping in this process.
pub struct SharedClocks {
    pub file: File,
    mapping: *mut libc::c_void,
}

impl SharedClocks {
    pub fn new() -> io::Result<Self> {
        let file = file_with(&[0; size_of::<Clocks>()])?;
        let (size, access) = (size_of::<Clocks>(), libc::PROT_READ | libc::PROT_WRITE);
        let (anywhere, descriptor) = (ptr::null_mut(), file.as_raw_fd());
        // SAFETY: The mapping is new, so it replaces nothing.
        match unsafe { libc::mmap(anywhere, size, access, libc::MAP_SHARED, descriptor, 0) } {
            libc::MAP_FAILED => Err(io::Error::last_os_error()),
            mapping => Ok(Self { file, mapping }),
        }
    }

    /// Sets each clock to the words of a `timespec`.
    pub fn set(&self, times: [[u64; 2]; 2]) {
        // SAFETY: The mapping is aligned, and all processes access it atomically.
        let clocks = unsafe { &*self.mapping.cast::<Clocks>() };
        for (word, value) in clocks.as_flattened().iter().zip(times.as_flattened()) {
            word.store(*value, Relaxed);
        }
    }
}

impl Drop for SharedClocks {
    fn drop(&mut self) {
        // SAFETY: No reference to the mapping remains.
        unsafe { libc::munmap(self.mapping, size_of::<Clocks>()) };
    }
}
