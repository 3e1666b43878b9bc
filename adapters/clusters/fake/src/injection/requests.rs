//! Injects faults into API requests: once, until cleared, or at random.

use super::super::{
    api::Api,
    audit::{Kind, Verb},
    faults::Fault,
    refusal,
    world::World,
};
use evenkeel_api::{answer::Refused, labels};
use evenkeel_core::Name;
use serde_json::Value;

/// Why a request failed: an error response, a lost request or response, or no connection.
#[derive(Clone, Debug)]
pub(crate) enum RequestError {
    Refused(Refused),
    Lost,
    NotSent,
}

impl World {
    /// Injects `fault` into the next request with this kind and verb that a fleet sends. Multiple
    /// faults are used in the order they were added. Requests made through [`World::api`] are not
    /// affected.
    pub fn fail_next(&mut self, kind: Kind, verb: Verb, fault: Fault) {
        let queued = self.overrides.next_faults.entry((kind, verb)).or_default();
        queued.push_back(fault);
    }

    /// Makes the API server unreachable for all fleets, or reachable again. Open watches end, and
    /// no request is sent while it is unreachable. It comes back as after
    /// [`restart_api_server`](Self::restart_api_server).
    pub fn set_reachable(&mut self, reachable: bool) {
        if self.overrides.api_unreachable == reachable {
            self.restart_api_server();
        }
        self.overrides.api_unreachable = !reachable;
    }

    /// Returns the fault to inject into this request, if any. One-time faults take precedence over
    /// persistent ones, and those over random ones.
    fn next_fault(&mut self, kind: Kind, verb: Verb) -> Option<Fault> {
        if self.overrides.api_unreachable {
            return Some(Fault::NotSent);
        }
        let queued = self.overrides.next_faults.get_mut(&(kind, verb));
        if let Some(fault) = queued.and_then(im::Vector::pop_front) {
            return Some(fault);
        }
        if let Some(fault) = self.overrides.faults.get(&(kind, verb)) {
            return Some(fault.clone());
        }
        let rng = &mut self.rng.api;
        if !rng.percent(self.config.fault_profile.api_errors.get()) {
            return None;
        }
        Some(match rng.below(7) {
            0 => Fault::internal_error(),
            1 => Fault::unavailable(),
            2 => Fault::throttled(),
            3 => Fault::internal_error().after_effect(),
            4 => Fault::LostReply,
            5 => Fault::LostRequest,
            _ => Fault::NotSent,
        })
    }

    /// Sends one request of a fleet, subject to injected faults and RBAC.
    pub(crate) fn send<T, E: Into<Refused>>(
        &mut self,
        client_name: &Name,
        (kind, verb, name): (Kind, Verb, &str),
        request: impl FnOnce(&mut Api<'_>) -> Result<T, E>,
    ) -> Result<T, RequestError> {
        let fault = match self.next_fault(kind, verb) {
            None if self.overrides.denied.contains(&(kind, verb)) => {
                let namespace = &self.config.namespace;
                let refused = refusal::not_permitted(client_name, (kind, verb, name), namespace);
                Some(Fault::Answer(refused))
            }
            None => self.policy_fault(kind, verb, name),
            fault => fault,
        };
        let mut api = self.client(client_name.clone(), fault.is_none());
        let error = match fault {
            None => {
                return request(&mut api).map_err(|refused| RequestError::Refused(refused.into()));
            }
            Some(Fault::Answer(refused)) => {
                api.delivered = true;
                api.log(kind, verb, name, Err(refused.code));
                return Err(RequestError::Refused(refused));
            }
            Some(Fault::LostRequest) => {
                self.count_call(client_name, verb);
                return Err(RequestError::Lost);
            }
            Some(Fault::NotSent) => return Err(RequestError::NotSent),
            Some(Fault::AnswerAfterEffect(refused)) => RequestError::Refused(refused),
            Some(Fault::LostReply) => RequestError::Lost,
        };
        // The request takes effect, but its real response is discarded.
        drop(request(&mut api));
        Err(error)
    }

    /// Injects `fault` into every request with this kind and verb that a fleet sends, until this is
    /// called with `None`. Faults from [`fail_next`](Self::fail_next) take precedence. Requests
    /// made through [`World::api`] are not affected.
    pub fn set_fault(&mut self, kind: Kind, verb: Verb, fault: Option<Fault>) {
        match fault {
            Some(fault) => self.overrides.faults.insert((kind, verb), fault),
            None => self.overrides.faults.remove(&(kind, verb)),
        };
    }

    /// Injects `fault` into every create of this group's pods that a fleet sends, until this is
    /// called with `None`. This simulates a webhook that matches only these pods
    /// ([`Fault::webhook_fails`]). Faults from [`fail_next`](Self::fail_next) take precedence.
    pub fn set_group_fault(&mut self, group: &str, fault: Option<Fault>) {
        match fault {
            Some(fault) => self.overrides.group_faults.insert(group.into(), fault),
            None => self.overrides.group_faults.remove(group),
        };
    }

    /// Before a fleet creates the pod in `manifest`, queues the fault of its group or of its security
    /// context, unless another fault is already queued.
    pub(crate) fn queue_group_fault(&mut self, manifest: &str) {
        let of_group = || {
            let pod: Value = serde_json::from_str(manifest).ok()?;
            let group = pod["metadata"]["labels"][labels::GROUP].as_str()?;
            self.overrides.group_faults.get(group).cloned()
        };
        let of_group = (!self.overrides.group_faults.is_empty())
            .then(of_group)
            .flatten();
        let fault = of_group.or_else(|| self.pod_security_fault(manifest));
        if let Some(fault) = fault.filter(|_| !self.overrides.api_unreachable) {
            let create = (Kind::Pods, Verb::Create);
            let queued = self.overrides.next_faults.entry(create).or_default();
            if queued.is_empty() {
                queued.push_back(fault);
            }
        }
    }
}
