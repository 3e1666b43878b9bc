//! Where the control plane's programs are, and what a test does where there are none.

use std::path::PathBuf;

/// The folder with the control plane's programs.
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

/// What is missing, and the way out.
#[must_use]
pub fn missing_message() -> String {
    "no control plane: build one by tests/control-plane/build.sh target/control-plane, or name one by KUBEBUILDER_ASSETS".into()
}

/// Whether a test of that name is to be skipped for want of a control plane: says so where it is. In CI (`CI` or
/// `EVENKEEL_REQUIRE_CONTROL_PLANE` set) a missing control plane fails the test instead.
///
/// # Panics
/// Where a control plane is required and missing.
#[must_use]
pub fn should_skip(test: &str) -> bool {
    assets().is_none() && skip(test, &missing_message())
}

/// The same, of a test that needs kubectl as well: folders from before it was built have none.
///
/// # Panics
/// Where a control plane is required, and it or its kubectl is missing.
#[must_use]
pub fn should_skip_without_kubectl(test: &str) -> bool {
    let missing = "no kubectl beside the control plane: build both by tests/control-plane/build.sh target/control-plane";
    let has_kubectl = || assets().is_some_and(|dir| dir.join("kubectl").exists());
    should_skip(test) || (!has_kubectl() && skip(test, missing))
}

/// Says that a test is skipped for want of something that can be built or installed.
pub(crate) fn skip(test: &str, missing: &str) -> bool {
    let required = ["CI", "EVENKEEL_REQUIRE_CONTROL_PLANE"].iter().any(|name| {
        std::env::var(name).is_ok_and(|value| !["", "0", "false"].contains(&value.as_str()))
    });
    assert!(!required, "{test}: {missing}");
    eprintln!("SKIPPED {test}: {missing}");
    true
}

/// Returns from a test that needs a control plane where there is none (see [`should_skip`]).
#[macro_export]
macro_rules! needs_control_plane {
    ($test:expr) => {
        if $crate::control_plane::should_skip($test) {
            return;
        }
    };
}
