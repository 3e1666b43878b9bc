//! A standalone engine process, for tests that measure a fleet's resource usage. Usage:
//! `engine KUBECONFIG NAMESPACE FLEET [FLIGHT]`. If FLIGHT is given, a flight record is written to
//! that path.
//!
//! Each line on stdin sets the target number of executors. Status updates and notices are printed
//! in the format of `evenkeel run --format json`, limited to the fields that tests read. The fleet
//! shuts down when stdin is closed.

use evenkeel::{
    Event, Fleet, PodTemplate,
    core::{Span, Status, config::Shrink, input::Shutdown, output::Notice},
    kube::{KubeCluster, KubeOptions},
    runtime::Sink,
};
use serde_json::{Value, json};
use std::{error::Error, fs::File, io::BufWriter, sync::Arc};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};

const GROUP: &str = "workers";

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [kubeconfig, namespace, name, flight @ ..] = &arguments[..] else {
        return Err("usage: engine KUBECONFIG NAMESPACE FLEET [FLIGHT]".into());
    };
    let flight = flight.first().map(File::create).transpose()?;
    let flight = flight.map(|file| Box::new(BufWriter::new(file)) as Sink);
    let options = KubeOptions {
        kubeconfig: Some(kubeconfig.into()),
        namespace: Some(namespace.clone()),
        ..KubeOptions::default()
    };
    let cluster = KubeCluster::connect(&options, name).await?;
    let pod =
        json!({"spec": {"containers": [{"name": "main", "image": "registry.example/worker:1"}]}});
    let mut config = evenkeel::defaults::config();
    // Use short timeouts, so that connections broken by a fault are detected within the test.
    config.seeing.watch_silence = Span::seconds(15);
    config.growing.request_timeout = Span::seconds(5);
    let mut group = evenkeel::defaults::group();
    group.shrink = Shrink::Idle {
        timeout: Span::seconds(1),
    };
    let mut running = Fleet::builder(name.as_str())
        .config(config)
        .group(GROUP, 0, PodTemplate::from_value(pod)?)
        .group_config(GROUP, group)
        .recorder(flight)
        .start(Arc::new(cluster))?;
    let handle = running.handle.clone();
    let mut status = handle.status();
    let mut input_lines = BufReader::new(stdin()).lines();
    let mut stdin_open = true;
    loop {
        tokio::select! {
            input_line = input_lines.next_line(), if stdin_open => match input_line? {
                Some(target) => handle.scale(GROUP, target.trim().parse()?)?,
                None => {
                    stdin_open = false;
                    print_line(&json!({"type": "stopping"}));
                    handle.shutdown(Shutdown::Delete)?;
                }
            },
            Ok(()) = status.changed() => print_line(&status_json(&status.borrow_and_update())),
            event = running.events.recv() => match event {
                Some(Event::Notice(notice)) => {
                    match &notice {
                        // This engine has no work, so every executor is idle and any surplus may be
                        // removed (SHRINK-2).
                        Notice::Started { executor, .. } => {
                            handle.registered(*executor)?;
                            handle.idle(*executor, 0)?;
                        }
                        Notice::Drain { executor, .. } => handle.drained(*executor)?,
                        _ => {}
                    }
                    if let Some(line) = notice_json(&notice)? {
                        print_line(&line);
                    }
                }
                Some(_) => {}
                None => break,
            },
        }
    }
    Ok(running.finished().await?)
}

fn print_line(line: &Value) {
    println!("{line}");
}

fn status_json(status: &Status) -> Value {
    let group = status.groups.get(GROUP).cloned().unwrap_or_default();
    json!({
        "type": "status", "at_target": status.at_target, "target": group.target,
        "unmet": group.unmet, "findings": status.findings,
    })
}

fn notice_json(notice: &Notice) -> serde_json::Result<Option<Value>> {
    let (name, executor, cause) = match notice {
        Notice::Started { executor, .. } => ("started", executor, None),
        Notice::Lost {
            executor, cause, ..
        } => ("lost", executor, Some(cause)),
        _ => return Ok(None),
    };
    let cause = serde_json::to_value(cause)?;
    Ok(Some(
        json!({"type": "notice", "notice": name, "executor": executor.to_string(), "cause": cause}),
    ))
}
