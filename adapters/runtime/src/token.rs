//! Per-executor tokens for the control API, which allow an executor to report only on itself. They
//! are derived from the API's token, so they need no storage and the next driver can verify them
//! too.

use evenkeel_core::{ExecutorId, Name};
use ring::{
    digest::{SHA256, digest},
    hkdf::{HKDF_SHA256, Salt},
};
use std::fmt::{self, Write};

/// The environment variable that holds an executor's token.
pub const TOKEN_ENV_VAR: &str = "EVENKEEL_EXECUTOR_TOKEN";

/// HKDF salt that separates these tokens from anything else derived from the API's token.
const PURPOSE: &[u8] = b"evenkeel executor token 1";

/// Derives and verifies the tokens of a fleet's executors.
#[derive(Clone)]
pub struct ExecutorTokens {
    fleet: Name,
    token: String,
}

impl ExecutorTokens {
    /// Returns the tokens of `fleet`, which derive from its control API's `token`.
    pub fn new(fleet: &Name, token: &str) -> Self {
        Self {
            fleet: fleet.clone(),
            token: token.to_owned(),
        }
    }

    /// Returns the executor's token: its id, a dot, and a hex MAC that can be computed only with
    /// the API's token.
    pub fn token_for(&self, executor: ExecutorId) -> String {
        format!(
            "{executor}.{}",
            hex(&self.derive_mac(&executor.to_string()))
        )
    }

    /// Derives the executor's MAC using HKDF with SHA-256.
    fn derive_mac(&self, executor: &str) -> [u8; 32] {
        let key = Salt::new(HKDF_SHA256, PURPOSE).extract(self.token.as_bytes());
        let info = [self.fleet.as_bytes(), b"/", executor.as_bytes()];
        let mut mac = [0; 32];
        key.expand(&info, HKDF_SHA256)
            .and_then(|output| output.fill(&mut mac))
            .expect("a SHA-256 digest has 32 bytes");
        mac
    }

    /// Returns the executor that `presented` belongs to, or `None` if the token is invalid.
    pub fn verify(&self, presented: &[u8]) -> Option<ExecutorId> {
        let (id, _) = std::str::from_utf8(presented).ok()?.split_once('.')?;
        let id = id.parse().ok()?;
        constant_time_eq(presented, self.token_for(id).as_bytes()).then_some(id)
    }
}

impl fmt::Debug for ExecutorTokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ExecutorTokens").finish_non_exhaustive()
    }
}

/// Returns the SHA-256 digest of a token in hexadecimal, which may be published.
pub fn token_digest(token: &[u8]) -> String {
    hex(digest(&SHA256, token).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    let mut text = String::new();
    for byte in bytes {
        let _ = write!(text, "{byte:02x}");
    }
    text
}

/// Compares in constant time, so that a token cannot be guessed byte by byte from response times.
/// The time does depend on whether the lengths are equal.
pub fn constant_time_eq(given: &[u8], token: &[u8]) -> bool {
    subtle::ConstantTimeEq::ct_eq(given, token).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_is_valid_for_one_executor_of_one_fleet() {
        let tokens = ExecutorTokens::new(&"demo".into(), "canary");
        let id = ExecutorId::new(2, 17);
        let token = tokens.token_for(id);
        assert_eq!(tokens.verify(token.as_bytes()), Some(id));
        // The derivation must never change, because running executors keep the tokens that earlier
        // versions gave them. Version 0.1.0 computed this value.
        let known = "c296aa033708394508773d803c96804dee9f46d027571657d325772dc6857b31";
        assert_eq!(token, format!("2-17.{known}"));
        let others = [
            ExecutorTokens::new(&"other".into(), "canary"),
            ExecutorTokens::new(&"demo".into(), "canary2"),
        ];
        for other in others {
            assert_eq!(other.verify(token.as_bytes()), None);
        }
        let other_executor = token.replace("2-17.", "2-18.");
        for wrong in [
            &*other_executor,
            "2-17.",
            "2-17",
            "",
            &token[..token.len() - 1],
        ] {
            assert_eq!(tokens.verify(wrong.as_bytes()), None, "{wrong}");
        }
        assert!(!format!("{tokens:?}").contains("canary"));
    }
}
