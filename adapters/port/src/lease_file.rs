//! Stores the fleet's Lease in a local file, for drivers that cannot use the Lease API (LIVE-1).
//!
//! The file behaves like the API object: each write is a compare-and-swap. A writer locks
//! `<file>.lock` and replaces the file by renaming. If the disk is full, it overwrites the file
//! instead, which is padded for that purpose. The holder restores a file that has been deleted.

use crate::{Lease, LeaseError, LeaseRequest, LeaseSpec, NUMBERS_ANNOTATION, util::lock};
use evenkeel_core::{Revision, Uid, input::Failure};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, File, TryLockError},
    io::{self, ErrorKind, Write},
    num::NonZeroU64,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
    thread,
    time::{Duration, Instant},
};

/// How long a write waits for the lock. Another writer holds it only briefly, unless it is stopped.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);
const LOCK_RETRY_INTERVAL: Duration = Duration::from_millis(10);
/// The file's minimum size, which leaves room for a Lease that grows while the disk is full.
const RESERVED_BYTES: usize = 32 << 10;
/// The response to a Lease that does not fit. The holder then retries without its checkpoint.
const TOO_LARGE: LeaseError = LeaseError::Failed(Failure::Server(413));

/// The file that holds one fleet's Lease.
#[derive(Clone, Debug)]
pub struct LeaseFile {
    path: PathBuf,
    /// `<namespace>/<fleet>`. A file that names another fleet is never used.
    fleet: String,
    /// The Lease that this process has written last, unless it has seen another one since.
    written: Arc<Mutex<Option<Lease>>>,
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
    /// Returns the Lease of `fleet` in `namespace` that is stored at `path`.
    pub fn new(path: PathBuf, namespace: &str, fleet: &str) -> Self {
        let fleet = format!("{namespace}/{fleet}");
        Self {
            path,
            fleet,
            written: Arc::default(),
        }
    }

    /// Checks that the file is absent or holds this fleet's Lease, and that it can be written.
    pub fn check(&self) -> io::Result<()> {
        self.open_lock_file()?;
        self.read().map(drop)
    }

    /// Reads or writes the Lease.
    pub async fn execute(&self, request: LeaseRequest) -> Response {
        let file = self.clone();
        let result = tokio::task::spawn_blocking(move || file.apply(request)).await;
        let result = result.unwrap_or_else(|error| Err(io::Error::other(error)));
        result.unwrap_or_else(|error| {
            tracing::warn!(target: "evenkeel::lease_file", %error, path = %self.path.display(), "cannot use the lease file");
            Err(LeaseError::Failed(Failure::Server(500)))
        })
    }

    fn apply(&self, request: LeaseRequest) -> io::Result<Response> {
        let _lock = match request {
            // A read needs the lock only if it may have seen a partial overwrite.
            LeaseRequest::Get if self.read().is_ok() => None,
            _ => Some(self.lock()?),
        };
        Ok(match (request, self.current()?) {
            (LeaseRequest::Create(spec), None) => {
                let uid = format!("{:x}", Timestamp::now().as_nanosecond());
                let (uid, revision) = (Uid::from(&*uid), Revision(NonZeroU64::MIN));
                self.write(uid, revision, spec, true)?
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
                self.write(uid, next, spec, sync)?
            }
            (LeaseRequest::Delete { uid, revision }, Some(current))
                if current.uid == uid && current.revision == revision =>
            {
                lock(&self.written).take();
                if self.path.exists() {
                    fs::remove_file(&self.path)?;
                }
                Ok(None)
            }
            (_, Some(_)) => Err(LeaseError::Conflict),
        })
    }

