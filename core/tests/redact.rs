//! Tests what flight records keep of a message.

use evenkeel_core::{
    ends::{self, TABLE},
    flight::redact::{OMITTED, denial, message},
};

#[test]
fn only_known_phrases_and_amounts_are_kept() {
    let quota = "requested: limits.memory=2Gi used: limits.memory=7Gi limited: limits.memory=8Gi";
    for (text, kept) in [
        ("cannot connect to postgres://app:canary@db", String::new()),
        (
            "canary: in response to imminent node shutdown.",
            " node shutdown".into(),
        ),
        (
            "requested: a=canary, used: a=1, limited: a=1",
            " requested:".into(),
        ),
        ("--memory=canary", " memory=".into()),
        (
            "pods \"canary\" is forbidden: exceeded quota: q, requested: limits.memory=2Gi, \
                 used: limits.memory=7Gi, limited: limits.memory=8Gi",
            format!(" {quota}"),
        ),
    ] {
        let redacted = message(text);
        assert_eq!(redacted, format!("{OMITTED}{kept}"));
        assert_eq!(message(&redacted), redacted);
    }
}

#[test]
fn redacted_messages_match_the_same_patterns() {
    let messages = ends::examples().filter_map(|(_, example)| example.message);
    for text in messages {
        let redacted = message(text);
        let patterns = TABLE.iter().flat_map(|end| end.shows);
        for phrase in patterns.flat_map(|shows| shows.message) {
            assert_eq!(redacted.contains(phrase), text.contains(phrase), "{text}");
        }
    }
}

#[test]
fn denial_keeps_its_cause() {
    for (encoded, redacted) in [
        (
            "failed calling webhook \"canary\"",
            "[webhook_failing] (omitted)",
        ),
        ("[no_capacity] canary", "[no_capacity] (omitted)"),
        ("canary", "(omitted)"),
    ] {
        assert_eq!(denial(encoded), redacted);
    }
}
