//! Each process's directory, and the files that describe its machine.

use crate::kit::{EPOCH, Run, command, program, runtime};
use std::{
    env, fs,
    num::NonZero,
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
fn modification_times_are_virtual() {
    program(|_| {
        let modified = |path| fs::metadata(path).unwrap().modified().unwrap();
        let mut file = fs::File::create("old").unwrap();
        sleep(MINUTE);
        std::io::Write::write_all(&mut file, b"x").unwrap();
        sleep(MINUTE);
        fs::rename("old", "new").unwrap();
        assert_eq!(modified("new"), UNIX_EPOCH + EPOCH + MINUTE);
        assert_eq!(modified("."), UNIX_EPOCH + EPOCH + 2 * MINUTE);
    });
    Run::new(0, 1).finish().success(1);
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
    });
    let (mut run, mut slow) = (Run::new(0, 1), command(2));
    slow.speed = NonZero::new(1_000_000);
    run.kernel.spawn(&slow).unwrap();
    assert_eq!([run.finish().success(1), run.success(2)], [0, 10_000]);
}
