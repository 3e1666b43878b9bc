//! Removes free text from flight records, which people share.
//!
//! This works on the JSON, so that it also covers the controller's state in a record's header,
//! which holds messages in many places.

use evenkeel_core::flight::redact::{self, OMITTED};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    io::{self, Write},
};

/// Writes compact JSON without its messages and the values of its environment variables.
pub(crate) fn write_redacted(mut writer: impl Write, mut json: &[u8]) -> io::Result<()> {
    let mut redacted = Vec::with_capacity(json.len());
    // Inside a string, a quote is escaped. The value after one that ends a key is replaced.
    while let Some(at) = json.windows(2).position(|pair| pair == b"\":") {
        let (key, rest) = json.split_at(at + 2);
        redacted.extend_from_slice(key);
        json = rest;
        if let Some((value, length)) = replacement(&redacted, rest) {
            redacted.extend_from_slice(&value);
            json = &rest[length..];
        }
    }
    redacted.extend_from_slice(json);
    writer.write_all(&redacted)
}

/// Returns `value` as a new flight record would have it.
///
/// # Errors
/// Fails if the value cannot be represented in JSON.
pub fn redacted<T: Serialize + DeserializeOwned>(value: &T) -> serde_json::Result<T> {
    let mut json = Vec::new();
    write_redacted(&mut json, &serde_json::to_vec(value)?).map_err(serde_json::Error::io)?;
    serde_json::from_slice(&json)
}

/// Returns the JSON that replaces the value at the start of `rest`, and that value's length.
/// `before` ends with the value's key.
fn replacement(before: &[u8], rest: &[u8]) -> Option<(Vec<u8>, usize)> {
    const MESSAGES: [&str; 6] = [
        r#""message":"#,
        r#""Quota":"#,
        r#""Forbidden":"#,
        r#""Invalid":"#,
        r#""Unhealthy":"#,
        r#""unhealthy":{"reason":"#,
    ];
    let follows = |key: &str| before.ends_with(key.as_bytes());
    if MESSAGES.into_iter().any(follows) {
        replace(rest, |text: String| redact::message(&text))
    } else if follows(r#""NotPermitted":"#) {
        replace(rest, |text: String| redact::denial(&text))
    } else if follows(r#""variables":"#) {
        replace(rest, |mut variables: BTreeMap<String, String>| {
            variables.values_mut().for_each(replace_with_hash);
            variables
        })
    } else {
        None
    }
}

/// Returns `None` if the value has another type, as it does under a group with the key's name.
fn replace<T: Serialize + DeserializeOwned>(
    json: &[u8],
    change: impl FnOnce(T) -> T,
) -> Option<(Vec<u8>, usize)> {
    let mut values = serde_json::Deserializer::from_slice(json).into_iter();
    let value = change(values.next()?.ok()?);
    Some((serde_json::to_vec(&value).ok()?, values.byte_offset()))
}

/// The core compares the variables of memory steps (MORE), so different values must stay different.
fn replace_with_hash(value: &mut String) {
    if !value.starts_with(OMITTED) {
        let mut hasher = DefaultHasher::new();
        value.hash(&mut hasher);
        *value = format!("{OMITTED} {:04x}", hasher.finish() & 0xffff);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::{
        config::MemoryStep,
        input::KillReason,
        observed::{Denial, Refusal},
        output::{Cause, Evidence},
    };
    use serde_json::json;

    #[test]
    fn every_free_text_is_removed() {
        let text = r#"a "message":"canary" \ ü": canary"#;
        let evidence = Evidence {
            message: Some(text.into()),
            ..Evidence::default()
        };
        let refusals = [Refusal::Quota, Refusal::Forbidden, Refusal::Invalid];
        let values = (
            evidence,
            refusals.map(|refusal| refusal(text.into())),
            Refusal::NotPermitted(Denial::WebhookFailing, text.into()),
            KillReason::Unhealthy(text.into()),
            Cause::Unhealthy {
                reason: text.into(),
            },
            MemoryStep::new(1, [("OPTIONS".to_owned(), text.to_owned())].into()),
        );
        let once = redacted(&values).expect("valid JSON");
        assert!(!format!("{once:?}").contains("canary"), "{once:?}");
        assert!(matches!(
            once.2,
            Refusal::NotPermitted(Denial::WebhookFailing, _)
        ));
        assert_eq!(redacted(&once).expect("valid JSON"), once);
    }

    #[test]
    fn groups_with_the_names_of_keys_are_unchanged() {
        let group = json!({"target": 1, "shrink": "never"});
        let groups = json!({"message": group, "variables": group, "Quota": null, "Invalid": 3});
        assert_eq!(redacted(&groups).expect("valid JSON"), groups);
    }
}
