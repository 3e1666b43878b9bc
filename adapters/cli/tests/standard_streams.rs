//! `-` as a file name: standard input, standard output, or an error.

use crate::{
    kit::{Run, assert_contains, run_in},
    manage::{FAKE, kill_and_wait},
    serving::start_serving,
};
use rustix::process::Signal;
use std::{fs, process::Command};

#[test]
fn fleet_files_records_and_reports_use_standard_streams() {
    let dir = tempfile::tempdir().expect("a directory");
    let run = |args: &[&str], input: &str| {
        let (status, out, err) = run_in(dir.path(), args, input);
        assert_eq!(status, 0, "{args:?}: {err}");
        out
    };
    assert_contains(&run(&["validate", "-"], FAKE), "standard input: valid");
    let args = ["run", "-", "--until-converged", "--record", "flight"];
    assert_contains(&run(&args, FAKE), "at target: large 1/1, small 2/2");
    let record = fs::read_to_string(dir.path().join("flight")).expect("a record");
    let replayed = run(&["replay", "-"], &record);
    assert_contains(&replayed, "standard input: replay matches");
    for args in [&["report", "-"][..], &["report", "flight", "-o", "-"]] {
        let html = run(args, &record);
        assert!(html.trim_end().ends_with("</html>"), "{args:?}");
    }
    assert_eq!(fs::read_dir(dir.path()).expect("a directory").count(), 1);

    fs::write(dir.path().join("-"), FAKE).expect("written");
    assert_contains(&run(&["validate", "./-"], ""), "./-: valid");
}

#[test]
fn fleet_file_from_standard_input_cannot_be_reloaded() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut shell = Command::new("sh");
    let script = "exec \"$0\" run - < fleet.yaml";
    shell.args(["-c", script, env!("CARGO_BIN_EXE_evenkeel")]);
    fs::write(dir.path().join("fleet.yaml"), FAKE).expect("written");
    let run = Run::spawn(dir.path(), shell.current_dir(dir.path()));
    run.wait_for_output("at target");
    run.signal(Signal::HUP);
    run.wait_for_output("standard input: not a regular file, so it cannot be reloaded");
    assert_eq!(run.interrupt().0, 0);
}

#[test]
fn token_is_read_from_standard_input() {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("fleet.yaml"), FAKE).expect("written");
    fs::write(dir.path().join("token"), "canary\n").expect("written");
    let (run, url) = start_serving(dir.path(), &["--token-file", "token"]);
    let status = |token| run_in(dir.path(), &["status", &url, "--token-file", "-"], token).0;
    let statuses = [status("canary\n"), status("wrong\n")];
    kill_and_wait(run);
    assert_eq!(statuses, [0, 2]);
}

#[test]
fn dash_is_rejected_where_a_stream_cannot_work() {
    let dir = tempfile::tempdir().expect("a directory");
    for (flags, expected) in [
        (&["--record", "-"][..], "standard output already carries"),
        (&["--state", "-"], "the state needs a directory"),
        (&["--kubeconfig", "-"], "the kubeconfig is read again"),
        (&["--with-parent"], "cannot both use standard input"),
        (
            &["--listen", "127.0.0.1:0", "--token-file", "-"],
            "cannot both use standard input",
        ),
    ] {
        let args = [&["run", "-", "--for", "0s"][..], flags].concat();
        let (status, _, err) = run_in(dir.path(), &args, FAKE);
        assert!(status == 2 && err.contains(expected), "{flags:?}: {err}");
    }
    assert_eq!(fs::read_dir(dir.path()).expect("a directory").count(), 0);
}
