//! The seccomp filter, which decides which system calls reach Linux without the kernel.

use libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_K, BPF_LD, BPF_RET, BPF_W, seccomp_data, sock_filter};
use std::mem::offset_of;
use syscalls::Sysno;

/// Lets a call through if it is its sixth argument. A new process uses this until its program starts.
pub const BYPASS: u32 = 0x6b65_656c;

const AUDIT_ARCH_X86_64: u32 = 0xc000_003e;

/// The calls that affect only their own process, don't wait for another thread, and have the same
/// result in each run.
const UNSIMULATED: &[Sysno] = &[
    Sysno::arch_prctl,
    Sysno::brk,
    Sysno::fadvise64,
    Sysno::flock,
    Sysno::getegid,
    Sysno::geteuid,
    Sysno::getgid,
    Sysno::getgroups,
    Sysno::getresgid,
    Sysno::getresuid,
    Sysno::getrlimit,
    Sysno::getuid,
    Sysno::madvise,
    Sysno::membarrier,
    Sysno::mmap,
    Sysno::mprotect,
    Sysno::mremap,
    Sysno::munmap,
    Sysno::prlimit64,
    Sysno::rt_sigaction,
    Sysno::rt_sigpending,
    Sysno::rt_sigprocmask,
    Sysno::rt_sigreturn,
    Sysno::setrlimit,
    Sysno::sigaltstack,
];

pub fn program() -> Vec<sock_filter> {
    let instruction = |code: u32, k: u32, jt: usize| sock_filter {
        code: code as u16,
        jt: jt as u8,
        jf: 0,
        k,
    };
    let load = |offset: usize| instruction(BPF_LD | BPF_W | BPF_ABS, offset as u32, 0);
    let skip_if = |value: u32, count: usize| instruction(BPF_JMP | BPF_JEQ | BPF_K, value, count);
    let give = |action: u32| instruction(BPF_RET | BPF_K, action, 0);
    let mut program = vec![
        load(offset_of!(seccomp_data, arch)),
        skip_if(AUDIT_ARCH_X86_64, 1),
        give(libc::SECCOMP_RET_KILL_PROCESS),
        load(offset_of!(seccomp_data, nr)),
    ];
    // Each match skips to the last instruction.
    let calls = UNSIMULATED.iter().zip((3..UNSIMULATED.len() + 3).rev());
    program.extend(calls.map(|(call, remaining)| skip_if(call.id() as u32, remaining)));
    program.extend([
        load(offset_of!(seccomp_data, args) + 5 * size_of::<u64>()),
        skip_if(BYPASS, 1),
        give(libc::SECCOMP_RET_USER_NOTIF),
        give(libc::SECCOMP_RET_ALLOW),
    ]);
    program
}
