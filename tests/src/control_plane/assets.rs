//! Locates the control plane binaries, and skips tests if they are missing.

use std::path::PathBuf;

/// Returns the directory that contains the control plane binaries.
#[must_use]
pub fn assets() -> Option<PathBuf> {
    let named = std::env::var_os("KUBEBUILDER_ASSETS").map(PathBuf::from);
    let built = super::workspace().join("target/control-plane");
    named.or(Some(built)).filter(|dir| {
        ["etcd", "kube-apiserver"]
            .iter()
            .all(|binary| dir.join(binary).exists())
    })
}

/// Returns the message that explains how to get the missing control plane.
#[must_use]
pub fn missing_message() -> String {
    "no control plane found: build one with tests/control-plane/build.sh target/control-plane, \
     or set KUBEBUILDER_ASSETS"
        .into()
}

/// Returns whether `test` must be skipped because there is no control plane, and prints a message
/// if so. In CI (`CI` or `EVENKEEL_REQUIRE_CONTROL_PLANE` set), a missing control plane fails the
/// test instead.
///
/// # Panics
/// Panics if a control plane is required but missing.
#[must_use]
pub fn should_skip(test: &str) -> bool {
    assets().is_none() && skip(test, &missing_message())
}

/// Like [`should_skip`], for a test that also needs kubectl, which older builds of the control
/// plane lack.
///
/// # Panics
/// Panics if a control plane is required, and it or its kubectl is missing.
#[must_use]
pub fn should_skip_without_kubectl(test: &str) -> bool {
    let missing = "no kubectl in the control plane's directory: build both with \
         tests/control-plane/build.sh target/control-plane";
    let has_kubectl = || assets().is_some_and(|dir| dir.join("kubectl").exists());
    should_skip(test) || (!has_kubectl() && skip(test, missing))
}

/// Reports that a test is skipped because a prerequisite has not been built or installed.
pub(crate) fn skip(test: &str, missing: &str) -> bool {
    let required = ["CI", "EVENKEEL_REQUIRE_CONTROL_PLANE"].iter().any(|name| {
        std::env::var(name).is_ok_and(|value| !["", "0", "false"].contains(&value.as_str()))
    });
    assert!(!required, "{test}: {missing}");
    crate::skip_named(test, missing);
    true
}

/// Returns early from a test if there is no control plane (see [`should_skip`]).
#[macro_export]
macro_rules! needs_control_plane {
    ($test:expr) => {
        if $crate::control_plane::should_skip($test) {
            return;
        }
    };
}
