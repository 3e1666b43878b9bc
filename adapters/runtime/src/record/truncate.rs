//! Truncates very long rejection messages from the API server, because they are stored, reported
//! and recorded many times.

use evenkeel_core::{
    Name,
    observed::{Outcome, Refusal},
};

/// Maximum message length. Normal messages from Kubernetes and policy engines are shorter.
const MAX_MESSAGE_BYTES: usize = 16 << 10;

/// Truncates the server's message if a write was rejected.
pub(crate) fn truncate_refusal(outcome: &mut Outcome) {
    if let Outcome::Refused(
        Refusal::Quota(message)
        | Refusal::NotPermitted(_, message)
        | Refusal::Forbidden(message)
        | Refusal::Invalid(message),
    ) = outcome
        && message.len() > MAX_MESSAGE_BYTES
    {
        let mut end = MAX_MESSAGE_BYTES;
        while !message.is_char_boundary(end) {
            end -= 1;
        }
        let (prefix, total) = (&message[..end], message.len());
        *message = Name::from(format!("{prefix}… (truncated from {total} bytes)"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_server_message_is_truncated() {
        let truncated = |message: String| {
            let mut outcome = Outcome::Refused(Refusal::Forbidden(message.into()));
            truncate_refusal(&mut outcome);
            match outcome {
                Outcome::Refused(Refusal::Forbidden(message)) => message.to_string(),
                other => panic!("{other:?}"),
            }
        };
        let typical = "denied by policy: ü ".repeat(700);
        assert_eq!(truncated(typical.clone()), typical);
        let long = truncated("ü".repeat(1 << 20));
        assert!(long.starts_with("üü") && long.len() < MAX_MESSAGE_BYTES + 100);
        assert!(long.ends_with("ü… (truncated from 2097152 bytes)"));
    }
}
