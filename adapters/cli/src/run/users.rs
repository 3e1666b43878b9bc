//! `--users-file`: the users that may hire executors from a pool.

use crate::{client::token::read_secret, exit::CliError, stdio};
use evenkeel::http::PoolUser;
use std::{
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::time::{Interval, MissedTickBehavior, interval};

/// Interval between reads of the file.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A users file that is polled for changes.
pub struct UsersFile {
    path: PathBuf,
    text: String,
    /// The content at the last poll. A change only applies once two polls agree, because the file
    /// may be partially written.
    last_polled: String,
    polls: Interval,
}

impl UsersFile {
    /// Reads the file. Returns a watcher for it and the users that it lists.
    pub fn read(path: &Path) -> Result<(Self, Vec<PoolUser>), CliError> {
        let text = read_secret(path)?;
        let users = parse(path, &text)?;
        let mut polls = interval(POLL_INTERVAL);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (path, last_polled) = (path.to_owned(), text.clone());
        let file = Self {
            path,
            text,
            last_polled,
            polls,
        };
        Ok((file, users))
    }

    /// Waits until the content changes, then parses it. A missing file is ignored.
    /// Cancellation-safe.
    pub async fn changed(&mut self) -> Result<Vec<PoolUser>, String> {
        loop {
            self.polls.tick().await;
            let Ok(text) = stdio::read_text(&self.path) else {
                continue;
            };
            if std::mem::replace(&mut self.last_polled, text.clone()) == text && text != self.text {
                self.text = text;
                return parse(&self.path, &self.text);
            }
        }
    }
}

/// Parses lines of the form `NAME TOKEN [LIMIT]`. Errors never quote the line, because any field
/// could be a misplaced token.
fn parse(path: &Path, text: &str) -> Result<Vec<PoolUser>, String> {
    let mut users: Vec<PoolUser> = Vec::new();
    for (line, number) in text.lines().zip(1..) {
        let line_error = |reason: &str| format!("{}:{number}: {reason}", stdio::input_name(path));
        let fields = line.split_whitespace();
        let fields: Vec<&str> = fields.take_while(|field| !field.starts_with('#')).collect();
        let (name, token, limit) = match fields[..] {
            [] => continue,
            [name, token] => (name, token, None),
            [name, token, limit] => (name, token, Some(limit.trim_matches(['"', '\'']))),
            _ => return Err(line_error("expected NAME TOKEN [LIMIT]")),
        };
        let limit = limit.map(str::parse::<u64>).transpose().ok();
        let Some(limit) = limit.filter(|limit| *limit != Some(0)) else {
            return Err(line_error("the limit must be a whole number of at least 1"));
        };
        if !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(line_error(
                "the token must only contain visible ASCII characters",
            ));
        }
        if users.iter().any(|user| user.token == token) {
            return Err(line_error("an earlier line has the same token"));
        }
        let mut user = PoolUser::new(name, token);
        user.limit = limit;
        users.push(user);
    }
    Ok(users)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_parsed_and_errors_never_quote_them() {
        let read = |text: &str| parse(Path::new("users"), text);
        let users =
            read("# all\n\n ada\tcanary1 '8' # first\r\nbob canary#2\n").expect("valid file");
        let users: Vec<_> = users
            .iter()
            .map(|user| (&*user.name, &*user.token, user.limit))
            .collect();
        assert_eq!(
            users,
            [("ada", "canary1", Some(8)), ("bob", "canary#2", None)]
        );
        for (text, reason) in [
            ("canary", "users:1: expected NAME TOKEN"),
            ("ada 8 canary", "users:1: the limit must be"),
            ("ada canary 0", "users:1: the limit must be"),
            ("ada canaryü", "users:1: the token must"),
            ("ada canary\nbob canary", "users:2: an earlier line"),
        ] {
            let error = read(text).expect_err("invalid file");
            assert!(
                error.starts_with(reason) && !error.contains("canary"),
                "{error}"
            );
        }
    }
}
