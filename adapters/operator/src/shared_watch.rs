//! A watch that all Fleets share. It starts only when one of them needs it, because the operator may
//! lack the permission, and keeps only a summary of each object.

use super::resource::Key;
use futures::{StreamExt, TryStreamExt, future::ready};
use kube::{
    Api, Resource, ResourceExt,
    runtime::{
        WatchStreamExt,
        watcher::{self, Config, Event, watcher},
    },
};
use serde::de::DeserializeOwned;
use std::{collections::BTreeMap, fmt::Debug, pin::pin, sync::Arc, time::Duration};
use tokio::{
    sync::{Notify, watch},
    time::{sleep, timeout},
};

/// Interval between lists. A watch does not notice that the cluster was restored from a backup.
const RELIST_INTERVAL: Duration = Duration::from_secs(1800);
/// How soon a permission that was granted takes effect.
const REFUSED_INTERVAL: Duration = Duration::from_secs(15);
const WATCH_TIMEOUT_S: u32 = 60;
const PAGE_SIZE: u32 = 100;

#[derive(Clone, PartialEq)]
pub(super) enum State<T> {
    Unknown,
    /// The server has refused the list, with this message.
    Forbidden(String),
    Known(Arc<BTreeMap<Key, T>>),
}

pub(super) struct SharedWatch<T> {
    state: watch::Sender<State<T>>,
    is_needed: Notify,
    /// The field selector, which may be empty.
    fields: &'static str,
}

impl<T: Clone + PartialEq> SharedWatch<T> {
    pub fn new() -> Self {
        Self::with_fields("")
    }

    pub fn with_fields(fields: &'static str) -> Self {
        Self {
            fields,
            state: watch::Sender::new(State::Unknown),
            is_needed: Notify::new(),
        }
    }

    pub fn subscribe(&self) -> watch::Receiver<State<T>> {
        self.is_needed.notify_one();
        self.state.subscribe()
    }

    /// Follows the objects for which `summarize` returns something. Never returns.
    pub async fn run<K>(&self, api: Api<K>, summarize: fn(K) -> Option<T>)
    where
        K: Resource + Clone + Debug + DeserializeOwned + Send + 'static,
    {
        loop {
            if self.state.receiver_count() == 0 {
                self.state.send_replace(State::Unknown);
                self.is_needed.notified().await;
            }
            let _ = timeout(RELIST_INTERVAL, self.follow(api.clone(), summarize)).await;
        }
    }

    async fn follow<K>(&self, api: Api<K>, summarize: fn(K) -> Option<T>)
    where
        K: Resource + Clone + Debug + DeserializeOwned + Send + 'static,
    {
        let config = Config::default()
            .timeout(WATCH_TIMEOUT_S)
            .fields(self.fields);
        // `Init` precedes every attempt to list, so it would reset the backoff each time.
        let events = watcher(api.clone(), config.page_size(PAGE_SIZE));
        let events = events.try_filter(|event| ready(!matches!(event, Event::Init)));
        let (mut events, mut listed) = (pin!(events.default_backoff()), BTreeMap::new());
        let key = |object: &K| (object.namespace().unwrap_or_default(), object.name_any());
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Init) => {}
                Ok(Event::InitApply(object)) => {
                    listed.extend(Some(key(&object)).zip(summarize(object)));
                }
                Ok(Event::InitDone) => {
                    self.replace(State::Known(std::mem::take(&mut listed).into()))
                }
                Ok(Event::Apply(object)) => self.update(key(&object), summarize(object)),
                Ok(Event::Delete(object)) => self.update(key(&object), None),
                Err(error) => {
                    listed.clear();
                    match refusal(&error) {
                        // A watch that is permitted again would resume without a list.
                        Some(message) => return self.refuse(message).await,
                        None => {
                            tracing::warn!(target: "evenkeel::operator::shared_watch", "cannot watch {}: {error}", api.resource_url())
                        }
                    }
                }
            }
        }
    }

    async fn refuse(&self, message: String) {
        self.replace(State::Forbidden(message));
        sleep(REFUSED_INTERVAL).await;
    }

    fn replace(&self, new: State<T>) {
        self.state
            .send_if_modified(|state| std::mem::replace(state, new) != *state);
    }

    fn update(&self, key: Key, summary: Option<T>) {
        self.state.send_if_modified(|state| match state {
            State::Known(objects) if objects.get(&key) != summary.as_ref() => {
                match summary {
                    Some(summary) => Arc::make_mut(objects).insert(key, summary),
                    None => Arc::make_mut(objects).remove(&key),
                };
                true
            }
            _ => false,
        });
    }
}

fn refusal(error: &watcher::Error) -> Option<String> {
    match error {
        watcher::Error::InitialListFailed(kube::Error::Api(status))
        | watcher::Error::WatchStartFailed(kube::Error::Api(status))
        | watcher::Error::WatchFailed(kube::Error::Api(status))
        | watcher::Error::WatchError(status) => {
            (status.code == 403).then(|| status.message.clone())
        }
        _ => None,
    }
}
