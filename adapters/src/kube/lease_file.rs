//! Stores the fleet's Lease in a local file, for drivers that may not use the Lease API (LIVE-1).
//!
//! The file behaves like the API object: each write is a compare-and-swap. A writer locks
//! `<file>.lock` and replaces the file by renaming, so readers need no lock.

use crate::port::{Lease, LeaseError, LeaseRequest, LeaseSpec, NUMBERS_ANNOTATION};
use evenkeel_core::{Revision, Uid, input::Failure};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, File, TryLockError},
    io::{self, ErrorKind, Write},
    num::NonZeroU64,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

/// How long a write waits for the lock. Another writer holds it only briefly, unless it is stopped.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);
const LOCK_RETRY_INTERVAL: Duration = Duration::from_millis(10);

/// The file that holds one fleet's Lease.
#[derive(Clone, Debug)]
pub(super) struct LeaseFile {
    path: PathBuf,
    /// `<namespace>/<fleet>`. A file that names another fleet is never used.
    fleet: String,
}

/// The contents of the file.
#[derive(Serialize, Deserialize)]
struct Stored {
    fleet: String,
    uid: String,
    revision: Revision,
    spec: LeaseSpec,
}

type Response = Result<Option<Lease>, LeaseError>;

impl LeaseFile {
    pub(super) fn new(path: PathBuf, namespace: &str, fleet: &str) -> Self {
        let fleet = format!("{namespace}/{fleet}");
        Self { path, fleet }
    }

    /// Checks that the file is absent or holds this fleet's Lease, and that it can be written.
    pub(super) fn check(&self) -> io::Result<()> {
        self.open_lock_file()?;
        self.read().map(drop)
    }

    pub(super) async fn execute(&self, request: LeaseRequest) -> Response {
        let file = self.clone();
        let result = tokio::task::spawn_blocking(move || file.apply(request)).await;
        let result = result.unwrap_or_else(|error| Err(io::Error::other(error)));
        result.unwrap_or_else(|error| {
            tracing::warn!(%error, path = %self.path.display(), "cannot use the lease file");
            Err(LeaseError::Failed(Failure::Server(500)))
        })
    }

    fn apply(&self, request: LeaseRequest) -> io::Result<Response> {
        let _lock = match request {
            LeaseRequest::Get => None,
            _ => Some(self.lock()?),
        };
        Ok(match (request, self.read()?) {
            (LeaseRequest::Create(spec), None) => {
                let uid = format!("{:x}", Timestamp::now().as_nanosecond());
                let (uid, revision) = (Uid::from(&*uid), Revision(NonZeroU64::MIN));
                Ok(Some(self.write(uid, revision, spec, true)?))
            }
            (_, None) => Err(LeaseError::Absent),
            (LeaseRequest::Get, current) => Ok(current),
            (
                LeaseRequest::Replace {
                    uid,
                    revision,
                    spec,
                },
                Some(current),
            ) if current.uid == uid && current.revision == revision => {
                let next = Revision(revision.0.saturating_add(1));
                let sync = reserves_ids(&current.spec, &spec);
                Ok(Some(self.write(uid, next, spec, sync)?))
            }
            (LeaseRequest::Delete { uid, revision }, Some(current))
                if current.uid == uid && current.revision == revision =>
            {
                fs::remove_file(&self.path)?;
                Ok(None)
            }
            (_, Some(_)) => Err(LeaseError::Conflict),
        })
    }

    fn read(&self) -> io::Result<Option<Lease>> {
        let json = match fs::read(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            json => json?,
        };
        let invalid = |message: String| io::Error::new(ErrorKind::InvalidData, message);
        let stored: Stored = serde_json::from_slice(&json)
            .map_err(|_| invalid("the file exists and is not a valid lease file".to_owned()))?;
        if stored.fleet != self.fleet {
            let message = format!("the file holds the lease of fleet {}", stored.fleet);
            return Err(invalid(message));
        }
        Ok(Some(Lease {
            uid: Uid::from(&*stored.uid),
            revision: stored.revision,
            spec: stored.spec,
        }))
    }

    /// Replaces the file atomically. With `sync`, also waits until the change is on disk.
    fn write(
        &self,
        uid: Uid,
        revision: Revision,
        spec: LeaseSpec,
        sync: bool,
    ) -> io::Result<Lease> {
        let stored = Stored {
            fleet: self.fleet.clone(),
            uid: uid.to_string(),
            revision,
            spec,
        };
        let temporary = self.sibling(".new");
        let mut file = File::create(&temporary)?;
        file.write_all(&serde_json::to_vec(&stored)?)?;
        if sync {
            file.sync_all()?;
        }
        fs::rename(&temporary, &self.path)?;
        if sync {
            // Some file systems cannot sync a directory.
            let _ = File::open(self.dir()).and_then(|dir| dir.sync_all());
        }
        Ok(Lease {
            uid,
            revision,
            spec: stored.spec,
        })
    }

