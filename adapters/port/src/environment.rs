//! The environment variables that belong to Evenkeel, and that no executor inherits from a user.

/// The variable by which a pool's process asks for a private directory, as its working directory and
/// its `TMPDIR`. State directories store the name.
pub const PRIVATE_DIR_ENV_VAR: &str = "EVENKEEL_PRIVATE_TMPDIR";

/// Returns whether the variable holds a credential of Evenkeel, or identifies one driver or executor.
/// A program that is itself an executor has such variables, which would be wrong for another one.
#[must_use]
pub fn is_reserved(name: &str) -> bool {
    const RESERVED: [&str; 17] = [
        "EVENKEEL_CA_PEM",
        "EVENKEEL_CHECK_PERMISSIONS",
        "EVENKEEL_EXECUTOR_ID",
        "EVENKEEL_EXECUTOR_NUMBER",
        "EVENKEEL_EXECUTOR_SECRET",
        "EVENKEEL_EXECUTOR_TOKEN",
        "EVENKEEL_FLEET",
        "EVENKEEL_GROUP",
        "EVENKEEL_JOB",
        "EVENKEEL_POD_NAME",
        "EVENKEEL_POD_NAMESPACE",
        "EVENKEEL_POD_UID",
        "EVENKEEL_PROCESS_MARKER",
        "EVENKEEL_PYTHON_SOCKET",
        "EVENKEEL_SUPERVISED",
        "EVENKEEL_URL",
        PRIVATE_DIR_ENV_VAR,
    ];
    RESERVED.contains(&name)
}
