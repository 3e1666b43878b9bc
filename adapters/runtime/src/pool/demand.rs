//! Applies changes of the fleet's groups to the pool, and sets the targets of groups with a
//! `pool_size`.

use super::{FleetView, GroupView, Pool, Refusal, State, Step};
use evenkeel_core::{Group, Span, Time};

/// How long the demand must stay below the target before the target is lowered. Without the delay,
/// the replacement of each hired executor would be created and immediately deleted.
const SCALE_DOWN_DELAY: Span = Span::seconds(10);

impl Pool {
    /// Updates the pool's view of its fleet. Refuses the requests for groups that are no longer
    /// pools, and adjusts the targets of groups that follow the demand.
    pub fn observe(&mut self, now: Time, fleet: FleetView) {
        (self.now, self.fleet) = (now, fleet);
        let pools = &self.fleet.groups;
        self.groups
            .retain(|group, state| pools.contains_key(group) || !state.ready.is_empty());
        let orphaned = self.hires.iter().filter_map(|(id, hire)| {
            (hire.request.count > 0 && !pools.contains_key(&hire.request.group)).then_some(*id)
        });
        for id in orphaned.collect::<Vec<_>>() {
            self.refuse(id, Refusal::PoolRemoved);
        }
        for (group, view) in self.fleet.groups.clone() {
            self.follow_demand(group, &view);
        }
    }

    fn follow_demand(&mut self, group: Group, view: &GroupView) {
        let size = view.size.filter(|_| self.fleet.may_scale);
        let wanted = size.map(|size| {
            let demand = self.in_use(&group).saturating_add(self.servable(&group));
            (demand.saturating_add(size.waiting).min(size.max), size.max)
        });
        let state = self.groups.entry(group.clone()).or_default();
        let since = state.oversized_since.take().unwrap_or(self.now);
        let Some((mut target, max)) = wanted else {
            return;
        };
        if target < view.target && self.now < since.after(SCALE_DOWN_DELAY) {
            state.oversized_since = Some(since);
            target = view.target.min(max);
        }
        if target != view.target {
            self.steps.push(Step::Scale(group, target));
        }
    }

    /// Returns the number of executors that count toward the group's target, but cannot be hired.
    pub(super) fn in_use(&self, group: &Group) -> u64 {
        let members = self.members.values();
        let members = members.filter(|member| member.group.as_ref() == Some(group));
        let in_use = members.filter(|member| match &member.state {
            State::Adopted => true,
            State::Hired(hold) => !hold.is_leaving,
            State::Fresh | State::Deleting => false,
        });
        in_use.count() as u64
    }

    /// Returns the number of queued executors of the group that their users' limits allow.
    fn servable(&self, group: &Group) -> u64 {
        let of_user = self.accounts.values().map(|account| {
            let queue = self.queue_of(account).map(|(_, hire)| &hire.request);
            let queue = queue.filter(|request| request.group == *group);
            let held = queue.fold(account.held, |held, request| {
                let limit = request.limit.unwrap_or(u64::MAX).max(held);
                held.saturating_add(request.count).min(limit)
            });
            held - account.held
        });
        of_user.fold(0, u64::saturating_add)
    }
}
