//! The older names of keys and values, which existing fleet files contain.

/// Renamed keys: the current path, and the older name of its last segment.
pub(super) const KEYS: [(&str, &str); 14] = [
    ("simulation", "weather"),
    ("config.max_concurrent_creates", "max_in_flight"),
    ("config.container_error_timeout", "image_pull_patience"),
    ("config.avoid_nodes.failures", "after"),
    ("config.avoid_nodes.window", "within"),
    ("config.avoid_nodes.duration", "lasts"),
    ("config.avoid_nodes.max_nodes", "most"),
    ("config.missing_pod_timeout", "missing_tolerance"),
    ("config.watch_idle_timeout", "watch_silence"),
    ("groups.NAME.scale_down", "shrink"),
    ("groups.NAME.replace_before_disruption", "before_loss"),
    ("groups.NAME.roll.max_surge", "at_once"),
    ("groups.NAME.claims.storage_class", "class"),
    ("groups.NAME.claims.mount_path", "path"),
];

/// Renamed values: the current name and the older name.
pub(super) const VALUES: [(&str, &str); 2] = [("adaptive", "governed"), ("manual", "asked")];

/// Returns the current and the older name of each renamed key, without its path.
fn key_names() -> impl Iterator<Item = (&'static str, &'static str)> {
    let last_segment = |path: &'static str| path.rsplit('.').next().unwrap_or(path);
    KEYS.into_iter()
        .map(move |(path, old)| (last_segment(path), old))
}

/// Returns the older name of the key that is now called `name`, if it was renamed.
pub(crate) fn old_name(name: &str) -> Option<&'static str> {
    key_names()
        .find(|(new, _)| *new == name)
        .map(|(_, old)| old)
}

/// Rewrites key names in the message `text` to their older names if the file uses those.
/// `file_has_key` returns whether the file contains a key.
pub(crate) fn with_names_as_written(text: &str, file_has_key: impl Fn(&str) -> bool) -> String {
    // Names without an underscore, such as `window`, also occur in messages as ordinary words.
    let keys = key_names().filter(|(new, _)| new.contains('_'));
    keys.fold(text.to_owned(), |text, (new, old)| {
        match text.contains(new) && file_has_key(old) && !file_has_key(new) {
            true => text.replace(new, old),
            false => text,
        }
    })
}

/// Returns the current name for `name`, which is one of the `known` names of its map or enum.
pub(crate) fn current_name<'a>(name: &'a str, known: &[&'a str]) -> &'a str {
    let mut renames = key_names().chain(VALUES);
    let found = renames.find(|(new, old)| *old == name && known.contains(new));
    found.map_or(name, |(new, _)| new)
}
