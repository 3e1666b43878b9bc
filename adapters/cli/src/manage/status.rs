//! `evenkeel status`: prints the status of a fleet as a table.

use super::args::{Format, StatusArgs};
use crate::{
    client::{resource::Worker, responses::Executor},
    exit::{CliError, Exit},
    messages, print, verdict,
};
use evenkeel::{
    core::{
        Span,
        plan::{Attention, State},
    },
    status::{ConditionView, FleetStatus, PoolStats},
};
use serde::Deserialize;
use serde_json::{Value, json};
use std::fmt::Write;

/// Prints the status of the fleet, and its executors if requested.
pub fn status(args: &StatusArgs) -> Result<Exit, CliError> {
    if let Some(resource) = args.resource.connect(args.whom.fleet.as_deref())? {
        let fleet = resource.status()?;
        let (mut json, mut text) = (json!(fleet), format_fleet(&fleet));
        if args.executors {
            let workers = resource.workers()?;
            json["executors"] = json!(workers);
            let _ = write!(text, "\n{}", format_workers(&workers));
        }
        let printed = match args.format {
            Format::Json => print::line(&json.to_string()),
            Format::Text => print::text(&text),
        };
        return Ok(checked(args, &fleet, printed));
    }
    let api = args.whom.api()?;
    let mut fleet: Value = api.get("fleet")?;
    let response = args.executors.then(|| api.get::<Value>("executors"));
    let executors = response
        .transpose()?
        .map(|mut response| response["executors"].take());
    let invalid_response = |error| {
        CliError(
            Exit::Unreachable,
            format!("invalid response from the control API: {error}"),
        )
    };
    let status = FleetStatus::deserialize(&fleet).map_err(invalid_response)?;
    if args.format == Format::Json {
        if let Some(executors) = executors {
            fleet["executors"] = executors;
        }
        return Ok(checked(args, &status, print::line(&fleet.to_string())));
    }
    let mut text = format_fleet(&status);
    if let Some(executors) = executors {
        let parsed: Vec<Executor> = serde_json::from_value(executors).map_err(invalid_response)?;
        text += "\n";
        text += &format_executors(&parsed);
    }
    Ok(checked(args, &status, print::text(&text)))
}

/// Returns the exit status, which reflects the verdict if `--check` is given.
fn checked(args: &StatusArgs, fleet: &FleetStatus, printed: Exit) -> Exit {
    match printed {
        Exit::Success if args.check => verdict::exit_status(&fleet.verdict),
        _ => printed,
    }
}

fn format_fleet(fleet: &FleetStatus) -> String {
    let state = verdict::title(&fleet.verdict);
    let mut pools = fleet.pool.iter().flat_map(|pool| pool.groups.values());
    let queue = match pools.any(|group| group.queued > 0) {
        true => "; users are waiting for executors",
        false => "",
    };
    let mut text = format!("fleet {}: {state}{queue}\n", fleet.fleet);
    let now = Span(fleet.now.0);
    let header = ["GROUP", "DESIRED", "CURRENT", "READY", "WHY"];
    let mut rows = vec![header.map(str::to_owned)];
    rows.extend(fleet.groups.iter().map(|(name, group)| {
        let numbers = [group.desired, group.current, group.ready];
        let [desired, current, ready] = numbers.map(|number| number.to_string());
        let reason = messages::why(group, Some(now));
        [name.to_string(), desired, current, ready, reason]
    }));
    text += &table(&rows);
    for (name, group) in &fleet.groups {
        if group.busy + group.idle > 0 {
            let _ = writeln!(text, "{name}: {} busy, {} idle.", group.busy, group.idle);
        }
    }
    if let Some(pool) = &fleet.pool {
        text += &format_pool(pool);
    }
    // The table already shows the groups' routine progress.
    let conditions = fleet.verdict.conditions.iter();
    let is_notable = |it: &&ConditionView| {
        it.group.is_none() || it.action != Attention::None || !it.details.is_empty()
    };
    for condition in conditions.filter(is_notable) {
        let subject = match (&condition.group, condition.action) {
            (Some(group), _) => group,
            (None, Attention::None) => "Note",
            (None, _) => "Problem",
        };
        text += &verdict::condition(&format!("{subject}: "), condition, fleet.now);
    }
    if fleet.verdict.state != State::Healthy {
        if let Some(failure) = &fleet.verdict.last_failure {
            text += &verdict::failure(&format!("{}: ", failure.group), failure, fleet.now);
        }
        text += "Run `evenkeel explain` for details.\n";
    }
    text
}

