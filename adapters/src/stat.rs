//! What `/proc` says of one process.

use std::{fs, io};

/// A process.
pub(crate) struct Stat {
    /// A zombie has ended, and only waits for its parent to hear of it.
    pub is_alive: bool,
    #[cfg_attr(
        not(feature = "process"),
        allow(dead_code, reason = "only the node asks")
    )]
    pub parent: u32,
    #[cfg_attr(
        not(feature = "process"),
        allow(dead_code, reason = "only the node asks")
    )]
    pub group: u32,
    /// When it was started: no other process of this boot has both that and its number.
    pub start: String,
}

impl Stat {
    pub fn of(pid: u32) -> io::Result<Self> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat"))?;
        // The command's name is in parentheses, and may have any character in it.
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
