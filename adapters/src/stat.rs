//! Reads a process's status from `/proc/<pid>/stat`.

use std::{fs, io};

/// Selected fields of `/proc/<pid>/stat`.
pub(crate) struct Stat {
    /// `false` for a zombie, which has exited but has not been reaped by its parent.
    pub is_alive: bool,
    #[cfg_attr(
        not(feature = "process"),
        allow(dead_code, reason = "only the process cluster reads this field")
    )]
    pub parent: u32,
    #[cfg_attr(
        not(feature = "process"),
        allow(dead_code, reason = "only the process cluster reads this field")
    )]
    pub group: u32,
    /// The process's start time. Together with the PID, it identifies the process uniquely within
    /// one boot.
    pub start: String,
}

impl Stat {
    pub fn of(pid: u32) -> io::Result<Self> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat"))?;
        // The command name is in parentheses and may contain any character, so split at the last
        // `)`.
        let parsed = stat.rsplit_once(')').and_then(|(_, after_name)| {
            let mut fields = after_name.split_whitespace();
            Some(Self {
                is_alive: fields.next()? != "Z",
                parent: fields.next()?.parse().ok()?,
                group: fields.next()?.parse().ok()?,
                start: fields.nth(16)?.to_owned(),
            })
        });
        parsed.ok_or_else(|| io::ErrorKind::InvalidData.into())
    }
}
