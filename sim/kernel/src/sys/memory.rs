//! Reads and writes the memory of another process.

use syscalls::{Errno, Sysno, syscall};

/// The number of words that one system call reads ahead.
const CHUNK_WORDS: usize = 128;

/// The memory of the child with this process id.
#[derive(Clone, Copy)]
pub struct Memory(pub(super) i32);

impl Memory {
    pub fn read(self, address: u64, buffer: &mut [u8]) -> Result<(), Errno> {
        require_all(self.read_some(address, buffer)?, buffer.len())
    }

    /// Reads up to the end of the mapping, and returns the number of bytes.
    pub fn read_some(self, address: u64, buffer: &mut [u8]) -> Result<usize, Errno> {
        let (local, length) = (buffer.as_mut_ptr(), buffer.len());
        // SAFETY: The buffer is valid for writing.
        unsafe { self.copy(Sysno::process_vm_readv, local, address, length) }
    }

    /// Returns the address and the value of each word from `start` to the end of the mapping.
    pub fn words_from(self, start: u64) -> impl Iterator<Item = (u64, u64)> {
        let chunks = (start..)
            .step_by(8 * CHUNK_WORDS)
            .map_while(move |address| {
                let mut words = [[0; 8]; CHUNK_WORDS];
                let length = self.read_some(address, words.as_flattened_mut()).ok()?;
                Some(words.into_iter().take(length / 8).map(u64::from_ne_bytes))
            });
        (start..).step_by(8).zip(chunks.flatten())
    }

    pub fn write(self, address: u64, bytes: &[u8]) -> Result<(), Errno> {
        let (local, length) = (bytes.as_ptr().cast_mut(), bytes.len());
        // SAFETY: This call only reads the bytes.
        let written = unsafe { self.copy(Sysno::process_vm_writev, local, address, length) }?;
        require_all(written, length)
    }

    /// # Safety
    /// `local` must be valid for what `call` does with `length` bytes.
    unsafe fn copy(
        self,
        call: Sysno,
        local: *mut u8,
        remote: u64,
        length: usize,
    ) -> Result<usize, Errno> {
        let [local, remote] = [local.cast(), remote as _].map(|iov_base| libc::iovec {
            iov_base,
            iov_len: length,
        });
        // SAFETY: The caller guarantees the local buffer, and Linux checks the remote one.
        let copied =
            unsafe { syscall!(call, self.0, &raw const local, 1, &raw const remote, 1, 0) };
        copied.map_err(|_| Errno::EFAULT)
    }
}

fn require_all(copied: usize, length: usize) -> Result<(), Errno> {
    (copied == length).then_some(()).ok_or(Errno::EFAULT)
}
