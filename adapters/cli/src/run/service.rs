//! Detects whether this process runs as a service.

use std::{
    env,
    fs::{File, Metadata},
    io,
    os::{
        fd::AsFd,
        unix::fs::{FileTypeExt, MetadataExt},
    },
};

/// Returns whether a service manager collects this process's output. Its log reader can stop or
/// restart at any time, whereas a closed pipeline such as `| head` means that the user is done.
///
/// The variables of service managers prove nothing by themselves, because terminals and CI jobs
/// inherit them.
pub fn is_service() -> bool {
    let writes_to_socket = metadata(io::stdout()).is_some_and(|out| out.file_type().is_socket());
    let is_main_process_of_container = std::process::id() == 1;
    writes_to_socket
        || errors_go_to_journal()
        || is_main_process_of_container
        || is_under_supervisord()
}

/// Returns whether standard error is the stream that systemd names in `JOURNAL_STREAM`, as in a unit
/// that pipes the output through another program.
fn errors_go_to_journal() -> bool {
    let stream = metadata(io::stderr()).map(|errors| format!("{}:{}", errors.dev(), errors.ino()));
    stream.is_some() && stream == env::var("JOURNAL_STREAM").ok()
}

/// Returns whether supervisord started this process, which it does in a new process group and
/// without a terminal.
fn is_under_supervisord() -> bool {
    env::var_os("SUPERVISOR_ENABLED").is_some()
        && rustix::process::getpgrp() == rustix::process::getpid()
        && !super::stop::has_terminal()
}

fn metadata(stream: impl AsFd) -> Option<Metadata> {
    let file = File::from(stream.as_fd().try_clone_to_owned().ok()?);
    file.metadata().ok()
}
