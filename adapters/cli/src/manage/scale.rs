//! `evenkeel scale`: sets the targets of a running fleet's groups.

use super::args::ScaleArgs;
use crate::{
    client::{resource::Resource, responses},
    exit::{CliError, Exit},
    messages::executors,
    print,
};
use evenkeel::{ScaleError, core::ID_PART_MAX, status::FleetStatus};
use evenkeel_operator::GROUP;
use http::Method;
use serde_json::json;
use std::collections::BTreeMap;

/// The number in a `GROUP=N` argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Amount {
    /// `N`
    Exactly(u64),
    /// `+N`
    More(u64),
    /// `-N`
    Fewer(u64),
}

/// Returns whether the argument is a target such as `small=5`. If the fleet is omitted, clap parses
/// the first target as the fleet.
pub fn is_target(text: &str) -> bool {
    text.contains('=') && !text.contains("://")
}

/// Sets the targets of one or more groups.
pub fn scale(args: &ScaleArgs) -> Result<Exit, CliError> {
    // A Fleet resource has only one group, so a number alone is enough.
    let groups = match &args.groups[..] {
        [number] if args.resource.is_set() && !is_target(number) => {
            vec![format!("{GROUP}={number}")]
        }
        groups => reject_separate_number(args).map(|()| groups.to_vec())?,
    };
    let mut selector = args.whom.clone();
    let first = selector.fleet.take_if(|fleet| is_target(fleet));
    let amounts = parse_targets(first.iter().chain(&groups))?;
    if let Some(resource) = args.resource.connect(selector.fleet.as_deref())? {
        return scale_resource(&resource, &amounts);
    }
    let (api, fleet) = selector.leader()?;
    // Check all arguments before changing anything.
    let mut targets = BTreeMap::new();
    for (group, amount) in amounts {
        // A fleet lists no groups until its first status.
        if !fleet.groups.is_empty() && !fleet.groups.contains_key(group) {
            return Err(responses::unknown_group(&fleet, group));
        }
        let target = new_target(group, amount, target_of(&fleet, group))?;
        targets.insert(group, target);
    }
    let mut text = String::new();
    for (group, target) in &targets {
        let (path, body) = (format!("groups/{group}"), json!({"target": target}));
        match api.change(Method::PUT, &path, &body) {
            Ok(effect) => text += &format!("{effect}\n"),
            Err(error) => {
                // Earlier changes are not rolled back, so report them.
                let _ = print::text(&text);
                return Err(error.into());
            }
        }
    }
    Ok(print::text(&text))
}

/// Sets `spec.replicas` of a Fleet resource.
fn scale_resource(resource: &Resource, amounts: &BTreeMap<&str, Amount>) -> Result<Exit, CliError> {
    let Some(amount) = amounts.get(GROUP).filter(|_| amounts.len() == 1) else {
        return Err(format!("the only group of a Fleet is {GROUP}; specify {GROUP}=N").into());
    };
    let before = Some(resource.replicas()?);
    let target = new_target(GROUP, *amount, before)?;
    // Read the status first, because the edit makes it outdated.
    let problems = resource
        .status()
        .map(|fleet| fleet.problems)
        .unwrap_or_default();
    resource.scale(target)?;
    if problems.iter().any(|it| it.problem == "invalid_spec") {
        print::warning(&"the Fleet's spec is invalid; the new target applies once it is corrected");
    }
    Ok(print::text(&describe_change(GROUP, before, target)))
}

fn describe_change(group: &str, before: Option<u64>, target: u64) -> String {
    let count = executors(target);
    match before {
        Some(before) if before == target => format!("{group} already has a target of {count}\n"),
        Some(before) => format!("{group} scaled to {count} (was {before})\n"),
        None => format!("{group} scaled to {count}\n"),
    }
}

/// Suggests `a=2` for the arguments `a 2`.
fn reject_separate_number(args: &ScaleArgs) -> Result<(), String> {
    let words: Vec<_> = args.whom.fleet.iter().chain(&args.groups).collect();
    for pair in words.windows(2) {
        let (number, joined) = (pair[1], format!("{}={}", pair[0], pair[1]));
        if parse_target(&joined).is_some() {
            return Err(format!(
                "{number:?} is not a valid target; expected GROUP=N; did you mean {joined}?"
            ));
        }
    }
    Ok(())
}

