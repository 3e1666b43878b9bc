//! `evenkeel status`: prints the status of a fleet as a table.

use super::args::{Format, StatusArgs};
use crate::{
    client::responses::Executor,
    exit::{CliError, Exit},
    messages, print,
};
use evenkeel::{core::Span, status::FleetStatus};
use serde_json::Value;
use std::fmt::Write;

/// Prints the status of the fleet, and its executors if requested.
pub fn status(args: &StatusArgs) -> Result<Exit, CliError> {
    let api = args.whom.api()?;
    let mut fleet: Value = api.get("fleet")?;
    let response = args.executors.then(|| api.get::<Value>("executors"));
    let executors = response
        .transpose()?
        .map(|mut response| response["executors"].take());
    if args.format == Format::Json {
        if let Some(executors) = executors {
            fleet["executors"] = executors;
        }
        return Ok(print::line(&fleet.to_string()));
    }
    let invalid_response = |error| {
        CliError(
            Exit::Unreachable,
            format!("invalid response from the control API: {error}"),
        )
    };
    let mut text = format_fleet(&serde_json::from_value(fleet).map_err(invalid_response)?);
    if let Some(executors) = executors {
        let parsed: Vec<Executor> = serde_json::from_value(executors).map_err(invalid_response)?;
        text += "\n";
        text += &format_executors(&parsed);
    }
    Ok(print::text(&text))
}

fn format_fleet(fleet: &FleetStatus) -> String {
    let state = match fleet.at_target {
        true => "at target",
        false => "not at target",
    };
    let mut text = format!("fleet {}: {state}\n", fleet.fleet);
    let now = Span(fleet.now.0);
    let header = ["GROUP", "DESIRED", "CURRENT", "READY", "WHY"];
    let mut rows = vec![header.map(str::to_owned)];
    rows.extend(fleet.groups.iter().map(|(name, group)| {
        let numbers = [group.target, group.counting, group.serving];
        let [desired, current, ready] = numbers.map(|number| number.to_string());
        let reason = messages::why(group, Some(now));
        [name.to_string(), desired, current, ready, reason]
    }));
    text += &table(&rows);
    for finding in &fleet.findings {
        let _ = writeln!(text, "Finding: {}.", messages::finding(finding));
    }
    if !fleet.at_target {
        text += "Run `evenkeel explain` for details.\n";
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
        if let Some(rule) = &executor.leaves_by {
            let _ = write!(state, ", terminating ({rule})");
        }
        let age = executor
            .age_ms
            .map(|age| messages::span(Span(age.max(1000) / 1000 * 1000)));
        let age = age.unwrap_or_else(|| "-".to_owned());
        [executor.id.clone(), executor.group.clone(), age, state]
    }));
    table(&rows)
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
