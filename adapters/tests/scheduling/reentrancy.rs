//! A connection's destructor and clone, and a task's waker, may call `Workers`.

use super::*;
use evenkeel::Shutdown;
use futures::FutureExt;
use std::{
    io,
    sync::atomic::{AtomicUsize, Ordering},
    task::{Context, Wake, Waker},
    thread,
};

/// Calls `Workers` whenever it is cloned, dropped or woken.
struct Nosy {
    workers: Workers<Nosy>,
    alive: Arc<AtomicUsize>,
}

impl Clone for Nosy {
    fn clone(&self) -> Self {
        let _ = self.workers.load();
        self.alive.fetch_add(1, Ordering::Relaxed);
        Self {
            workers: self.workers.clone(),
            alive: self.alive.clone(),
        }
    }
}

impl Drop for Nosy {
    fn drop(&mut self) {
        let _ = self.workers.load();
        self.alive.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Wake for Nosy {
    fn wake(self: Arc<Self>) {
        let _ = self.workers.load();
    }
}

/// Lets connections end in every way, and returns how many remain.
async fn end_connections() -> usize {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, Config::default(), &[("a", 4)]);
    let (workers, alive) = (Workers::new(&mut fleet), Arc::new(AtomicUsize::new(1)));
    let nosy = Nosy {
        workers: workers.clone(),
        alive: alive.clone(),
    };
    let id = |sequence| ExecutorId::new(1, sequence);
    wait(30).await;

    let mut waiting = workers.run(async |_| io::Result::Ok(())).boxed();
    for _ in 0..2 {
        let waker = Waker::from(Arc::new(nosy.clone()));
        assert!(
            waiting
                .poll_unpin(&mut Context::from_waker(&waker))
                .is_pending()
        );
    }
    for _ in 0..2 {
        workers.add_shared(id(1), 2, nosy.clone());
        for sequence in [2, 3, 4, 99] {
            workers.add(id(sequence), nosy.clone());
        }
        wait(1).await;
    }
    drop(waiting);
    let canceled = workers.run(async |_| pending::<io::Result<()>>().await);
    timeout(Duration::from_secs(1), canceled)
        .await
        .expect_err("it hangs");
    let failed = workers.max_attempts(2).run(async |_| Err::<(), _>("reset"));
    failed.await.expect_err("it fails");

    fleet.handle.release([id(1)]).expect("released");
    let deleted = cluster.world(|world| world.delete_by_force(&pod(id(3))));
    deleted.expect("the pod exists");
    wait(60).await;
    fleet.handle.shutdown(Shutdown::Delete).expect("shut down");
    fleet.finished().await.expect("a clean shutdown");
    workers.add(id(4), nosy);
    alive.load(Ordering::Relaxed)
}

#[test]
fn user_code_never_runs_under_the_lock() {
    // A deadlock would block the runtime's timers too, so another thread has to notice it.
    let (finished, remaining) = std::sync::mpsc::channel();
    thread::spawn(move || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().start_paused(true).build();
        finished.send(runtime.expect("a runtime").block_on(end_connections()))
    });
    assert_eq!(remaining.recv_timeout(Duration::from_secs(120)), Ok(0));
}
