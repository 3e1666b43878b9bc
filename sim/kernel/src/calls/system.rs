//! Describes the simulated machine, and gives its random bytes.

use super::{Context, Result, Stop};

/// The most random bytes that one call returns.
const MAX_RANDOM_BYTES: usize = 32 << 20;
const CPUS: u32 = 2;
const MEMORY_BYTES: u64 = 16 << 30;
const PR_GET_AUXV: i32 = 0x4155_5856;
/// The length of each field of `utsname`.
const NAME_BYTES: usize = 65;

impl Context<'_> {
    pub(super) fn random_bytes(&mut self, length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length.min(MAX_RANDOM_BYTES)];
        self.machine.rng.fill(&mut bytes);
        bytes
    }

    pub(super) fn getrandom(&mut self, output: u64, length: u64) -> Result {
        let bytes = self.random_bytes(length as usize);
        self.scatter(&[(output, length)], &bytes)
    }

    pub(super) fn uname(&self, output: u64) -> Result {
        let names = ["Linux", &self.process.hostname, "6.6.0", "#1", "x86_64", ""];
        let fields = names.map(|name| format!("{:\0<NAME_BYTES$.64}", name));
        self.store(output, fields.concat().as_bytes())
    }

    pub(super) fn sysinfo(&self, output: u64) -> Result {
        // The uptime, three loads, the total and the free memory, and at the end the unit of memory.
        let mut words = [0; size_of::<libc::sysinfo>() / 8];
        words[0] = self.machine.clock(libc::CLOCK_BOOTTIME).as_secs();
        (words[4], words[5], words[13]) = (MEMORY_BYTES, MEMORY_BYTES, 1);
        self.store_words(output, words)
    }

    pub(super) fn sched_getaffinity(&self, output: u64) -> Result {
        self.store_words(output, [(1 << CPUS) - 1]).map(|_| 8)
    }

    pub(super) fn getcpu(&self, [cpu, node]: [u64; 2]) -> Result {
        self.zero(cpu, 4).and_then(|_| self.zero(node, 4))
    }

    /// A simulated process has no capabilities. Each version but the first has two words for each set.
    pub(super) fn capget(&self, header: u64, output: u64) -> Result {
        let is_first_version = u32::from_ne_bytes(self.load(header)?) == 0x1998_0330;
        self.zero(output, if is_first_version { 12 } else { 24 })
    }

    pub(super) fn prctl(&self, option: i32, output: u64, length: u64) -> Result {
        if option != PR_GET_AUXV {
            return Err(Stop::Continue);
        }
        // Linux's own copy of the vector would reveal the vDSO, and with it the real clock.
        let auxv = &self.process.tracee.auxv;
        self.store(output, &auxv[..auxv.len().min(length as usize)])?;
        Ok(auxv.len() as u64)
    }
}