    /// Returns the stored Lease or, if the file has been deleted, the one that this process wrote.
    /// Starting over would reuse executor numbers.
    fn current(&self) -> io::Result<Option<Lease>> {
        let stored = self.read()?;
        let mut written = lock(&self.written);
        if stored.is_some() && stored != *written {
            *written = None;
        }
        Ok(stored.or_else(|| written.clone()))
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

    /// Stores the Lease. With `sync`, also waits until the change is on disk.
    fn write(
        &self,
        uid: Uid,
        revision: Revision,
        spec: LeaseSpec,
        sync: bool,
    ) -> io::Result<Response> {
        let stored = Stored {
            fleet: self.fleet.clone(),
            uid: uid.to_string(),
            revision,
            spec,
        };
        let json = serde_json::to_vec(&stored)?;
        if let Err(error) = self.replace(&json, sync) {
            let _ = fs::remove_file(self.sibling(".new"));
            if !self.overwrite(&json, sync).map_err(|_| error)? {
                return Ok(Err(TOO_LARGE));
            }
        }
        let lease = Lease {
            uid,
            revision,
            spec: stored.spec,
        };
        *lock(&self.written) = Some(lease.clone());
        Ok(Ok(Some(lease)))
    }

    /// Replaces the file atomically.
    fn replace(&self, json: &[u8], sync: bool) -> io::Result<()> {
        let temporary = self.sibling(".new");
        let mut file = File::create(&temporary)?;
        file.write_all(&padded(json, RESERVED_BYTES))?;
        if sync {
            file.sync_all()?;
        }
        fs::rename(&temporary, &self.path)?;
        if sync {
            // Some file systems cannot sync a directory.
            let _ = File::open(self.dir()).and_then(|dir| dir.sync_all());
        }
        Ok(())
    }

    /// Overwrites the file within the space that it already has. Returns whether `json` fits.
    fn overwrite(&self, json: &[u8], sync: bool) -> io::Result<bool> {
        let old = fs::read(&self.path)?;
        if json.len() > old.len() {
            return Ok(false);
        }
        let mut file = File::options().write(true).open(&self.path)?;
        // One short write, so that a crash is unlikely to interrupt it.
        file.write_all(&padded(json, old.trim_ascii_end().len()))?;
        if sync {
            file.sync_all()?;
        }
        Ok(true)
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

/// Returns `json`, extended with spaces to at least `length` bytes.
fn padded(json: &[u8], length: usize) -> Vec<u8> {
    let mut bytes = json.to_vec();
    bytes.resize(length.max(json.len()), b' ');
    bytes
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
    fn holder_restores_a_deleted_directory() {
        let dir = tempfile::tempdir().expect("a directory");
        let (holder, other) = (open(dir.path(), "demo"), open(dir.path(), "demo"));
        let written = |file, request| send(file, request).expect("a write").expect("a lease");
        let first = written(&holder, LeaseRequest::Create(spec(7)));
        fs::remove_dir_all(holder.dir()).expect("a removal");
        let second = written(&holder, replace(&first, 7));
        assert_eq!(send(&other, LeaseRequest::Get), Ok(Some(second.clone())));
        // A former holder does not restore its outdated Lease.
        written(&other, replace(&second, 8));
        assert_eq!(
            send(&holder, replace(&second, 7)),
            Err(LeaseError::Conflict)
        );
        fs::remove_dir_all(holder.dir()).expect("a removal");
        assert_eq!(send(&holder, LeaseRequest::Get), Err(LeaseError::Absent));
    }

    #[test]
    fn writes_need_no_new_file() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = open(dir.path(), "demo");
        let lease = send(&file, LeaseRequest::Create(spec(1)));
        let mut lease = lease.expect("a write").expect("a lease");
        // As on a full disk, the temporary file cannot be created.
        fs::create_dir(file.sibling(".new")).expect("a directory");
        for (bytes, fits) in [(5000, true), (RESERVED_BYTES, false), (10, true)] {
            let mut spec = spec(2);
            spec.annotations.insert("c".to_owned(), "d".repeat(bytes));
            let (uid, revision) = (lease.uid.clone(), lease.revision);
            let request = LeaseRequest::Replace {
                uid,
                revision,
                spec,
            };
            match send(&file, request) {
                Ok(Some(written)) if fits => lease = written,
                response => assert_eq!((response, fits), (Err(TOO_LARGE), false)),
            }
            assert_eq!(file.read().expect("a valid file"), Some(lease.clone()));
        }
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
