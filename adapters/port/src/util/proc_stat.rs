//! Reads a process's status from `/proc/<pid>/stat`.

use std::{fs, io};

/// Selected fields of `/proc/<pid>/stat`.
pub struct Stat {
    /// `false` for a zombie, which has exited but has not been reaped by its parent. A process whose
    /// main thread has exited is alive as long as it has other threads.
    pub is_alive: bool,
    /// The id of the parent process.
    pub parent: u32,
    /// The id of the process group.
    pub group: u32,
    /// The process's start time. Together with the PID, it identifies the process uniquely within
    /// one boot.
    pub start: String,
}

impl Stat {
    /// Reads the entry of the process `pid`.
    pub fn of(pid: u32) -> io::Result<Self> {
        let stat = read_lossy(&format!("/proc/{pid}/stat"))?;
        Self::parse(&stat).ok_or_else(|| io::ErrorKind::InvalidData.into())
    }

    fn parse(stat: &str) -> Option<Self> {
        // The command name is in parentheses and may contain any character, so split at the last
        // `)`.
        let (_, after_name) = stat.rsplit_once(')')?;
        let fields: Vec<_> = after_name.split_whitespace().take(20).collect();
        let [state, parent, group, .., threads, _, start] = <[&str; 20]>::try_from(fields).ok()?;
        Some(Self {
            is_alive: !matches!(state, "Z" | "X")
                || threads.parse().is_ok_and(|count: u32| count > 1),
            parent: parent.parse().ok()?,
            group: group.parse().ok()?,
            start: start.to_owned(),
        })
    }
}

/// Reads a text file in `/proc`. Names in these files need not be valid UTF-8: for example, the
/// kernel truncates a command name to 15 bytes, even within a character.
pub fn read_lossy(path: &str) -> io::Result<String> {
    fs::read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_is_alive_until_its_last_thread_exits() {
        for (state, threads, is_alive) in [("S", 1, true), ("Z", 2, true), ("Z", 1, false)] {
            let line =
                format!("7 (a) b) {state} 5 6 6 0 -1 0 0 0 0 0 0 0 0 0 20 0 {threads} 0 99 0");
            let stat = Stat::parse(&line).expect("the line is valid");
            assert_eq!((stat.parent, stat.group, &*stat.start), (5, 6, "99"));
            assert_eq!(stat.is_alive, is_alive, "{line}");
        }
    }
}
