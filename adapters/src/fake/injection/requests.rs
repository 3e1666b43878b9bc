//! Requests that go wrong: the next ones, all until it is put right, or as the weather has it.

use super::super::{
    api::Api,
    audit::{Kind, Verb},
    faults::Fault,
    refusal,
    world::World,
};
use crate::api::{answer::Refused, labels};
use evenkeel_core::Name;
use serde_json::Value;

/// Why a request has no answer, or a bad one.
#[derive(Clone, Debug)]
pub(in crate::fake) enum RequestError {
    Refused(Refused),
    Lost,
    NotSent,
}

impl World {
    /// The next request of that verb to that kind of object that a fleet sends goes wrong so. Several are taken in the
    /// order in which they were given. Requests made through [`World::api`] are not touched.
    pub fn fail_next(&mut self, kind: Kind, verb: Verb, fault: Fault) {
        let queued = self.overrides.next_faults.entry((kind, verb)).or_default();
        queued.push_back(fault);
    }

    /// Takes the API server away from all fleets: open watches end, and no request is sent until it is back. It comes
    /// back as after [`restart_api_server`](Self::restart_api_server).
    pub fn set_reachable(&mut self, reachable: bool) {
        if self.overrides.api_unreachable == reachable {
            self.restart_api_server();
        }
        self.overrides.api_unreachable = !reachable;
    }

    /// What the weather or the script does to this request.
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
        if !rng.percent(self.config.weather.api_errors.get()) {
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

    /// Sends one request of a fleet through the weather.
    pub(in crate::fake) fn send<T, E: Into<Refused>>(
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
        // It takes effect, and nobody gets the answer.
        drop(request(&mut api));
        Err(error)
    }

    /// All requests of that verb to that kind of object that a fleet sends go wrong so, until this is called with None.
    /// What [`fail_next`](Self::fail_next) says comes first. Requests made through [`World::api`] are not touched.
    pub fn set_fault(&mut self, kind: Kind, verb: Verb, fault: Option<Fault>) {
        match fault {
            Some(fault) => self.overrides.faults.insert((kind, verb), fault),
            None => self.overrides.faults.remove(&(kind, verb)),
        };
    }

    /// Creates of that group's pods that a fleet sends go wrong so, until this is called with None; as by a webhook that is asked
    /// about these pods alone ([`Fault::webhook_fails`]). What [`fail_next`](Self::fail_next) says comes first.
    pub fn set_group_fault(&mut self, group: &str, fault: Option<Fault>) {
        match fault {
            Some(fault) => self.overrides.group_faults.insert(group.into(), fault),
            None => self.overrides.group_faults.remove(group),
        };
    }

    /// That pod is about to be created by a fleet: what its group's go wrong by is next.
    pub(in crate::fake) fn queue_group_fault(&mut self, manifest: &str) {
        if self.overrides.group_faults.is_empty() || self.overrides.api_unreachable {
            return;
        }
        let pod: Value = serde_json::from_str(manifest).unwrap_or_default();
        let group = pod["metadata"]["labels"][labels::GROUP].as_str();
        let fault = group.and_then(|group| self.overrides.group_faults.get(group));
        if let Some(fault) = fault.cloned() {
            let create = (Kind::Pods, Verb::Create);
            let queued = self.overrides.next_faults.entry(create).or_default();
            if queued.is_empty() {
                queued.push_back(fault);
            }
        }
    }
}
