//! Sends requests that bypass the port, with the same faults and checks.

use super::{Connection, CurrentConnection, Target, Watch, observe_write};
use crate::{checks::Sent, state::lock};
use evenkeel::{
    api::labels,
    core::{Name, output::Action},
    fake::{self, Kind, WatchId, World},
};
use evenkeel_sim::test_case::Verb;
use futures::stream::{self, BoxStream, StreamExt as _};
use serde_json::Value;
use std::task::Poll;

/// The running driver's link to the simulated API server. Not a stable API.
#[derive(Clone)]
pub struct Link(Connection);

impl Link {
    /// Returns the link of the driver that calls it.
    ///
    /// # Panics
    /// Panics if it is not called from a simulated driver.
    #[must_use]
    pub fn current() -> Self {
        let current = lock(&crate::shared::<CurrentConnection>().0).clone();
        Self(current.expect("`Link::current` must be called from a simulated driver"))
    }

    /// Sends a request for the object `name`, and calls `execute` when it arrives. Without a
    /// `target`, the request has no latency, and no fault waits for it.
    pub async fn send<R: Send + 'static>(
        &self,
        target: Option<(Kind, fake::Verb)>,
        name: &str,
        body: &str,
        execute: impl FnOnce(&mut World) -> R + Send + 'static,
    ) -> R {
        let Some((kind, api_verb)) = target else {
            return execute(&mut self.0.state().world);
        };
        let verb = match (kind, api_verb) {
            (Kind::Leases | Kind::Jobs | Kind::Secrets, _) => Verb::Lease,
            (Kind::Events, _) | (_, fake::Verb::Get | fake::Verb::List) => Verb::List,
            (Kind::Claims, _) => Verb::Claim,
            (_, fake::Verb::Watch) => Verb::Watch,
            (_, fake::Verb::Create) => Verb::Create,
            (_, fake::Verb::Delete) => Verb::Delete,
            (_, fake::Verb::Patch | fake::Verb::Update) => Verb::Patch,
        };
        let manifest = (verb == Verb::Create).then(|| serde_json::from_str(body).ok());
        let (manifest, object) = (manifest.flatten(), name.to_owned());
        let action = match verb {
            Verb::List | Verb::Watch | Verb::Lease => None,
            _ => self.action_of((kind, api_verb), name, manifest.as_ref()),
        };
        let (fleet, sent) = action.unzip();
        let fleet = fleet.unwrap_or_else(|| self.0.fleet.clone());
        let describe = || {
            let text = format!(
                "the request to {} {} {name}",
                api_verb.name(),
                kind.resource()
            );
            text.trim_end().to_owned()
        };
        let target = Target(verb, kind, api_verb);
        let request = self.0.request(target, describe, move |state, is_late| {
            let created = manifest.map(|manifest| (&*object, manifest));
            observe_write(state, &fleet, created, sent, is_late, execute)
        });
        request.await
    }

    /// Returns the controller's action that a write executes, with its fleet. A program's request comes
    /// from no task of the controller, so only its object identifies it.
    fn action_of(
        &self,
        target: (Kind, fake::Verb),
        name: &str,
        manifest: Option<&Value>,
    ) -> Option<(Name, Sent)> {
        use fake::Verb::{Create, Delete, Patch};
        let label = |name: &str| manifest?["metadata"]["labels"][name].as_str();
        self.0
            .state()
            .checks
            .iter_mut()
            .find_map(|(fleet, checks)| {
                let is_match = |action: &Action| match (action, target) {
                    (Action::Create { executor, .. }, (Kind::Pods, Create)) => {
                        label(labels::FLEET) == Some(fleet)
                            && label(labels::EXECUTOR) == Some(&executor.to_string())
                    }
                    (Action::Delete { executor, .. }, (Kind::Pods, Delete))
                    | (Action::MarkFinished { executor, .. }, (Kind::Pods, Patch))
                    | (Action::Resize { executor, .. }, (Kind::PodResize, Patch)) => {
                        *executor.pod_name(fleet) == *name
                    }
                    (Action::CreateClaim { name: claim, .. }, (Kind::Claims, Create))
                    | (Action::DeleteClaim { name: claim }, (Kind::Claims, Delete)) => {
                        **claim == *name
                    }
                    _ => false,
                };
                let sent = checks.take_sent().or_else(|| checks.find_open(is_match))?;
                Some((fleet.clone(), sent))
            })
    }

    /// Streams the items that `poll` reads from the open watch `id`. Dropping the stream closes it.
    pub fn watch<T: Send + 'static>(
        &self,
        id: WatchId,
        poll: impl Fn(&mut World) -> Poll<Option<T>> + Copy + Send + Sync + 'static,
    ) -> BoxStream<'static, T> {
        let next = move |watch: Watch| async move {
            let item = watch.wait_for(|world| match poll(world) {
                Poll::Ready(item) => Some(item),
                Poll::Pending => None,
            });
            Some((item.await?, watch))
        };
        stream::unfold(Watch(self.0.clone(), id), next).boxed()
    }
}
