//! The conformance suite for implementations of [`Cluster`]. The same cases run on Kubernetes and on
//! the fake. An adapter must pass all cases except those that [require](Case::requires) a capability
//! that it lacks. A `Backend` has [its own suite](crate::backend), which needs far less.
//!
//! Each behavior of pods, watches, claims and leases that was measured on a real API server is a
//! case here. If an adapter differs from the real server, the adapter is wrong.

mod claims;
mod creating;
mod deleting;
mod fake;
mod helpers;
mod leases;
mod listing;
mod marking;
mod outages;
mod recovering;
mod resizing;
mod waiting;
mod watching;

pub use self::fake::FakeStage;

use async_trait::async_trait;
use evenkeel::{core::Revision, port::Cluster};
use futures::future::LocalBoxFuture;
use std::{sync::Arc, time::Duration};

/// Name of the fleet that the cases act as.
pub const FLEET: &str = "conf";

/// The test fixture for a `Cluster` adapter: an empty cluster, and the operations that other
/// clients, nodes and administrators can perform on it.
///
/// Every operation must succeed, and panics otherwise. Operations that change a pod return the
/// revision from the response. An operation that only the cases of a missing [`Capability`] use may
/// panic.
#[async_trait]
pub trait Stage: Send + Sync {
    /// Returns the adapter under test, for the fleet [`FLEET`].
    fn cluster(&self) -> Arc<dyn Cluster>;
    /// Returns a new adapter for the same cluster and namespace, and for the given fleet.
    fn cluster_of(&self, fleet: &str) -> Arc<dyn Cluster>;

    /// Creates a pod as another client.
    async fn create(&self, manifest: &str) -> Revision;
    /// Deletes a pod as another client. `grace` is in seconds, and `None` uses the pod's own grace
    /// period.
    async fn delete(&self, pod: &str, grace: Option<u32>) -> Revision;
    /// Sets or removes a label as another client.
    async fn label(&self, pod: &str, key: &str, value: Option<&str>) -> Revision;
    /// Replaces the pod's finalizers as another client.
    async fn finalizers(&self, pod: &str, finalizers: &[&str]) -> Revision;
    /// Binds the pod to a node, as the scheduler does.
    async fn bind(&self, pod: &str, node: &str);
    /// Sets a pod condition from its type, status, reason and message, as the scheduler or the
    /// kubelet does.
    async fn condition(&self, pod: &str, condition: [&str; 4]) -> Revision;
    /// Reports the main container as waiting, as the kubelet does.
    async fn wait(&self, pod: &str, reason: &str) -> Revision;
    /// Reports the pod as running, as the kubelet does.
    async fn run(&self, pod: &str) -> Revision;
    /// Reports the main container, and therefore the pod, as terminated, as the kubelet does.
    async fn finish(&self, pod: &str, exit_code: i32, reason: &str) -> Revision;
    /// Removes a terminating pod, as the kubelet does once it has stopped the containers.
    async fn let_go(&self, pod: &str);
    /// Evicts the pod through the eviction API.
    async fn evict(&self, pod: &str);

    /// Creates a claim as another client.
    async fn create_claim(&self, manifest: &str) -> Revision;
    /// Completes the deletion of a claim, as the controllers do once no pod uses it.
    async fn let_claim_go(&self, claim: &str);
    /// Returns the name of an existing node with enough capacity for any case.
    async fn node(&self) -> String;
    /// Reports the running main container's memory, as the kubelet does. `pending` is the reason
    /// why a resize is still pending, if any.
    async fn has_memory(&self, pod: &str, bytes: u64, pending: Option<&str>) -> Revision;

    /// Restarts the API server, which discards its watch history.
    async fn restart(&self);
    /// Makes the API server unreachable, or reachable again.
    async fn reachable(&self, reachable: bool);
    /// Lets `time` pass.
    async fn pass(&self, time: Duration);
}

/// A conformance test case.
pub struct Case {
    /// The case's name, as `module::function`.
    pub name: &'static str,
    /// Whether the case stops or restarts the API server, so that no other case may run
    /// concurrently.
    pub alone: bool,
    /// The first Kubernetes minor version with this behavior.
    pub since: u32,
    /// The last Kubernetes minor version with this behavior.
    pub until: u32,
    /// Runs the case. Panics if the adapter fails it.
    pub run: fn(Arc<dyn Stage>) -> LocalBoxFuture<'static, ()>,
}

/// A part of Kubernetes' behavior that an adapter may lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Capability {
    /// Persistent volume claims. Uses `create_claim` and `let_claim_go`.
    Claims,
    /// In-place resizing. Uses `node` and `has_memory`.
    Resize,
    /// Keeping finished pods under a label.
    KeepFinished,
    /// Other clients that create, label, hold, delete and evict pods. Uses `create`, `label`,
    /// `finalizers`, `delete` and `evict`.
    OtherClients,
    /// The API server's validation of manifests.
    Validation,
    /// The conditions and waiting reasons of pending pods. Uses `condition` and `wait`.
    Conditions,
    /// A server that restarts or is unreachable. Uses `restart` and `reachable`.
    Outages,
}

impl Case {
    /// Returns the capability that the case needs, or `None` if it applies to every adapter.
    #[must_use]
    pub fn requires(&self) -> Option<Capability> {
        let (_, capability) = REQUIREMENTS.iter().find(|(name, _)| *name == self.name)?;
        Some(*capability)
    }
}

