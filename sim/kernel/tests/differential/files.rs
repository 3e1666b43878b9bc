//! Sequences on files and directories.

use super::sequence::{Sequence, call, zeroed};
use libc::{O_APPEND, O_CREAT, O_DIRECTORY, O_DSYNC, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY};
use std::{env, ffi::CString, fs, ptr};

const PATHS: [&str; 14] = [
    "a", "a", "b", "b", "d", "d", "d/a", "d/d", "./a", "d/../b", "a/", "d/", "d/.", "",
];

pub fn generate(it: &mut Sequence) {
    let (parent, name) = (env::current_dir().unwrap(), it.seed.to_string());
    // A path with `..` stays below the outer directory, wherever the sequence goes.
    let root = parent.join(&name).join("root");
    fs::create_dir_all(&root).unwrap();
    env::set_current_dir(&root).unwrap();
    for _ in 0..50 {
        let mut path = || {
            let name = it.pick(&PATHS);
            let is_absolute = it.rng.u8(..4) == 0 && !name.is_empty();
            let path = if is_absolute {
                format!("{}/{name}", root.display())
            } else {
                name.to_owned()
            };
            (
                format!("{}{name}", if is_absolute { "/" } else { "" }),
                CString::new(path).unwrap(),
            )
        };
        let (first, second) = (path(), path());
        match it.rng.u8(..40) {
            0..20 => use_paths(it, first, second),
            20 => {
                let result = call!(chdir(first.1.as_ptr()));
                let current =
                    env::current_dir().map(|it| it.strip_prefix(&root).unwrap().to_owned());
                it.note(
                    format!("chdir({})", first.0),
                    (result, current.map_err(|it| it.kind())),
                );
            }
            _ => use_descriptor(it),
        }
        // In a deleted directory, two errors can apply to one call.
        if env::current_dir().is_err() {
            env::set_current_dir(&root).unwrap();
        }
    }
    env::set_current_dir(&parent).unwrap();
    fs::remove_dir_all(name).unwrap();
    call!(umask(0o022)).unwrap();
}

fn use_paths(
    it: &mut Sequence,
    (name, path): (String, CString),
    (other_name, other): (String, CString),
) {
    let text = path.to_str().unwrap();
    let (path, other) = (path.as_ptr(), other.as_ptr());
    match it.rng.u8(..20) {
        0..7 => {
            let access = it.pick(&[O_RDONLY, O_WRONLY, O_RDWR, O_RDWR]);
            let creation = it.pick(&[
                0,
                O_CREAT,
                O_CREAT,
                O_CREAT | O_EXCL,
                O_CREAT | O_TRUNC,
                O_DIRECTORY,
            ]);
            let flags = access | creation | it.pick(&[0, 0, O_APPEND, O_DSYNC, libc::O_CLOEXEC]);
            let directory = if it.rng.u8(..5) == 0 {
                it.descriptor()
            } else {
                libc::AT_FDCWD
            };
            let result = call!(openat(directory, path, flags, 0o766));
            it.opened(format!("openat({directory}, {name}, {flags:#o})"), result);
        }
        7..10 => it.note(format!("mkdir({name})"), call!(mkdir(path, 0o777))),
        10 => it.note(format!("unlink({name})"), call!(unlink(path))),
        11 => it.note(format!("rmdir({name})"), call!(rmdir(path))),
        12 => it.note(
            format!("rename({name}, {other_name})"),
            call!(rename(path, other)),
        ),
        13 => it.note(
            format!("link({name}, {other_name})"),
            call!(link(path, other)),
        ),
        14 => it.note(format!("truncate({name})"), call!(truncate(path, 10))),
        15 => it.note(format!("chmod({name})"), call!(chmod(path, 0o750))),
        16 => {
            let (mut disk, mut target): (libc::statfs, _) = (zeroed(), [0; 8]);
            it.note(format!("access({name})"), call!(access(path, libc::W_OK)));
            it.note(
                format!("statfs({name})"),
                (call!(statfs(path, &raw mut disk)), disk.f_bavail > 0),
            );
            it.note(
                format!("readlink({name})"),
                call!(readlink(path, target.as_mut_ptr(), 8)),
            );
        }
        17 => {
            let names = fs::read_dir(text).map(|entries| {
                std::collections::BTreeSet::from_iter(entries.map(|it| it.unwrap().file_name()))
            });
            it.note(format!("list({name})"), names.map_err(|it| it.kind()));
        }
        _ => {
            let mut stat: libc::stat = zeroed();
            let result = call!(lstat(path, &raw mut stat));
            let is_file = stat.st_mode & libc::S_IFMT == libc::S_IFREG;
            let details = is_file.then_some((stat.st_size, stat.st_nlink));
            it.note(format!("lstat({name})"), (result, stat.st_mode, details));
        }
    }
}

fn use_descriptor(it: &mut Sequence) {
    let (fd, offset) = (it.descriptor(), it.pick(&[-1, 0, 5, 5000]));
    match it.rng.u8(..16) {
        0..3 => it.write(fd, &[0, 1, 100, 9000]),
        3..5 => it.read(fd),
        5 => {
            let bytes = it.bytes(&[0, 7, 5000]);
            let result = call!(pwrite(fd, bytes.as_ptr().cast(), bytes.len(), offset));
            it.note(format!("pwrite({fd}, {}, {offset})", bytes.len()), result);
        }
        6 => {
            let mut buffer = [0_u8; 6000];
            let result = call!(pread(fd, buffer.as_mut_ptr().cast(), buffer.len(), offset));
            it.received(format!("pread({fd}, {offset})"), result, &buffer);
        }
        7 => it.note(
            format!("lseek({fd}, {offset})"),
            call!(lseek(fd, offset, libc::SEEK_SET)),
        ),
        8 => it.note(
            format!("ftruncate({fd}, {offset})"),
            call!(ftruncate(fd, offset)),
        ),
        9 => it.note(format!("fdatasync({fd})"), call!(fdatasync(fd))),
        10 => it.close(fd),
        11 => it.manage(fd),
        12 => it.poll(fd),
        13 => {
            let mask = it.pick(&[0, 0o027, 0o077]);
            it.note(format!("umask({mask:o})"), call!(umask(mask)));
        }
        14 => it.note(
            format!("flock({fd})"),
            call!(flock(fd, libc::LOCK_EX | libc::LOCK_NB)),
        ),
        _ => {
            let to = it.descriptor();
            let inode = |fd| {
                let mut stat: libc::stat = zeroed();
                call!(fstat(fd, &raw mut stat)).ok().map(|_| stat.st_ino)
            };
            // A copy within a file would read what it has just written.
            if inode(fd).is_some() && inode(fd) == inode(to) {
                return;
            }
            it.note(
                format!("sendfile({to}, {fd})"),
                call!(sendfile(to, fd, ptr::null_mut(), 50)),
            );
        }
    }
}
