//! Computes the transitions that are enabled in a state, and their default order when no fault
//! occurs.

use super::{Choice, Order, state::State};
use evenkeel::core::{ExecutorId, Time, config::EngineMode, input::Phase, plan::WakeReason};

impl State {
    /// Returns all transitions that are enabled in this state.
    pub fn choices(&self) -> Vec<Choice> {
        let mut all = self.fault_free_choices();
        let has_immediate = all.iter().any(|choice| choice.is_immediate());
        if has_immediate {
            // While an immediate transition is enabled, time can advance only as a fault (`Delay`).
            all.retain(|choice| *choice != Choice::Wait);
        }
        // A request that is no longer awaited may reach the server at any time, or never.
        let requests = self.network.requests.iter();
        let abandoned = requests.filter(|request| {
            let pod = request.action.executor();
            request.is_abandoned() && !pod.is_some_and(|pod| self.is_unobserved(pod))
        });
        all.extend(abandoned.map(|request| Choice::ApplyRequest(request.process, request.id.0)));
        if self.used.crashes < self.scope.crashes {
            all.push(Choice::Crash);
        }
        let watch = self.network.watch.as_ref();
        if watch.is_some_and(|watch| watch.next_fault.is_some()) {
            // A fault that drops or delays the next event is armed, so allow only transitions that
            // may produce that event.
            all.retain(|choice| choice.may_cause_event());
            return all;
        }
        if self.used.faults < self.scope.faults {
            self.add_faults(has_immediate, &mut all);
        }
        all
    }

    /// Returns the next transition in the default, fault-free order.
    pub fn default_choice(&self) -> Option<Choice> {
        self.fault_free_choices().into_iter().next()
    }

    /// Returns whether changes to `pod` can be deferred until the controller has received the
    /// queued watch events, because no in-flight request could observe the difference. This is a
    /// partial-order reduction: only one of two equivalent orders is explored.
    fn can_defer(&self, pod: ExecutorId) -> bool {
        if self.is_unobserved(pod) {
            return true;
        }
        let network = &self.network;
        let watch = network.watch.as_ref();
        let has_queued_events = watch.is_some_and(|watch| !watch.queue.is_empty());
        let mut requests = network.requests.iter();
        has_queued_events
            && !network.has_unread_list()
            && !requests.any(|request| request.action.executor() == Some(pod))
    }

    /// Returns whether a closed watch is about to be reopened and no awaited request targets `pod`.
    /// In that case a change to the pod now is equivalent to the same change after the watch
    /// resumes, when the pod is one second older.
    fn is_unobserved(&self, pod: ExecutorId) -> bool {
        let network = &self.network;
        let has_no_watch_or_list = network.watch.is_none() && network.listing.is_none();
        let resumes = || {
            let wake = self.controller.wake_at();
            wake.is_some_and(|(_, reason)| reason == WakeReason::WatchResume)
        };
        let mut awaited = network.awaited();
        has_no_watch_or_list
            && resumes()
            && !awaited.any(|request| request.action.executor() == Some(pod))
    }

    /// Returns the enabled transitions that are not faults, in their default order.
    fn fault_free_choices(&self) -> Vec<Choice> {
        let mut all = Vec::new();
        let network = &self.network;
        all.extend(
            network
                .awaited()
                .map(|request| Choice::ApplyRequest(request.process, request.id.0)),
        );
        all.extend(
            network
                .responses
                .iter()
                .map(|answer| Choice::DeliverResponse(answer.action.0)),
        );
        if network.listing.is_some() {
            all.push(match network.has_unread_list() {
                true => Choice::Read,
                false => Choice::List,
            });
        }
        if let Some(watch) = &network.watch {
            all.extend(watch.has_next().then_some(Choice::Event));
            all.extend(watch.late.as_ref().map(|_| Choice::LateEvent));
        }
        for (id, pod) in &self.cluster.pods {
            if self.can_defer(*id) {
                continue;
            }
            if pod.is_deleted() {
                all.push(Choice::FinishDeletion(*id));
            } else if pod.phase() == Phase::Pending && !pod.stuck {
                all.push(Choice::Start(*id));
            }
        }
        let is_unreported = |id: &&ExecutorId| !self.engine.reported.contains(id);
        if self.scope.engine == EngineMode::Registering {
            let running = self.cluster.pods.iter().filter(|(_, pod)| pod.is_running());
            let running = running.map(|(id, _)| id);
            all.extend(
                running
                    .filter(is_unreported)
                    .map(|id| Choice::Register(*id)),
            );
            let draining = self.engine.draining.iter();
            all.extend(draining.map(|id| Choice::Drain(*id)));
        }
        if self.engine.targets_sent < self.scope.targets.len() {
            all.push(Choice::NextTarget);
        }
        if self.has_future_wake() {
            all.push(Choice::Wait);
        }
        all
    }

    /// Returns whether the controller has a wake-up scheduled in the future.
    fn has_future_wake(&self) -> bool {
        let wake = self.controller.wake_at();
        wake.is_some_and(|(at, _)| at > self.now && at < Time::NEVER)
    }

    /// Appends the faults that can occur in this state to `all`.
    fn add_faults(&self, has_immediate: bool, all: &mut Vec<Choice>) {
        let network = &self.network;
        // The runtime responds to every action promptly, so time cannot advance while a response is
        // outstanding.
        let response_outstanding =
            !network.responses.is_empty() || network.awaited().next().is_some();
        // A pod that is slow to start is modeled by a separate fault.
        let pod_can_start = all.iter().any(|choice| matches!(choice, Choice::Start(_)));
        if has_immediate && !response_outstanding && !pod_can_start && self.has_future_wake() {
            all.push(Choice::Delay);
        }
        for request in network.awaited() {
            if self.scope.order == Order::Prompt {
                all.push(Choice::ApplyRequestSlowly(request.process, request.id.0));
            }
            all.push(Choice::Unclear(request.process, request.id.0));
            all.push(Choice::Refuse(request.process, request.id.0));
        }
        if network.has_unread_list() {
            all.push(Choice::FailListing);
            if self.scope.order == Order::Prompt {
                all.push(Choice::ReadSlowly);
            }
        }
        if let Some(watch) = &network.watch {
            all.push(Choice::Expire);
            all.push(Choice::Close);
            if !watch.queue.is_empty() || self.scope.order == Order::Prompt {
                all.push(Choice::DropEvent);
                if watch.late.is_none() {
                    all.push(Choice::DelayEvent);
                }
            }
        }
        for (id, pod) in &self.cluster.pods {
            if pod.is_deleted() || self.can_defer(*id) {
                continue;
            }
            all.push(Choice::ExternalDelete(*id));
            if pod.is_running() {
                all.push(Choice::Fail(*id));
            } else if pod.phase() == Phase::Pending && !pod.stuck {
                all.push(Choice::StuckPending(*id));
            }
        }
    }
}
