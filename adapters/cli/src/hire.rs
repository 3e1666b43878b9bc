//! `evenkeel hire`: a local proxy for one executor of a pool. It prints the executor's output and
//! exits with its exit code, so another fleet can manage hired executors like any other process.

use crate::{
    args::path_parser,
    client::api::{Api, ResponseStream},
    exit::{CliError, Exit},
    print,
    runtime::runtime,
};
use http::Method;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    env,
    io::{self, Write},
    path::PathBuf,
    sync::{Arc, OnceLock},
    thread,
    time::{Duration, Instant},
};
use tokio::signal::unix::{SignalKind, signal};

pub const HELP: &str = "\
Examples:
  # Pass arguments to an executor of the local pool named warm
  evenkeel hire warm -- job.py --fast

  # Hire from a group of a remote pool and set a variable
  evenkeel hire http://pool:7370 --token-file token --group python \\
    --env LEVEL=debug -- job.py

The command prints the executor's output and exits with its exit code. If no
executor is free, it waits for one. Ctrl-C or SIGTERM releases the executor.

Exit status:
  The executor's exit code or, if there is none:
  1    the cluster removed the executor
  2    invalid usage, or the pool rejected the request
  3    the pool is unreachable
  130  interrupted by Ctrl-C
  143  interrupted by SIGTERM";

/// Maximum time without data before the connection counts as lost. A pool sends a heartbeat every
/// 15 s.
const READ_TIMEOUT: Duration = Duration::from_secs(45);
/// How long to keep reconnecting to an unreachable pool, for example while its driver restarts.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(120);
/// Delay between reconnection attempts.
const RECONNECT_DELAY: Duration = Duration::from_millis(500);
/// How long to wait for an executor before printing a waiting message.
const WAIT_MESSAGE_DELAY: Duration = Duration::from_secs(2);

/// Arguments of `evenkeel hire`.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Name of a local pool fleet, or the URL of its control API
    pool: String,
    /// Group to hire from [default: the only pool group]
    #[arg(long)]
    group: Option<String>,
    /// File containing your bearer token for the pool, or - for standard input
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    token_file: Option<PathBuf>,
    /// PEM file containing the CA to trust for an https:// URL [default: $EVENKEEL_CA_FILE, or the
    /// system's CAs]
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    ca_file: Option<PathBuf>,
    /// Set an environment variable for the executor; without VALUE, use its current value
    #[arg(long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Arguments to pass to the executor
    #[arg(last = true)]
    args: Vec<String>,
}

/// The executor that was hired.
struct Hired {
    id: String,
    receipt: String,
}

/// Hires an executor and streams its output until it exits.
pub fn hire(args: &Args) -> Result<Exit, CliError> {
    let hired = Arc::new(OnceLock::new());
    release_on_signal(args.clone(), hired.clone()).map_err(|error| {
        CliError(
            Exit::Failed,
            format!("cannot install signal handlers: {error}"),
        )
    })?;
    let mut request =
        json!({"group": args.group, "args": args.args, "env": args.env()?, "log": true});
    let (mut wrote_output, mut last_contact) = (false, Instant::now());
    loop {
        let api = args.api();
        let stream = api
            .as_ref()
            .map_err(|CliError(exit, reason)| CliError(*exit, reason.clone()));
        let stream =
            stream.and_then(|api| Ok(api.open_stream(Method::POST, "hires", Some(&request))?));
        match stream {
            Ok(stream) => match relay_notices(stream, &hired, &mut wrote_output) {
                Some(lost) => return exit_like_executor(&lost, wrote_output),
                None => last_contact = Instant::now(),
            },
            Err(error) if hired.get().is_none() => return Err(error),
            Err(_) => {}
        }
        // Only resume with a receipt. Without one, an executor may still have received the
        // arguments, and a retry could run the job twice.
        let Some(Hired { receipt, .. }) = hired
            .get()
            .filter(|_| last_contact.elapsed() < RECONNECT_TIMEOUT)
        else {
            report_disruption("node_lost", None);
            let reason = format!("lost the connection to pool {}", args.pool);
            return Err(CliError(Exit::Unreachable, reason));
        };
        request = json!({"keep": [receipt], "log": true});
        thread::sleep(RECONNECT_DELAY);
    }
}

impl Args {
    fn api(&self) -> Result<Api, CliError> {
        Api::resolve(Some(&self.pool), self.token_file.as_ref())?.trusting(self.ca_file.as_ref())
    }

    fn env(&self) -> Result<BTreeMap<&str, String>, CliError> {
        let variables = self.env.iter().map(|arg| match arg.split_once('=') {
            Some((name, value)) => Ok((name, value.to_owned())),
            None => match env::var(arg) {
                Ok(value) => Ok((arg.as_str(), value)),
                Err(error) => Err(format!("--env {arg}: {error}").into()),
            },
        });
        variables.collect()
    }
}