    fn lock(&self) -> io::Result<WriteLock> {
        let (file, start) = (self.open_lock_file()?, Instant::now());
        loop {
            match file.try_lock() {
                Ok(()) => return Ok(WriteLock(file)),
                Err(TryLockError::WouldBlock) if start.elapsed() < LOCK_TIMEOUT => {
                    thread::sleep(LOCK_RETRY_INTERVAL);
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn open_lock_file(&self) -> io::Result<File> {
        fs::create_dir_all(self.dir())?;
        let path = self.sibling(".lock");
        File::options().create(true).append(true).open(path)
    }

    fn dir(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    fn sibling(&self, suffix: &str) -> PathBuf {
        let mut path = self.path.clone().into_os_string();
        path.push(suffix);
        path.into()
    }
}

struct WriteLock(File);

impl Drop for WriteLock {
    fn drop(&mut self) {
        // Unlock explicitly, because a newly forked child may briefly share the file descriptor.
        let _ = self.0.unlock();
    }
}

/// Returns whether a write changes the incarnation or the numbering, which must survive a power
/// failure. Plain renewals are not synced, so that a busy disk does not cost the lease.
fn reserves_ids(before: &LeaseSpec, after: &LeaseSpec) -> bool {
    before.transitions != after.transitions
        || before.annotations.get(NUMBERS_ANNOTATION) != after.annotations.get(NUMBERS_ANNOTATION)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spec(transitions: u32) -> LeaseSpec {
        LeaseSpec {
            holder: Some("me".to_owned()),
            transitions,
            duration_s: 15,
            acquired: None,
            renewed: Some(Timestamp::UNIX_EPOCH),
            annotations: [("evenkeel.dev/a".to_owned(), "b".to_owned())].into(),
        }
    }

    fn open(dir: &Path, fleet: &str) -> LeaseFile {
        LeaseFile::new(dir.join("state/lease.json"), "shop", fleet)
    }

    fn send(file: &LeaseFile, request: LeaseRequest) -> Response {
        file.apply(request).expect("the file should be usable")
    }

    fn replace(lease: &Lease, transitions: u32) -> LeaseRequest {
        LeaseRequest::Replace {
            uid: lease.uid.clone(),
            revision: lease.revision,
            spec: spec(transitions),
        }
    }

    fn delete(lease: &Lease) -> LeaseRequest {
        LeaseRequest::Delete {
            uid: lease.uid.clone(),
            revision: lease.revision,
        }
    }

    #[test]
    fn writes_are_compare_and_swap() {
        let dir = tempfile::tempdir().expect("a directory");
        let send = |request| send(&open(dir.path(), "demo"), request);
        let written = |request| send(request).expect("a write").expect("a lease");
        assert_eq!(send(LeaseRequest::Get), Err(LeaseError::Absent));
        let first = written(LeaseRequest::Create(spec(1)));
        let second = written(replace(&first, 2));
        assert_eq!(second.spec, spec(2));
        for stale in [
            LeaseRequest::Create(spec(1)),
            replace(&first, 3),
            delete(&first),
        ] {
            assert_eq!(send(stale), Err(LeaseError::Conflict));
        }
        assert_eq!(send(LeaseRequest::Get), Ok(Some(second.clone())));
        assert_eq!(send(delete(&second)), Ok(None));
        assert_eq!(send(replace(&second, 3)), Err(LeaseError::Absent));
        // A recreated Lease starts at the same revision, but has another UID.
        written(LeaseRequest::Create(spec(1)));
        assert_eq!(send(replace(&first, 2)), Err(LeaseError::Conflict));
    }

    #[test]
    fn only_one_of_concurrent_writers_succeeds() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = open(dir.path(), "demo");
        let lease = send(&file, LeaseRequest::Create(spec(1)));
        let lease = lease.expect("a write").expect("a lease");
        let has_written = || matches!(file.apply(replace(&lease, 1)), Ok(Ok(_)));
        let results = thread::scope(|scope| {
            let writers = [(); 8].map(|()| scope.spawn(has_written));
            writers.map(|writer| writer.join().expect("no panic"))
        });
        assert_eq!(results.into_iter().filter(|won| *won).count(), 1);
    }

    #[test]
    fn other_files_are_never_overwritten() {
        let dir = tempfile::tempdir().expect("a directory");
        let (file, other) = (open(dir.path(), "demo"), open(dir.path(), "other"));
        send(&other, LeaseRequest::Create(spec(1))).expect("a write");
        let error = file.check().expect_err("the file is another fleet's");
        assert!(error.to_string().contains("shop/other"), "{error}");
        fs::write(&file.path, "notes").expect("a write");
        assert!(file.check().is_err());
        assert!(file.apply(LeaseRequest::Create(spec(1))).is_err());
        assert_eq!(fs::read(&file.path).expect("a file"), b"notes");
    }
}
