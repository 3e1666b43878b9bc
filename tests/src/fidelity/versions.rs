//! Removes from an error message what differs between versions of Kubernetes.

use super::session::WRONG_UID;

/// Returns the message without the prefix of a storage key and without a rejected UID, which
/// Kubernetes 1.38 omits. It also lists that error in another position, so a list with it is sorted.
#[must_use]
pub fn portable_message(message: &str) -> String {
    let rejected_uid = format!("Invalid value: \"{WRONG_UID}\"");
    let message = message.replace("Key: /registry/", "Key: /");
    let message = message.replace(&rejected_uid, "Invalid value: null");
    match message.split_once(" is invalid: [") {
        Some((object, errors)) if errors.contains("metadata.uid") => {
            let mut errors = Vec::from_iter(errors.trim_end_matches(']').split(", "));
            errors.sort_unstable();
            format!("{object} is invalid: [{}]", errors.join(", "))
        }
        _ => message,
    }
}
