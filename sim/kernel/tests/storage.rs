//! Volumes, what survives the loss of a machine, and full disks.

use crate::kit::{Run, command, host, program};
use evenkeel_kernel::{Command, Mount};
use std::{
    fs::{self, File},
    io::{ErrorKind, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
    thread::sleep,
    time::Duration,
};

const HOUR: Duration = Duration::from_secs(3600);
const DATA: &str = "/mounted/data";

fn with_volume(number: u8) -> Command {
    let mut command = command(number);
    command.working_directory = Some(DATA.into());
    command.mounts.push(Mount {
        path: DATA.into(),
        volume: "claim".to_owned(),
        capacity: Some(5 * 4096),
        ..Mount::default()
    });
    command
}

fn write(path: &str, text: &str) -> File {
    let mut file = File::create(path).unwrap();
    file.write_all(text.as_bytes()).unwrap();
    file
}

/// Prints each file below a directory with its text.
fn print_files(directory: &Path) {
    let mut paths = Vec::from_iter(
        fs::read_dir(directory)
            .unwrap()
            .map(|it| it.unwrap().path()),
    );
    paths.sort();
    for path in paths {
        match fs::read_to_string(&path) {
            Ok(text) => eprint!("{}={text} ", path.strip_prefix(".").unwrap().display()),
            Err(_) => print_files(&path),
        }
    }
}

#[test]
fn loss_of_a_machine_drops_what_was_not_synced() {
    program(|number| {
        if number == 2 {
            return print_files(Path::new("."));
        }
        write("deleted", "1").sync_all().unwrap();
        write("replaced", "old").sync_all().unwrap();
        write("draft", "new").sync_all().unwrap();
        write("listed", "2");
        fs::rename("draft", "committed").unwrap();
        File::open(".").unwrap().sync_all().unwrap();

        fs::remove_file("deleted").unwrap();
        fs::create_dir("sub").unwrap();
        let mut appended = write("sub/appended", "3");
        appended.sync_data().unwrap();
        appended.write_all(b"4").unwrap();
        write("unsynced", "");
        fs::rename("unsynced", "replaced").unwrap();
        let mut options = File::options();
        let options = options.write(true).create(true).custom_flags(libc::O_DSYNC);
        options.open("direct").unwrap().write_all(b"5").unwrap();
        sleep(HOUR);
    });
    let files_after = |end: fn(&mut Run)| {
        let mut run = Run::new(0, 0);
        run.kernel.spawn(&with_volume(1)).unwrap();
        end(run.until(1000));
        run.kernel.spawn(&with_volume(2)).unwrap();
        run.finish().success(2);
        run.log
    };
    assert_eq!(
        files_after(|run| run.kernel.kill(host(1))),
        "committed=new direct=5 listed=2 replaced= sub/appended=34 "
    );
    assert_eq!(
        files_after(|run| run.kernel.power_off(host(1)).unwrap()),
        "committed=new deleted=1 direct=5 listed= replaced=old sub/appended=3 "
    );
}

#[test]
fn named_directory_survives_its_process_but_not_a_later_loss_of_power() {
    program(|_| {
        eprint!("{} ", Path::new("file").exists());
        write("file", "text");
    });
    let (mut run, mut lasting) = (Run::new(0, 0), command(1));
    lasting.home = Some("driver".to_owned());
    for (at, loses_power) in [(1000, false), (2000, true), (3000, false)] {
        run.kernel.spawn(&lasting).unwrap();
        run.until(at).success(1);
        if loses_power {
            run.kernel.power_off(host(1)).unwrap();
        }
    }
    assert_eq!(run.log, "false true false ");
}

#[test]
fn volume_holds_only_its_capacity() {
    program(|_| {
        let mut file = File::create("file").unwrap();
        assert_eq!(file.write(&[0; 30_000]).unwrap(), 5 * 4096);
        assert_eq!(file.write(b"x").unwrap_err().kind(), ErrorKind::StorageFull);
        assert_eq!(
            fs::create_dir("directory").unwrap_err().kind(),
            ErrorKind::StorageFull
        );
        let elsewhere = std::env::temp_dir().join("file");
        assert_eq!(
            fs::rename("file", &elsewhere).unwrap_err().kind(),
            ErrorKind::CrossesDevices
        );
        assert_eq!(fs::copy("file", &elsewhere).unwrap(), 5 * 4096);
        file.set_len(4096).unwrap();
        assert_eq!(fs::copy("file", "copy").unwrap(), 4096);
        assert_eq!(
            fs::copy(&elsewhere, "large").unwrap_err().kind(),
            ErrorKind::StorageFull
        );
    });
    let mut run = Run::new(0, 0);
    run.kernel.spawn(&with_volume(1)).unwrap();
    run.finish().success(1);
}

#[test]
fn full_disk_accepts_only_what_needs_no_new_block() {
    program(|_| {
        let mut old = write("old", "text");
        sleep(HOUR);
        old.write_all(b"more").unwrap();
        assert_eq!(
            fs::write("new", "text").unwrap_err().kind(),
            ErrorKind::StorageFull
        );
        drop(old);
        fs::remove_file("old").unwrap();
        fs::write("new", "text").unwrap();
        sleep(HOUR);
        fs::write("later", [0; 100_000]).unwrap();
    });
    let mut run = Run::new(0, 1);
    run.until(1000).kernel.fill_disks(|_| true);
    run.until(4_000_000).kernel.fill_disks(|_| false);
    run.finish().success(1);
}

#[test]
fn mount_can_be_read_only_and_show_a_part_of_its_volume() {
    program(|_| {
        fs::write("part/file", "text").unwrap();
        assert_eq!(fs::read_to_string("../view/file").unwrap(), "text");
        let error = fs::write("/mounted/view/file", "").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ReadOnlyFilesystem);
        assert_eq!(
            Path::new("../view").canonicalize().unwrap(),
            Path::new("/mounted/view")
        );
    });
    let (mut run, mut command) = (Run::new(0, 0), with_volume(1));
    command.mounts.push(Mount {
        path: "/mounted/view".into(),
        sub_path: "part".into(),
        is_read_only: true,
        ..command.mounts[0].clone()
    });
    run.kernel.spawn(&command).unwrap();
    run.finish().success(1);
}
