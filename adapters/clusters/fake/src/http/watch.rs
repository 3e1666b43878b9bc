//! Renders the events of a watch as lines of JSON.

use super::{
    ConnectionError,
    response::{status, with_type},
};
use crate::{Event, WatchId, World, audit::Kind};
use bytes::Bytes;
use serde_json::json;
use std::task::Poll;

/// The body of a watch response.
#[derive(Clone, Copy, Debug)]
pub struct Watch {
    pub(super) id: WatchId,
    pub(super) allows_bookmarks: bool,
}

impl Watch {
    /// Returns the id to pass to [`World::watch_close`] when the client disconnects.
    #[must_use]
    pub fn id(self) -> WatchId {
        self.id
    }

    /// Returns the next line, or `None` at the end of the body. After `Pending`, call it again when
    /// [`World::signals`] has changed.
    pub fn poll_line(self, world: &mut World) -> Poll<Option<Result<Bytes, ConnectionError>>> {
        let (event_type, object) = loop {
            let Some(event) = world.watch_event(self.id) else {
                return Poll::Pending;
            };
            let (event_type, pod) = match event {
                Event::Added(pod) => ("ADDED", json!(pod)),
                Event::Modified(pod) => ("MODIFIED", json!(pod)),
                Event::Deleted(pod) => ("DELETED", json!(pod)),
                Event::Bookmark(_) if !self.allows_bookmarks => continue,
                Event::Bookmark(revision) => {
                    let metadata = json!({"resourceVersion": revision.to_string()});
                    ("BOOKMARK", json!({"metadata": metadata}))
                }
                Event::Error(refused) => break ("ERROR", status(&refused)),
                // A server that is down cannot end the body properly.
                Event::Closed if world.overrides.api_unreachable => {
                    return Poll::Ready(Some(Err(ConnectionError::Reset)));
                }
                Event::Closed => return Poll::Ready(None),
            };
            break (event_type, with_type(Kind::Pods, pod));
        };
        let line = format!("{{\"type\":\"{event_type}\",\"object\":{object}}}\n");
        Poll::Ready(Some(Ok(line.into())))
    }
}
