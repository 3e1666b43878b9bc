//! Stores the status of a fleet with many groups as its differences from the previous status, so
//! that the size of a step does not depend on the number of groups.

use evenkeel_core::{Group, Output, Status};
use std::{borrow::Cow, sync::Arc};

/// A status with up to this many groups is stored whole, which is easier to read.
const MAX_WHOLE_GROUPS: usize = 8;

/// The latest status in a record.
#[derive(Default)]
pub(crate) struct LastStatus(Option<Arc<Status>>);

fn status_index(outputs: &[Output]) -> Option<(usize, &Arc<Status>)> {
    let mut outputs = outputs.iter().enumerate().rev();
    outputs.find_map(|(index, output)| match output {
        Output::Status(status) => Some((index, status)),
        _ => None,
    })
}

impl LastStatus {
    /// Returns a step's outputs as they are stored. If their status has only the changed groups,
    /// also returns the removed ones.
    pub fn shorten<'a>(
        &mut self,
        outputs: &'a [Output],
    ) -> (Cow<'a, [Output]>, Option<Vec<Group>>) {
        let Some((index, status)) = status_index(outputs) else {
            return (outputs.into(), None);
        };
        let last = self.0.replace(status.clone());
        let Some(last) = last.filter(|_| status.groups.len() > MAX_WHOLE_GROUPS) else {
            return (outputs.into(), None);
        };
        let (mut delta, mut removed) = (Status::clone(status), Vec::new());
        delta.groups.clear();
        for (group, _, now) in status.changes_since(&last) {
            match now {
                Some(now) => _ = delta.groups.insert(group.clone(), now.clone()),
                None => removed.push(group.clone()),
            }
        }
        let mut outputs = outputs.to_vec();
        outputs[index] = Output::Status(Arc::new(delta));
        (outputs.into(), Some(removed))
    }

    /// Reverses [`shorten`](Self::shorten).
    pub fn restore(&mut self, outputs: &mut [Output], removed: Option<&[Group]>) {
        let Some((index, stored)) = status_index(outputs) else {
            return;
        };
        let mut status = stored.clone();
        if let Some((last, removed)) = self.0.as_ref().zip(removed) {
            let mut groups = last.groups.clone();
            for group in removed {
                groups.remove(group);
            }
            groups.extend(status.groups.clone());
            Arc::make_mut(&mut status).groups = groups;
        }
        outputs[index] = Output::Status(self.0.insert(status).clone());
    }
}