/// Relays the pool's notices until the executor ends, and returns its `lost` notice. Returns `None`
/// if the connection drops first.
fn relay_notices(
    mut stream: ResponseStream<'_>,
    hired: &OnceLock<Hired>,
    wrote_output: &mut bool,
) -> Option<Value> {
    let (mut buffer, mut time_limit) = (
        Vec::new(),
        hired.get().map_or(WAIT_MESSAGE_DELAY, |_| READ_TIMEOUT),
    );
    loop {
        let started = Instant::now();
        match stream.next_within(time_limit) {
            Ok(chunk) => buffer.extend(chunk?),
            Err(_)
                if time_limit == WAIT_MESSAGE_DELAY && started.elapsed() >= WAIT_MESSAGE_DELAY =>
            {
                print::info(
                    &"waiting for an executor: none is free in the pool, or you have reached your \
                     limit",
                );
            }
            Err(_) => return None,
        }
        time_limit = READ_TIMEOUT;
        while let Some(end) = buffer.iter().position(|byte| *byte == b'\n') {
            let line: Value = serde_json::from_slice(&buffer[..end]).unwrap_or_default();
            buffer.drain(..=end);
            let text = |key: &str| line[key].as_str().unwrap_or_default().to_owned();
            match line["notice"].as_str() {
                Some("hired") => drop(hired.set(Hired {
                    id: text("executor"),
                    receipt: text("receipt"),
                })),
                Some("log") => {
                    let mut out = io::stdout();
                    // Ignore write errors: the job keeps running even if standard output is closed.
                    let _ = write!(out, "{}", text("text")).and_then(|()| out.flush());
                    *wrote_output = true;
                }
                Some("drain") => {
                    // The largest deadline stands for `drain_timeout: never`.
                    let deadline = line["deadline"].as_u64().filter(|end| *end < u64::MAX);
                    let times = deadline.zip(line["at"].as_u64());
                    report_disruption("evicted", times.map(|(end, now)| end.saturating_sub(now)));
                    print::info(&format!(
                        "the pool will reclaim executor {} soon",
                        text("executor")
                    ));
                }
                Some("lost") => return Some(line),
                _ => {}
            }
        }
    }
}

/// Derives this command's exit status from the executor's `lost` notice.
fn exit_like_executor(lost: &Value, wrote_output: bool) -> Result<Exit, CliError> {
    let (cause, evidence) = (&lost["cause"], &lost["evidence"]);
    let detailed = cause.as_object().and_then(|cause| cause.keys().next());
    let cause = cause.as_str().or(detailed.map(String::as_str));
    if let Some(message) = evidence["message"].as_str().filter(|_| !wrote_output) {
        let _ = writeln!(io::stdout(), "{}", message.trim_end());
    }
    let code = evidence["exit_code"].as_u64();
    let code = code.and_then(|code| u8::try_from(code).ok());
    let exit = Exit::Code(code.unwrap_or(1));
    let cause = match cause.unwrap_or("unknown") {
        "completed" | "app_failed" => return Ok(exit),
        "oom_killed" => "out of memory".to_owned(),
        // Any other cause is a disruption, not a failure of the job.
        cause => {
            let is_known_reason = matches!(cause, "preempted" | "node_lost");
            report_disruption(if is_known_reason { cause } else { "evicted" }, Some(0));
            cause.replace('_', " ")
        }
    };
    let executor = lost["executor"].as_str().unwrap_or_default();
    let reason = format!("pool executor {executor} terminated: {cause}");
    Err(CliError(exit, reason))
}

/// Reports a disruption if this process is itself an executor of a local fleet. That fleet then
/// drains it and does not count its exit as a failure (SPOT).
fn report_disruption(reason: &str, within_ms: Option<u64>) {
    if let (Ok(fleet), Ok(id)) = (env::var("EVENKEEL_FLEET"), env::var("EVENKEEL_EXECUTOR_ID"))
        && let Ok(api) = Api::resolve(Some(&fleet), None)
    {
        let body = json!({"reason": reason, "within_ms": within_ms});
        // Best effort: if the report is lost, the fleet still sees this process exit.
        let _ = api.send_json(Method::POST, &format!("executors/{id}/disrupted"), &body);
    }
}

/// On SIGINT or SIGTERM, kills the hired executor and exits. Otherwise the pool would keep the
/// executor while it waits for this client to reconnect.
fn release_on_signal(args: Args, hired: Arc<OnceLock<Hired>>) -> io::Result<()> {
    let runtime = runtime()?;
    let (mut term, mut interrupt) = {
        let _guard = runtime.enter();
        let (term, interrupt) = (SignalKind::terminate(), SignalKind::interrupt());
        (signal(term)?, signal(interrupt)?)
    };
    thread::spawn(move || {
        let status = runtime.block_on(async {
            tokio::select! {
                _ = term.recv() => 143,
                _ = interrupt.recv() => 130,
            }
        });
        if let Some((Hired { id, .. }, api)) = hired.get().zip(args.api().ok()) {
            let _ = api.send_json(Method::POST, &format!("executors/{id}/kill"), &Value::Null);
        }
        std::process::exit(status);
    });
    Ok(())
}
