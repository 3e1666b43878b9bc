//! Each process's directory, and the files that describe its machine.

use crate::kit::{EPOCH, Run, command, program, runtime};
use std::{
    collections::BTreeSet,
    env,
    fs::{self, File},
    io::Write as _,
    num::NonZero,
    os::unix::fs::{DirEntryExt as _, FileExt as _, MetadataExt as _, OpenOptionsExt as _},
    path::Path,
    thread::{self, sleep},
    time::{Duration, UNIX_EPOCH},
};

const MINUTE: Duration = Duration::from_secs(60);

#[test]
fn same_path_names_a_different_file_in_each_process() {
    program(|number| {
        let directory = env::current_dir().unwrap().canonicalize().unwrap();
        assert_eq!(directory, env::temp_dir());
        let path = directory.join("a/b/file");
        assert!(!path.exists());
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        runtime()
            .block_on(tokio::fs::write(&path, [number]))
            .unwrap();
        sleep(MINUTE);
        assert_eq!(fs::read("a/b/file").unwrap(), [number]);
        eprintln!("{}", path.display());
    });
    let mut run = Run::new(0, 2);
    // A restarted process has lost its files.
    run.until(1000).kernel.spawn(&command(2)).unwrap();
    assert_eq!([run.finish().success(1), run.success(2)], [60_000, 61_000]);
    assert_eq!(run.log, "/proc/self/fd/3/a/b/file\n".repeat(2));
}

#[test]
fn directories_of_an_interrupted_run_are_deleted() {
    let parent = Path::new(env!("CARGO_TARGET_TMPDIR")).join("kernel");
    let directory = |pid| parent.join(format!("{pid}-{}", u64::MAX));
    let [abandoned, used] = [u32::MAX, std::process::id()].map(directory);
    // Another test may delete this one at once.
    drop(fs::create_dir_all(abandoned.join("spill")));
    fs::create_dir_all(&used).unwrap();
    Run::new(0, 0);
    assert!(!abandoned.exists());
    fs::remove_dir(used).unwrap();
}

#[test]
fn modification_times_are_virtual() {
    program(|_| {
        let modified = |path| fs::metadata(path).unwrap().modified().unwrap();
        let mut file = File::create("old").unwrap();
        sleep(MINUTE);
        file.write_all(b"x").unwrap();
        sleep(MINUTE);
        fs::rename("old", "new").unwrap();
        assert_eq!(modified("new"), UNIX_EPOCH + EPOCH + MINUTE);
        assert_eq!(modified("."), UNIX_EPOCH + EPOCH + 2 * MINUTE);
    });
    Run::new(0, 1).finish().success(1);
}

#[test]
fn other_times_are_virtual_too() {
    program(|_| {
        let start = UNIX_EPOCH + EPOCH;
        let mut options = File::options();
        options.write(true).custom_flags(libc::O_TMPFILE);
        // The later files may get the inode of this one.
        drop(options.open(".").unwrap());
        sleep(MINUTE);
        fs::create_dir("directory").unwrap();
        let files = [options.open(".").unwrap(), File::create("file").unwrap()];
        sleep(MINUTE);
        for mut file in files {
            file.write_all(b"x").unwrap();
            let metadata = file.metadata().unwrap();
            assert_eq!(metadata.created().unwrap(), start + MINUTE);
            assert_eq!(metadata.modified().unwrap(), start + 2 * MINUTE);
            assert_eq!(metadata.accessed().unwrap(), start + 2 * MINUTE);
            assert_eq!(metadata.ctime() as u64, (EPOCH + 2 * MINUTE).as_secs());
            file.set_modified(start - MINUTE).unwrap();
            assert_eq!(file.metadata().unwrap().modified().unwrap(), start - MINUTE);
        }
        let directory = fs::metadata("directory").unwrap();
        assert_eq!(directory.created().unwrap(), start + MINUTE);
        let input = fs::metadata(env::current_exe().unwrap()).unwrap();
        assert_eq!(input.modified().unwrap(), start);
    });
    Run::new(0, 1).finish().success(1);
}

#[test]
fn metadata_describes_the_real_file() {
    program(|_| {
        let mut options = File::options();
        options.create_new(true).append(true).mode(0o600);
        options.open("file").unwrap().write_all(b"abc").unwrap();
        assert!(options.open("file").is_err());
        fs::hard_link("file", "link").unwrap();
        let [file, link, other] = ["file", "link", "given"].map(|it| fs::metadata(it).unwrap());
        assert_eq!((file.len(), file.nlink(), file.mode()), (3, 2, 0o100_600));
        assert!(file.ino() == link.ino() && file.ino() != other.ino() && other.is_dir());
        assert!(fs::symlink_metadata("/proc/self/exe").unwrap().is_symlink());
        assert!(env::temp_dir().join("given/../file").is_file());
        for missing in ["", "missing", "file/below"] {
            assert!(fs::metadata(missing).is_err(), "{missing}");
        }
    });
    Run::new(0, 1).finish().success(1);
}