macro_rules! cases {
    ($($([$($tag:tt)*])? $module:ident::$case:ident $(if $capability:ident)?),* $(,)?) => {
        const REQUIREMENTS: &[(&str, Capability)] = &[$($((
            concat!(stringify!($module), "::", stringify!($case)),
            Capability::$capability,
        ),)?)*];

        /// All cases.
        pub const CASES: &[Case] = &[$(Case {
            name: concat!(stringify!($module), "::", stringify!($case)),
            alone: cases!(@alone $($($tag)*)?),
            since: cases!(@since $($($tag)*)?),
            until: cases!(@until $($($tag)*)?),
            run: |stage| Box::pin(async move { $module::$case(&*stage).await }),
        }),*];
    };
    (@alone alone) => { true };
    (@alone $($other:tt)*) => { false };
    (@since since $minor:literal) => { $minor };
    (@since $($other:tt)*) => { 0 };
    (@until until $minor:literal) => { $minor };
    (@until $($other:tt)*) => { u32::MAX };
}

cases! {
    listing::empty_cluster_returns_empty_list,
    listing::only_the_fleets_own_pods_are_listed if OtherClients,
    listing::finished_pods_are_listed_only_with_all if KeepFinished,
    listing::paginated_list_is_a_consistent_snapshot if OtherClients,
    listing::list_includes_all_completed_writes,
    listing::pod_age_follows_the_server_clock,
    creating::create_returns_same_uid_and_revision_as_watch,
    creating::conflict_with_own_pod_returns_it,
    creating::conflict_with_foreign_pod_has_no_labels if OtherClients,
    creating::terminating_pod_still_causes_conflict,
    creating::a_bad_name_is_invalid if Validation,
    creating::an_unknown_field_is_invalid if Validation,
    creating::a_bad_quantity_is_invalid if Validation,
    creating::concurrent_creates_all_succeed,
    deleting::unscheduled_pod_is_removed_in_two_steps,
    deleting::finished_pod_is_removed_immediately,
    deleting::scheduled_pod_gets_its_grace_period,
    deleting::a_second_delete_changes_nothing,
    deleting::shorter_grace_period_updates_the_pod if OtherClients,
    deleting::pod_can_be_removed_while_still_running,
    deleting::wrong_uid_returns_changed,
    deleting::wrong_revision_returns_changed,
    deleting::matching_preconditions_succeed,
    deleting::missing_pod_returns_absent,
    deleting::finalizer_blocks_removal if OtherClients,
    deleting::reused_name_is_a_different_pod,
    marking::marked_pod_leaves_watch_without_deletion if KeepFinished,
    marking::wrong_uid_returns_changed if KeepFinished,
    marking::missing_pod_returns_absent if KeepFinished,
    marking::marking_is_idempotent if KeepFinished,
    claims::created_claim_is_listed_with_its_fields if Claims,
    claims::claims_are_listed_only_on_request if Claims,
    claims::only_own_claims_are_listed if Claims,
    claims::large_claim_list_is_complete if Claims,
    claims::repeated_create_is_idempotent if Claims,
    claims::foreign_claim_is_not_adopted if Claims,
    claims::foreign_claim_is_not_deleted if Claims,
    claims::terminating_claim_is_not_reused if Claims,
    claims::deleted_claim_terminates_then_disappears if Claims,
    claims::malformed_claim_is_invalid if Claims,
    claims::pod_reports_its_assigned_claim if Claims,
    resizing::requested_and_actual_memory_are_reported if Resize,
    resizing::deferred_and_infeasible_are_reported if Resize,
    // Later versions assume that every node supports resizes.
    [until 37] resizing::node_without_resize_support_is_invalid if Resize,
    resizing::memory_is_not_reported_without_a_limit if Resize,
    resizing::resize_is_idempotent if Resize,
    resizing::wrong_uid_returns_changed if Resize,
    resizing::missing_pod_returns_absent if Resize,
    // In earlier versions, only the node rejects these resizes.
    [since 36] resizing::missing_node_is_invalid_not_forbidden if Resize,
    [since 36] resizing::exceeding_the_node_is_invalid_not_forbidden if Resize,
    resizing::qos_class_cannot_change if Resize,
    resizing::unknown_container_is_invalid if Resize,
    waiting::gated_pod_is_reported_as_queued if Conditions,
    waiting::scheduler_message_is_reported if Conditions,
    waiting::volume_affinity_conflict_is_reported if Conditions,
    waiting::image_pull_is_reported if Conditions,
    watching::watch_from_list_revision_misses_nothing,
    watching::earlier_events_are_not_replayed,
    watching::events_come_in_order_of_revision if OtherClients,
    watching::every_pod_state_is_reported if Conditions,
    watching::oom_kill_is_reported,
    watching::removing_fleet_label_yields_left if OtherClients,
    watching::restoring_fleet_label_yields_seen if OtherClients,
    watching::foreign_pod_with_fleet_label_is_seen if OtherClients,
    watching::eviction_is_reported_before_deletion if OtherClients,
    watching::idle_watch_gets_resumable_bookmarks,
    watching::watch_from_future_revision_is_silent,
    [alone] watching::restart_expires_old_revisions if Outages,
    recovering::create_is_repeatable_after_a_lost_response,
    recovering::reopened_adapter_finds_only_remaining_pods,
    leases::created_lease_is_read_back,
    leases::second_create_conflicts,
    leases::a_replace_needs_the_newest_revision,
    leases::a_replace_needs_the_uid,
    leases::released_lease_has_no_holder,
    leases::replace_overwrites_all_annotations,
    leases::a_delete_needs_the_newest_revision,
    leases::each_fleet_has_its_own_lease,
    [alone] outages::requests_to_unreachable_server_are_not_sent if Outages,
    [alone] outages::an_open_watch_ends if Outages,
    [alone] outages::state_survives_an_outage if Outages,
}

/// Timeout for anything that should happen immediately.
const EVENT_TIMEOUT: Duration = Duration::from_secs(50);
