//! Determines the owner of the executors of a fleet file (LIVE-3).

use evenkeel_api::owner::Owner;
use evenkeel_core::input::Shutdown;
use evenkeel_file::{ClusterKind, FleetFile};

/// Returns the object with which the executors are garbage-collected.
///
/// # Errors
/// Fails if the file has `shutdown: leave` but the default owner would cause the executors to be
/// deleted.
pub fn owner(file: &FleetFile) -> Result<Owner, String> {
    #[cfg(feature = "kube")]
    let pod = evenkeel_kube::driver_pod();
    #[cfg(not(feature = "kube"))]
    let pod = None::<()>;
    match (&file.owner, pod) {
        _ if file.cluster != ClusterKind::Kube => Ok(Owner::None),
        (Some(owner), _) => Ok(owner.clone()),
        (None, None) => Ok(Owner::None),
        (None, Some(_)) if file.shutdown == Some(Shutdown::Leave) => Err(
            "`shutdown: leave` conflicts with `owner: driver`, the default inside a pod: the \
             executors would be garbage-collected with this pod; set `owner: none` under \
             `config`, or use `shutdown: delete`"
                .to_owned(),
        ),
        (None, Some(_)) => Ok(Owner::Driver),
    }
}