#[test]
fn seed_decides_the_order_of_a_directory() {
    program(|number| {
        // These take several calls to list, and each process creates them in another order.
        let names = BTreeSet::from_iter((0..300).map(|it| format!("{it:x>200}")));
        let mut order = Vec::from_iter(&names);
        order.rotate_left(number.into());
        fs::create_dir("many").unwrap();
        for name in order {
            File::create(format!("many/{name}")).unwrap();
        }
        let listed = Vec::from_iter(fs::read_dir("many").unwrap().map(|entry| {
            let entry = entry.unwrap();
            assert!(entry.file_type().unwrap().is_file());
            assert_eq!(entry.ino(), entry.metadata().unwrap().ino());
            entry.file_name().into_string().unwrap()
        }));
        assert_eq!(listed.len(), names.len());
        assert_eq!(BTreeSet::from_iter(listed.clone()), names);
        fs::remove_dir_all("many").unwrap();
        eprint!("{}", listed.join(" ").replace('x', "") + "\n");
    });
    let order = |seed| {
        let mut run = Run::new(seed, 2);
        assert_eq!([run.finish().success(1), run.success(2)], [0, 0]);
        let (first, second) = run.log.split_once('\n').unwrap();
        assert_eq!(first, second.trim_end());
        first.to_owned()
    };
    assert_eq!(order(0), order(0));
    assert_ne!(order(0), order(1));
}

#[test]
fn input_looks_the_same_to_all_processes() {
    program(|number| {
        (0..number).for_each(|it| drop(File::create(it.to_string())));
        let input = fs::metadata(env!("CARGO_MANIFEST_DIR")).unwrap();
        eprintln!("{} {}", input.ino(), input.mtime());
    });
    let mut run = Run::new(0, 1);
    run.until(5000).kernel.spawn(&command(2)).unwrap();
    let lines = Vec::from_iter(run.finish().log.lines());
    assert_eq!(lines, [lines[0]; 2]);
}

#[test]
fn inode_numbers_repeat() {
    program(|_| {
        for name in ["a", "b", "a"] {
            eprintln!("{}", File::create(name).unwrap().metadata().unwrap().ino());
            fs::remove_file(name).unwrap();
        }
    });
    let mut run = Run::new(0, 1);
    let log = run.finish().log.clone();
    assert_eq!(BTreeSet::from_iter(log.lines()).len(), 3, "{log}");
    assert_eq!(Run::new(0, 1).finish().log, log);
}

#[test]
fn process_sees_the_simulated_machine() {
    program(|_| {
        assert_eq!(fs::read_to_string("given/file").unwrap(), "text");
        assert_eq!(fs::read_to_string("/etc/hostname").unwrap(), "host-1\n");
        assert!(fs::read("/proc/stat").is_err());
        assert_eq!(thread::available_parallelism().unwrap().get(), 2);
        assert_eq!(env::var_os("CARGO_MANIFEST_DIR"), None);
        assert!(fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml")).is_ok());
    });
    Run::new(0, 1).finish().success(1);
}

#[test]
fn reading_takes_time_at_the_given_speed() {
    program(|_| {
        fs::write("file", vec![0; 10_000_000]).unwrap();
        assert_eq!(fs::read("file").unwrap().len(), 10_000_000);
        let (file, mut buffer) = (File::open("file").unwrap(), vec![0; 5_000_000]);
        assert_eq!(file.read_at(&mut buffer, 9_000_000).unwrap(), 1_000_000);
        assert!(!fs::read("/etc/passwd").unwrap().is_empty());
    });
    let (mut run, mut slow) = (Run::new(0, 1), command(2));
    slow.speed = NonZero::new(10_000);
    run.kernel.spawn(&slow).unwrap();
    assert_eq!([run.finish().success(1), run.success(2)], [0, 1_100_000]);
}

/// SQLite resolves the path of a database in this way.
#[test]
fn own_directory_is_reached_without_a_link() {
    program(|_| {
        for ancestor in env::current_dir().unwrap().ancestors() {
            assert!(
                fs::symlink_metadata(ancestor).unwrap().is_dir(),
                "{ancestor:?}"
            );
            assert_eq!(
                fs::read_link(ancestor).unwrap_err().raw_os_error(),
                Some(libc::EINVAL)
            );
        }
    });
    Run::new(0, 1).finish().success(1);
}
