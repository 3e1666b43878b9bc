//! Reduces a message to the parts that decisions use, so that a flight record can omit the rest.
//!
//! Any message may quote a secret: a pod's has the executor's last output, and the server's may
//! quote the template. A message is reduced in the same way wherever it occurs, so the outputs of
//! a replay still equal the recorded ones.

use crate::{ends::TABLE, observed::Denial, rules::more::shared_quota::amounts_after};
use std::collections::BTreeSet;

/// Begins every redacted text.
pub const OMITTED: &str = "(omitted)";

/// MORE: the headings of the amounts in the message of an exceeded quota.
const QUOTA_HEADINGS: [&str; 3] = ["requested: ", "used: ", "limited: "];
/// MORE: the words that show whether a quota lacks memory.
const QUOTA_WORDS: [&str; 2] = ["requested:", "memory="];

/// Returns what a flight record keeps of a message. Redacting that again changes nothing.
#[must_use]
pub fn message(text: &str) -> String {
    let mut kept = [OMITTED.to_owned(), quota_amounts(text).unwrap_or_default()].concat();
    let patterns = TABLE.iter().flat_map(|end| end.shows);
    let phrases = patterns.flat_map(|shows| shows.message).chain(&QUOTA_WORDS);
    let phrases: BTreeSet<_> = phrases.filter(|it| text.contains(**it)).collect();
    for phrase in phrases {
        if !kept.contains(phrase) {
            kept.extend([" ", phrase]);
        }
    }
    kept
}

/// Like [`message`], for the stored text of a denial, which also encodes its cause.
#[must_use]
pub fn denial(encoded: &str) -> String {
    let (denial, text) = Denial::decode(encoded);
    denial.encode(&message(text)).to_string()
}

/// Returns the lists of amounts, each after a space and its heading, if the message is a quota's.
fn quota_amounts(text: &str) -> Option<String> {
    let is_amount = |entry: &str| {
        entry.split_once('=').is_some_and(|(resource, quantity)| {
            let is_in_name = |it: char| it.is_ascii_alphanumeric() || "./-_".contains(it);
            let digits = quantity.trim_end_matches(char::is_alphabetic);
            let has_unit = quantity.len() - digits.len() <= 2;
            resource.chars().all(is_in_name) && digits.parse::<u64>().is_ok() && has_unit
        })
    };
    let list = |heading| {
        let list = amounts_after(text, heading)?;
        let is_valid = list.split(',').all(is_amount);
        is_valid.then(|| format!(" {heading}{list}"))
    };
    QUOTA_HEADINGS.into_iter().map(list).collect()
}