/// Formats a table of the pool groups and, if there are any, one of the users.
fn format_pool(pool: &PoolStats) -> String {
    let wait = |milliseconds: Option<u64>| match milliseconds {
        None => "-".to_owned(),
        Some(time @ ..1000) => messages::span(Span(time)),
        Some(time) => messages::span(Span(time / 1000 * 1000)),
    };
    let header = [
        "POOL",
        "WAITING",
        "HIRED",
        "QUEUED",
        "LONGEST WAIT",
        "MEAN WAIT",
    ];
    let mut groups = vec![header.map(str::to_owned)];
    groups.extend(pool.groups.iter().map(|(name, group)| {
        let numbers = [group.waiting, group.hired, group.queued];
        let [waiting, hired, queued] = numbers.map(|number| number.to_string());
        let longest = wait((group.queued > 0).then_some(group.longest_wait_ms));
        let mean = wait(group.wait_ms.checked_div(group.hires));
        [name.to_string(), waiting, hired, queued, longest, mean]
    }));
    let mut text = format!("\n{}", table(&groups));
    if !pool.users.is_empty() {
        let mut users = vec![["USER", "HIRED", "QUEUED", "EXECUTOR-SECONDS"].map(str::to_owned)];
        users.extend(pool.users.iter().map(|(name, user)| {
            let numbers = [user.hired, user.queued, user.executor_ms / 1000];
            let [hired, queued, seconds] = numbers.map(|number| number.to_string());
            [name.to_string(), hired, queued, seconds]
        }));
        let _ = write!(text, "\n{}", table(&users));
    }
    text
}

fn format_executors(executors: &[Executor]) -> String {
    let mut rows = vec![["EXECUTOR", "GROUP", "AGE", "STATE"].map(str::to_owned)];
    rows.extend(executors.iter().map(|executor| {
        let mut state = executor.class.clone();
        if executor.registered {
            state += ", registered";
        }
        if let Some(user) = &executor.hired_by {
            let _ = write!(state, ", hired by {user}");
        }
        if let Some(rule) = &executor.leaves_by {
            if executor.class != "terminating" {
                state += ", terminating";
            }
            let _ = write!(state, " ({rule})");
        }
        let age = executor.age_ms.map_or_else(|| "-".to_owned(), format_age);
        [executor.id.clone(), executor.group.clone(), age, state]
    }));
    table(&rows)
}

fn format_workers(workers: &[Worker]) -> String {
    let mut rows = vec![["WORKER", "POD", "AGE", "READY", "RESTARTS", "STATE"].map(str::to_owned)];
    rows.extend(workers.iter().map(|worker| {
        [
            worker.id.to_string(),
            worker.pod.to_string(),
            format_age(worker.age_ms),
            worker.ready.to_string(),
            worker.restarts.to_string(),
            worker.state.clone(),
        ]
    }));
    table(&rows)
}

fn format_age(milliseconds: u64) -> String {
    messages::span(Span(milliseconds.max(1000) / 1000 * 1000))
}

/// Formats rows as a table, with each column as wide as its widest cell.
fn table<const N: usize>(rows: &[[String; N]]) -> String {
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max();
    let widths: [usize; N] = std::array::from_fn(|column| width(column).unwrap_or(0));
    let mut text = String::new();
    for row in rows {
        let cells = row.iter().zip(widths);
        let cells = cells.map(|(cell, width)| format!("{cell:width$}"));
        text += cells.collect::<Vec<_>>().join("  ").trim_end();
        text += "\n";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn format_with(ready: u64, reason: &str) -> String {
        let reason =
            json!({"reason": reason, "executors": 2, "message": "it is new", "remedy": ""});
        let group = json!({"desired": 30, "current": 30, "ready": ready, "by_class": {},
            "failures": 0, "unmet": {}, "reasons": [reason]});
        let fleet = json!({"fleet": "shop", "now": 0, "groups": {"a": group}, "findings": []});
        format_fleet(&serde_json::from_value(fleet).expect("valid status"))
    }

    #[test]
    fn an_executor_is_called_terminating_once() {
        for (class, state) in [
            ("running", "running, terminating (SHRINK)"),
            ("terminating", "  terminating (SHRINK)"),
        ] {
            let executor = json!({"id": "1-1", "group": "a", "class": class,
                "registered": false, "leaves_by": "SHRINK"});
            let text = format_executors(&[serde_json::from_value(executor).expect("valid")]);
            assert!(text.contains(state), "{text}");
        }
    }

    #[test]
    fn table_shows_the_reasons() {
        for (reason, why) in [
            ("warming_up", "2 just started"),
            ("terminating", "2 terminating"),
            ("updating", "2 being updated"),
            ("added_by_a_newer_version", "2 it is new"),
        ] {
            let text = format_with(30, reason);
            assert!(text.contains(why), "{text}");
        }
    }
}