fn target_of(fleet: &FleetStatus, group: &str) -> Option<u64> {
    fleet.groups.get(group).map(|status| status.desired)
}

/// Applies an amount to a group's current target, which is `None` if it is not known yet.
fn new_target(group: &str, amount: Amount, current: Option<u64>) -> Result<u64, String> {
    let target = match (amount, current) {
        (Amount::Exactly(target), _) => target,
        (Amount::More(count), Some(current)) => current.saturating_add(count),
        (Amount::Fewer(count), Some(current)) => current.checked_sub(count).ok_or_else(|| {
            let count = executors(count);
            format!("cannot remove {count} from {group}: its target is {current}")
        })?,
        (_, None) => {
            return Err(format!(
                "the target of {group} is not known yet; retry, or use a number without a sign"
            ));
        }
    };
    match target > u64::from(ID_PART_MAX) {
        true => Err(ScaleError::TooLarge(target).to_string()),
        false => Ok(target),
    }
}

/// Parses the `GROUP=N` arguments. There must be at least one, and at most one for each group.
fn parse_targets<'a>(
    arguments: impl Iterator<Item = &'a String>,
) -> Result<BTreeMap<&'a str, Amount>, String> {
    let mut amounts = BTreeMap::new();
    for text in arguments {
        let (group, amount) = parse_target(text).ok_or_else(|| {
            format!(
                "{text:?} is not a valid target; expected GROUP=N with a whole number, e.g. \
                 small=5, small=+2 or small=-2"
            )
        })?;
        // An absolute target can be checked without contacting the fleet.
        if let Amount::Exactly(_) = amount {
            new_target(group, amount, None)?;
        }
        if amounts.insert(group, amount).is_some() {
            return Err(format!(
                "group {group} is given more than once; specify one target for each group"
            ));
        }
    }
    match amounts.is_empty() {
        true => {
            Err("no target given; specify a group and a number of executors, e.g. small=5".into())
        }
        false => Ok(amounts),
    }
}

/// Parses an argument such as `small=5`, `small=+2` or `small=-2`.
fn parse_target(text: &str) -> Option<(&str, Amount)> {
    let (group, number) = text.split_once('=')?;
    let is_name_char = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    if group.is_empty() || !group.chars().all(is_name_char) {
        return None;
    }
    // `str::parse` accepts a sign of its own.
    let parse = |digits: &str| digits.parse().ok().filter(|_| !digits.starts_with('+'));
    let amount = match number.trim().split_at_checked(1)? {
        ("+", digits) => Amount::More(parse(digits)?),
        ("-", digits) => Amount::Fewer(parse(digits)?),
        _ => Amount::Exactly(parse(number.trim())?),
    };
    Some((group, amount))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn target_needs_group_and_number() {
        for (text, expected) in [
            ("a.b_c-1=5", ("a.b_c-1", Amount::Exactly(5))),
            ("a=+2", ("a", Amount::More(2))),
            ("a= +2", ("a", Amount::More(2))),
            ("a=-2", ("a", Amount::Fewer(2))),
        ] {
            assert_eq!(parse_target(text), Some(expected));
        }
        for invalid in [
            "small",
            "=5",
            "small=",
            "small=+",
            "small=++1",
            "small=-+1",
            "small=+-1",
            "small+=1",
            "small=5x",
            "small=é",
            "a/b=1",
            "small=9999999999",
        ] {
            let arguments = [invalid.to_owned()];
            assert!(parse_targets(arguments.iter()).is_err(), "{invalid}");
        }
    }

    #[test]
    fn relative_target_needs_a_known_target_and_stays_in_range() {
        let target = |amount, current| new_target("a", amount, current).ok();
        assert_eq!(target(Amount::More(2), Some(5)), Some(7));
        assert_eq!(target(Amount::Fewer(5), Some(5)), Some(0));
        assert_eq!(target(Amount::Fewer(6), Some(5)), None);
        assert_eq!(target(Amount::More(u64::MAX), Some(5)), None);
        assert_eq!(target(Amount::More(2), None), None);
    }
}
