//! The description of a process to start.

use crate::storage::HOME;
use std::{collections::BTreeMap, net::Ipv4Addr, num::NonZeroU64, path::PathBuf};

/// A program, and the host on which it runs.
#[derive(Clone, Debug)]
pub struct Command {
    /// The absolute path of the executable.
    pub program: PathBuf,
    /// The arguments, starting with the program's name.
    pub args: Vec<String>,
    /// The environment. `HOME`, `TMPDIR`, `HOSTNAME`, `NO_COLOR`, and a few variables for Rust and Python
    /// have defaults.
    pub env: BTreeMap<String, String>,
    /// The host's address, which identifies the process. A host runs one process at a time.
    pub host: Ipv4Addr,
    /// The host's name.
    pub hostname: String,
    /// The text of the files that the process finds in its directory, by their relative path.
    pub files: BTreeMap<PathBuf, String>,
    /// The name of the volume that is its own directory. Without one, that ends with the process.
    pub home: Option<String>,
    /// Its other volumes.
    pub mounts: Vec<Mount>,
    /// The absolute path at which it starts, instead of its own directory.
    pub working_directory: Option<PathBuf>,
    /// The bytes per second at which a thread processes what it reads, or `None` if that takes no time.
    pub speed: Option<NonZeroU64>,
}

/// A volume at a path of a process.
#[derive(Clone, Debug, Default)]
pub struct Mount {
    /// The absolute path under which the process finds it.
    pub path: PathBuf,
    /// The volume's name. A volume starts empty, and lasts until the end of the run.
    pub volume: String,
    /// The directory of the volume that is mounted, or an empty path for the whole volume.
    pub sub_path: PathBuf,
    /// The bytes that the volume holds, by default 100 GiB.
    pub capacity: Option<u64>,
    /// Whether changes fail with `EROFS`.
    pub is_read_only: bool,
}

impl Command {
    /// Returns the entries of the process's environment.
    pub(crate) fn environment(&self) -> BTreeMap<String, String> {
        let defaults = [
            ("HOME", HOME),
            ("TMPDIR", HOME),
            ("HOSTNAME", &self.hostname),
            // Reports show what a process prints, with control characters escaped.
            ("NO_COLOR", "1"),
            // A panic prints its backtrace, but an error does not spend time on one.
            ("RUST_BACKTRACE", "1"),
            ("RUST_LIB_BACKTRACE", "0"),
            // Python would write next to its sources, which are the machine's files.
            ("PYTHONDONTWRITEBYTECODE", "1"),
        ];
        let mut env = BTreeMap::from(defaults.map(|(name, it)| (name.to_owned(), it.to_owned())));
        env.extend(self.env.clone());
        env
    }

    /// Returns the files that describe the host and resolve `names`.
    pub(crate) fn system_files(&self, names: &[(String, Ipv4Addr)]) -> BTreeMap<PathBuf, String> {
        let (host, hostname) = (self.host, &self.hostname);
        let mut hosts = format!("127.0.0.1 localhost\n::1 ip6-localhost\n{host} {hostname}\n");
        let names = names.iter().filter(|(name, _)| name != hostname);
        hosts.extend(names.map(|(name, address)| format!("{address} {name}\n")));
        let files = [
            ("/etc/hosts", hosts),
            ("/etc/hostname", format!("{hostname}\n")),
            ("/proc/sys/kernel/hostname", format!("{hostname}\n")),
            ("/etc/nsswitch.conf", "hosts: files\n".to_owned()),
            ("/etc/resolv.conf", String::new()),
        ];
        BTreeMap::from(files.map(|(path, text)| (path.into(), text)))
    }
}
