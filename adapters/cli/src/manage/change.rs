//! `evenkeel scale`, `roll`, `suspend` and `resume`: what is wanted of a fleet is said anew.

use super::args::{RollArgs, ScaleArgs, Whom};
use crate::{
    client::answers,
    exit::{Exit, NoRun},
    say,
    words::executors,
};
use evenkeel::{
    core::{plan::Unmet, types::ID_PART_MAX},
    shell::ScaleError,
};
use http::Method;
use serde_json::{Value, json};
use std::{collections::BTreeMap, fmt::Write};

/// Whether that is a group with its target, as `small=5`, and no fleet: who leaves the fleet out has named one in its place.
pub fn is_target(text: &str) -> bool {
    text.contains('=') && !text.contains("://")
}

/// Sets targets.
pub fn scale(args: &ScaleArgs) -> Result<Exit, NoRun> {
    let mut whom = args.whom.clone();
    let first = whom.fleet.take_if(|fleet| is_target(fleet));
    let mut targets = BTreeMap::new();
    for text in first.iter().chain(&args.groups) {
        let (group, target) = target(text)?;
        targets.insert(group, target);
    }
    if targets.is_empty() {
        return Err("say which group is to have how many executors, as small=5".into());
    }
    let (api, fleet) = whom.keeper()?;
    // Before anything is changed. Before its first status a fleet has none.
    let lacks = |group: &&String| !fleet.groups.is_empty() && !fleet.groups.contains_key(&***group);
    if let Some(group) = targets.keys().find(lacks) {
        return Err(answers::lacks(&fleet, group));
    }
    let mut text = String::new();
    for (group, target) in &targets {
        let (what, wish) = (format!("groups/{group}"), json!({"target": target}));
        if let Err(refused) = api.tell(Method::PUT, &what, &wish) {
            // What was done is done.
            let _ = say::text(&text);
            return Err(refused.into());
        }
        let before = fleet.groups.get(&**group).map(|it| it.target);
        let before = before.filter(|before| before != target);
        let before = before.map_or(String::new(), |before| format!(" instead of {before}"));
        let _ = writeln!(text, "{group} is to have {}{before}", executors(*target));
    }
    Ok(say::text(&text))
}

/// `small=5`.
fn target(text: &str) -> Result<(String, u64), NoRun> {
    let read = text.split_once('=').and_then(|(group, target)| {
        let is_name = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
        let is_group = !group.is_empty() && group.chars().all(is_name);
        is_group.then_some((group.to_owned(), target.trim().parse().ok()?))
    });
    match read {
        Some((_, target)) if target > u64::from(ID_PART_MAX) => {
            Err(ScaleError::TooLarge(target).to_string().into())
        }
        Some(read) => Ok(read),
        None => {
            let why = "is no group with a whole number of executors; write it as small=5";
            Err(format!("{text:?} {why}").into())
        }
    }
}

/// Replaces a group's executors.
pub fn roll(args: &RollArgs) -> Result<Exit, NoRun> {
    let (whom, group) = args.whom.and(args.group.as_deref(), "the group")?;
    let (api, fleet) = whom.keeper()?;
    let Some(standing) = fleet.groups.get(&*group) else {
        return Err(answers::lacks(&fleet, &group));
    };
    api.tell(Method::POST, &format!("groups/{group}/roll"), &Value::Null)?;
    let many = executors(standing.counting);
    Ok(say::line(&format!(
        "{group}: {many} will be replaced, one after another"
    )))
}

/// Lets all executors go.
pub fn suspend(whom: &Whom) -> Result<Exit, NoRun> {
    let (api, fleet) = whom.keeper()?;
    let suspended = json!({"suspended": true});
    api.tell(Method::PUT, "fleet/suspension", &suspended)?;
    let counting = fleet.groups.values().map(|it| it.counting).sum();
    let (name, many) = (&fleet.fleet, executors(counting));
    Ok(say::line(&format!(
        "{name} is suspended, and lets {many} go; evenkeel resume brings them back"
    )))
}

/// Lets a fleet go on.
pub fn resume(whom: &Whom) -> Result<Exit, NoRun> {
    let (api, fleet) = whom.keeper()?;
    let name = &fleet.fleet;
    // Whatever the status says, which is a little behind.
    let suspended = json!({"suspended": false});
    api.tell(Method::PUT, "fleet/suspension", &suspended)?;
    let is_halted = answers::is(&fleet, Unmet::Halted);
    // Before the first listing of a new driver, that is all that the status says.
    let is_unknown = answers::is(&fleet, Unmet::NotSynced);
    if is_halted || is_unknown {
        api.tell(Method::POST, "fleet/resume", &Value::Null)?;
    }
    Ok(say::line(
        &match (answers::is(&fleet, Unmet::Suspended), is_halted) {
            (_, true) => format!("{name} was halted, and creates executors again"),
            (true, false) => format!("{name} was suspended, and gets its executors back"),
            (false, false) if is_unknown => format!("{name} goes on, whatever held it up"),
            (false, false) => format!("{name} goes on: it was neither suspended nor halted"),
        },
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_a_group_and_a_number() {
        assert_eq!(target("a.b_c-1=5").ok(), Some(("a.b_c-1".to_owned(), 5)));
        for wrong in [
            "small",
            "=5",
            "small=",
            "small=-1",
            "small=5x",
            "a/b=1",
            "small=9999999999",
        ] {
            assert!(target(wrong).is_err(), "{wrong}");
        }
    }
}
