//! A back end that runs each executor as a Slurm job, through `sbatch`, `scancel` and `squeue`.

use evenkeel::backend::{Backend, End, Error, Feature, Job, JobState, Launch, async_trait};
use std::{
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use tokio::{io::AsyncWriteExt as _, process::Command};

/// The columns of `squeue`, in the order that `parse_job` expects. They have no width limit.
const COLUMNS: &str =
    "JobID:|,State:|,exit_code:|,BatchHost:|,SubmitTime:|,StartTime:|,EndTime:|,Reason:|,Comment:";

/// The jobs of one fleet. A template's options become options of `sbatch`, such as `partition`.
#[derive(Clone, Debug)]
pub struct Slurm {
    /// The name of all these jobs, by which `squeue` selects them.
    job_name: String,
    log_dir: PathBuf,
}

impl Slurm {
    /// Returns the back end for `fleet`. Each job writes its output to a file in `log_dir`.
    pub fn new(fleet: &str, log_dir: &Path) -> Self {
        Self {
            job_name: format!("evenkeel-{fleet}"),
            log_dir: log_dir.to_owned(),
        }
    }

    fn sbatch_args(&self, launch: &Launch) -> Vec<String> {
        let log = self.log_dir.join(format!("{}.%j.log", launch.name));
        let options = launch.options.iter();
        let mut args = Vec::from_iter(options.map(|(name, value)| format!("--{name}={value}")));
        let cpus = launch.cpu_millis.map(|millis| millis.div_ceil(1000));
        args.extend(cpus.map(|cpus| format!("--cpus-per-task={cpus}")));
        let mebibytes = launch.memory_bytes.map(|bytes| bytes.div_ceil(1 << 20));
        args.extend(mebibytes.map(|mebibytes| format!("--mem={mebibytes}M")));
        let minutes = launch.time_limit.map(|time| time.as_secs().div_ceil(60));
        args.extend(minutes.map(|minutes| format!("--time={minutes}")));
        let working_dir = launch.working_dir.as_ref();
        args.extend(working_dir.map(|dir| format!("--chdir={dir}")));
        if !launch.avoid_nodes.is_empty() {
            args.push(format!("--exclude={}", launch.avoid_nodes.join(",")));
        }
        // These come last, so that no option overrides them.
        args.extend([
            format!("--job-name={}", self.job_name),
            format!("--comment={}", launch.tag),
            format!("--output={}", log.display()),
            "--no-requeue".to_owned(),
            "--parsable".to_owned(),
        ]);
        args
    }
}

#[async_trait]
impl Backend for Slurm {
    async fn start(&self, launch: &Launch) -> Result<String, Error> {
        let mut sbatch = Command::new("sbatch");
        let output = run(sbatch.args(self.sbatch_args(launch)), &script(launch)).await?;
        // With several clusters, the output is `ID;CLUSTER`.
        Ok(output.trim().split(';').take(1).collect())
    }

    async fn stop(&self, id: &str) -> Result<(), Error> {
        scancel(&[id]).await
    }

    /// `scancel` itself applies this filter, so a job can still start in a very short window.
    async fn stop_if_queued(&self, id: &str) -> Result<(), Error> {
        scancel(&["--state=PENDING", id]).await
    }

    async fn list(&self) -> Result<Vec<Job>, Error> {
        let mut squeue = Command::new("squeue");
        squeue.args(["--me", "--all", "--states=all", "--noheader"]);
        squeue.args(["--name", &self.job_name, "--Format", COLUMNS]);
        let output = run(squeue.env("SLURM_TIME_FORMAT", "%s"), "").await?;
        // Skipping a line would make its job count as ended.
        let invalid = |line| Error::unclear(format!("unexpected output from squeue: {line}"));
        let lines = output.lines();
        lines
            .map(|line| parse_job(line).ok_or_else(|| invalid(line)))
            .collect()
    }

    fn features(&self) -> &[Feature] {
        use Feature::*;
        &[
            Cpu,
            Memory,
            TimeLimit,
            WorkingDir,
            Options,
            AvoidNodes,
            StopIfQueued,
        ]
    }
}

/// Returns the batch script. Unlike a command line, it keeps secrets from other users.
fn script(launch: &Launch) -> String {
    let quote = |text: &String| format!("'{}'", text.replace('\'', r#"'"'"'"#));
    let mut script = "#!/bin/sh\n".to_owned();
    for (name, value) in &launch.env {
        script += &format!("export {}={}\n", quote(name), quote(value));
    }
    let command = Vec::from_iter(launch.command.iter().map(quote));
    format!("{script}exec {}\n", command.join(" "))
}

/// Cancels a job. It is not an error if the job has already ended.
async fn scancel(args: &[&str]) -> Result<(), Error> {
    match run(Command::new("scancel").args(args), "").await {
        Err(error) if !error.to_string().contains("Invalid job id") => Err(error),
        _ => Ok(()),
    }
}

/// Runs a Slurm command with this input, and returns its output.
async fn run(command: &mut Command, input: &str) -> Result<String, Error> {
    let program = command.as_std().get_program().display().to_string();
    command.stdin(Stdio::piped()).kill_on_drop(true);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let not_started = |error| Error::unavailable(format!("cannot run {program}: {error}"));
    let mut child = command.spawn().map_err(not_started)?;
    if let Some(mut stdin) = child.stdin.take() {
        // If the command exits without reading, its own message says why.
        let _ = stdin.write_all(input.as_bytes()).await;
    }
    let output = child.wait_with_output().await?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(classify(&String::from_utf8_lossy(&output.stderr))),
    }
}

/// Converts a command's error message. Only known messages prove that it had no effect.
fn classify(message: &str) -> Error {
    let has_any = |parts: &[&str]| parts.iter().any(|part| message.contains(part));
    if has_any(&["(connect failure)"]) {
        Error::unavailable(message)
    } else if has_any(&["MaxSubmitJob"]) {
        Error::limit_exceeded(message)
    } else if has_any(&["Invalid", "unrecognized option", "is not available"]) {
        Error::invalid(message)
    } else {
        Error::unclear(message)
    }
}

fn parse_job(line: &str) -> Option<Job> {
    let columns = Vec::from_iter(line.splitn(9, '|').map(str::trim));
    let [id, state, status, node, submit, start, end, reason, tag] = columns[..] else {
        return None;
    };
    // The column is a wait status, with the signal in its low byte.
    let exit_code = match status.parse::<i32>().ok()? {
        status if status & 0x7f == 0 => (status >> 8) & 0xff,
        status => 128 + (status & 0x7f),
    };
    let node = Some(node).filter(|node| *node != "n/a");
    let state = match state {
        "PENDING" => JobState::Queued,
        "CONFIGURING" => JobState::Starting,
        "COMPLETED" | "FAILED" => JobState::Ended(End::Exited(exit_code)),
        "CANCELLED" => JobState::Ended(End::Canceled(node.map(|_| exit_code))),
        "OUT_OF_MEMORY" => JobState::Ended(End::OutOfMemory),
        "TIMEOUT" | "DEADLINE" => JobState::Ended(End::TimeLimit),
        "PREEMPTED" => JobState::Ended(End::Preempted),
        "NODE_FAIL" | "BOOT_FAIL" => JobState::Ended(End::NodeLost),
        // This includes COMPLETING and SUSPENDED, in which processes may still exist.
        _ => JobState::Running,
    };
    let time = |seconds: &str| Some(UNIX_EPOCH + Duration::from_secs(seconds.parse().ok()?));
    let run_time = || time(end)?.duration_since(time(start)?).ok();
    let mut job = Job::new(id, tag, state);
    job.node = node.map(str::to_owned);
    job.age = SystemTime::now().duration_since(time(submit)?).ok();
    job.run_time = node.and_then(|_| run_time());
    job.message = (reason != "None").then(|| reason.to_owned());
    Some(job)
}
