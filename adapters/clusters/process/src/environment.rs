//! Builds a process's environment from the driver's and from its container's `env`. Inherited values
//! exist only in memory, and must not appear in any message.

use evenkeel_port::{environment::is_reserved, template::command};
use std::{
    cell::Cell,
    collections::BTreeMap,
    ffi::{OsStr, OsString},
    os::unix::ffi::{OsStrExt, OsStringExt},
};

/// Variables that executors always inherit from the driver's environment.
const ALWAYS_INHERITED: [&str; 6] = ["PATH", "HOME", "USER", "LANG", "TMPDIR", "TZ"];

/// A process's variables. It has no `Debug` implementation, because the values may be secrets.
#[derive(Clone)]
pub(super) struct Environment {
    pub variables: BTreeMap<OsString, OsString>,
    /// The variables whose values refer to a variable that is not set.
    pub unresolved: Vec<String>,
}

impl Environment {
    /// Selects from the driver's variables. `requested` is `all` or a list of names. Without it, a
    /// pool's process gets only the basic variables, because another user may hire it.
    pub fn inherit(
        requested: Option<&str>,
        is_pooled: bool,
        driver_env: impl Iterator<Item = (OsString, OsString)>,
    ) -> Self {
        let requested = requested.unwrap_or(if is_pooled { "" } else { "all" });
        let is_inherited = |name: &str| match requested {
            "all" => !is_reserved(name),
            names => {
                ALWAYS_INHERITED.contains(&name) || names.split(',').any(|it| name == it.trim())
            }
        };
        // Python buffers its output if that is not a terminal, and loses the buffer in a crash.
        let mut variables = BTreeMap::from([("PYTHONUNBUFFERED".into(), "1".into())]);
        variables.extend(driver_env.filter(|(name, _)| is_inherited(&name.to_string_lossy())));
        Self {
            variables,
            unresolved: Vec::new(),
        }
    }

    pub fn get(&self, name: &str) -> Option<&OsStr> {
        self.variables.get(OsStr::new(name)).map(|value| &**value)
    }

    /// Sets a variable, and expands the references in its value.
    pub fn set(&mut self, name: &str, value: &str) {
        let is_unresolved = Cell::new(false);
        let value = command::expand_value(value, |reference| {
            let found = self.get(reference);
            // A template lacks Evenkeel's variables until a pod is made from it.
            if found.is_none() && is_identifier(reference) && !is_reserved(reference) {
                is_unresolved.set(true);
            }
            found.map(OsStr::as_bytes)
        });
        if is_unresolved.get() {
            self.unresolved.push(name.to_owned());
        }
        self.variables
            .insert(name.into(), OsString::from_vec(value));
    }

    /// Expands the references in a word of the command line.
    pub fn expand(&self, word: &str) -> OsString {
        OsString::from_vec(command::expand(word, |name| {
            self.get(name).map(OsStr::as_bytes)
        }))
    }
}

fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| !first.is_ascii_digit())
        && text
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inherit(requested: Option<&str>, is_pooled: bool) -> Environment {
        let names = ["PATH", "BROKER", "BASH_FUNC_f%%", "EVENKEEL_EXECUTOR_TOKEN"];
        let driver_env = names.map(|name| (name.into(), "here".into()));
        Environment::inherit(requested, is_pooled, driver_env.into_iter())
    }

    #[test]
    fn variables_are_inherited_as_requested() {
        let names = |requested, is_pooled| {
            let names = inherit(requested, is_pooled).variables.into_keys();
            Vec::from_iter(names.filter(|name| name != "PYTHONUNBUFFERED"))
        };
        let all = ["BASH_FUNC_f%%", "BROKER", "PATH"];
        assert_eq!(names(None, false), all);
        assert_eq!(names(Some("all"), true), all);
        assert_eq!(names(None, true), ["PATH"]);
        assert_eq!(names(Some(""), false), ["PATH"]);
        assert_eq!(names(Some("BROKER, NOT_THERE"), false), ["BROKER", "PATH"]);
    }

    #[test]
    fn user_can_turn_buffering_back_on() {
        let driver_env = [("PYTHONUNBUFFERED".into(), "".into())];
        let env = Environment::inherit(None, false, driver_env.into_iter());
        assert_eq!(env.get("PYTHONUNBUFFERED"), Some(OsStr::new("")));
    }

    #[test]
    fn braces_are_expanded_in_values_but_left_to_the_shell_in_commands() {
        let mut env = inherit(None, false);
        env.set(
            "A",
            "${BROKER} $(BROKER) $${BROKER} ${a:b} $(EVENKEEL_GROUP)",
        );
        let expected = "here here ${BROKER} ${a:b} $(EVENKEEL_GROUP)";
        assert_eq!(env.get("A"), Some(OsStr::new(expected)));
        env.set("B", "${NOT_THERE}");
        assert_eq!(env.get("B"), Some(OsStr::new("${NOT_THERE}")));
        assert_eq!(env.unresolved, ["B"]);
        assert_eq!(env.expand("${BROKER} $(BROKER)"), "${BROKER} here");
    }
}
