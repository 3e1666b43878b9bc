//! Runs a function of a test in simulated processes.

use evenkeel_kernel::{Command, Config, Event, Kernel, Millis, Stream};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    net::Ipv4Addr,
    path::Path,
    process, thread,
    time::{Duration, UNIX_EPOCH},
};

pub const EPOCH: Duration = Duration::from_secs(1_700_000_000);

pub fn host(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 0, 0, number)
}

/// In a simulated process, runs `main` with the number of its host, and exits. In the test, does nothing.
pub fn program(main: impl Fn(u8)) {
    if let Ok(number) = env::var("SIMULATED_HOST") {
        // An inlined function would be missing from backtraces.
        std::hint::black_box(&main as &dyn Fn(u8))(number.parse().unwrap());
        process::exit(0);
    }
}

pub fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Runtime::new().unwrap()
}

pub struct Run {
    pub kernel: Kernel,
    pub now: Millis,
    /// The standard error of all programs.
    pub log: String,
    pub ends: BTreeMap<Ipv4Addr, (Millis, Event)>,
}

impl Run {
    /// Starts the current test's program on the hosts 1 to `hosts`.
    pub fn new(seed: u64, hosts: u8) -> Self {
        let kernel = Kernel::new(Config {
            seed,
            max_latency: 20,
            epoch: UNIX_EPOCH + EPOCH,
            directory: Path::new(env!("CARGO_TARGET_TMPDIR")).join("kernel"),
            names: vec![("server.default.svc".to_owned(), host(1))],
            output_path: "/dev/output".into(),
            max_turn: Duration::from_secs(2),
            max_calls: 20_000,
        });
        let (log, ends) = Default::default();
        let mut run = Self {
            kernel: kernel.unwrap(),
            now: 0,
            log,
            ends,
        };
        (1..=hosts).for_each(|number| run.kernel.spawn(&command(number)).unwrap());
        run
    }

    pub fn until(&mut self, end: Millis) -> &mut Self {
        while let Some(at) = self.kernel.next_due().filter(|at| *at <= end) {
            self.now = at;
            self.kernel.advance(at);
            while let Some((host, event)) = self.kernel.run() {
                match event {
                    Event::Output(Stream::Stderr, text) => {
                        self.log += &String::from_utf8_lossy(&text);
                    }
                    Event::Output(..) => {}
                    end => drop(self.ends.insert(host, (at, end))),
                }
            }
        }
        self.kernel.advance(end);
        self
    }

    pub fn finish(&mut self) -> &mut Self {
        self.until(24 * 3_600_000)
    }

    /// Returns the exit code of a host's process, and the time of its exit.
    #[track_caller]
    pub fn exit(&self, number: u8) -> (i32, Millis) {
        match self.ends.get(&host(number)) {
            Some((at, Event::Exited { code })) => (*code, *at),
            other => panic!("{other:#?}\n{}", self.log),
        }
    }

    /// Asserts that a host's process has succeeded, and returns when.
    #[track_caller]
    pub fn success(&self, number: u8) -> Millis {
        let (code, at) = self.exit(number);
        assert_eq!(code, 0, "{}", self.log);
        at
    }

    pub fn cut(&mut self, links: &[(u8, u8)]) -> &mut Self {
        let links = links.iter().map(|(from, to)| (host(*from), host(*to)));
        self.kernel.network().set_cuts(BTreeSet::from_iter(links));
        self
    }
}

pub fn command(number: u8) -> Command {
    let test = thread::current().name().unwrap().to_owned();
    Command {
        program: env::current_exe().unwrap(),
        args: ["test", &test, "--exact", "--nocapture"]
            .map(String::from)
            .into(),
        env: [("SIMULATED_HOST".to_owned(), number.to_string())].into(),
        host: host(number),
        hostname: format!("host-{number}"),
        files: [("given/file".into(), "text".to_owned())].into(),
        home: None,
        mounts: Vec::new(),
        working_directory: None,
        speed: None,
    }
}
