//! Workers that answer the operator's probes with `idle`, each at a loopback address of its own.

use rustix::process::{Resource, getrlimit, setrlimit};
use std::{
    net::Ipv4Addr,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 19, 0, 0);
const RESPONSE: &[u8] = b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nidle";

/// The workers, which run until their tokio runtime ends.
pub struct ProbedWorkers {
    /// The port at which every worker listens.
    pub port: u16,
    /// The times of each worker's probes.
    probes: Arc<Mutex<Vec<Vec<Instant>>>>,
}

impl ProbedWorkers {
    /// The network whose addresses the workers get, from the first one on.
    pub const NETWORK: &str = "127.19.0.0/16";

    /// Raises this process's limit on open files, because each worker needs one.
    ///
    /// # Panics
    /// Panics if the limit cannot be set.
    #[must_use]
    pub fn new(port: u16) -> Self {
        let mut limit = getrlimit(Resource::Nofile);
        limit.current = limit.maximum;
        setrlimit(Resource::Nofile, limit).expect("the soft limit may equal the hard one");
        let probes = Arc::default();
        Self { port, probes }
    }

    /// Starts a worker, and returns its address.
    ///
    /// # Panics
    /// Panics if the address is not available, as on other systems than Linux.
    #[must_use]
    pub fn add(&self) -> Ipv4Addr {
        let mut all = self.probes.lock().expect("no panic");
        let (index, probes) = (all.len(), self.probes.clone());
        all.push(Vec::new());
        let offset = u32::try_from(index).expect("a number of workers");
        let address = Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + offset);
        let listener = std::net::TcpListener::bind((address, self.port)).expect("a free address");
        listener.set_nonblocking(true).expect("a socket");
        let listener = TcpListener::from_std(listener).expect("a runtime");
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                if stream.read(&mut [0; 512]).await.is_ok_and(|size| size > 0) {
                    probes.lock().expect("no panic")[index].push(Instant::now());
                    let _ = stream.write_all(RESPONSE).await;
                }
            }
        });
        address
    }

    /// Returns the number of probes since `began`, and the longest time that a worker has gone
    /// without one.
    ///
    /// # Panics
    /// Panics if a worker has panicked.
    #[must_use]
    pub fn probes_since(&self, began: Instant) -> (u32, Duration) {
        let (mut count, mut longest, now) = (0, Duration::ZERO, Instant::now());
        for times in &*self.probes.lock().expect("no panic") {
            let mut previous = began;
            for at in times.iter().filter(|at| **at >= began) {
                (count, longest, previous) = (count + 1, longest.max(*at - previous), *at);
            }
            longest = longest.max(now - previous);
        }
        (count, longest)
    }
}
