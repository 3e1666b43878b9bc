//! Sequences on connections between two hosts, whose link is cut for a while.
//!
//! On Linux, each host is a thread with its own network namespace. A cut gives a host a wrong hardware
//! address for its peer, which then drops the packets. All connections of a batch share the cut.

use super::{
    BATCH_SIZE,
    sequence::{Sequence, call},
    sockets::set_option,
};
use crate::kit::{Run, host};
use libc::{IPPROTO_TCP, SOL_SOCKET};
use std::{
    env,
    net::{TcpListener, TcpStream},
    ops::Range,
    os::fd::{AsRawFd as _, IntoRawFd as _},
    process::{self, Command},
    sync::Barrier,
    thread,
    time::{Duration, Instant},
};

/// The times of the cut, in milliseconds.
const CUT: Range<u64> = 300..3400;
/// When each host makes calls. What the hosts send during the cut is sent again for the last time within
/// it at about 2.7 s, and first after it at about 4.3 s, so no step is near a retransmission.
const STEPS: [[u64; 5]; 2] = [
    [900, 3700, 5000, 5600, 6200],
    [1100, 3800, 5300, 5900, 6300],
];
/// The steps at which the hosts send nothing, because the peer has yet to retransmit.
const QUIET_STEP: usize = 1;

/// Returns the hosts whose packets are dropped.
fn muted(seeds: &Range<u64>) -> &'static [u8] {
    [&[1, 2][..], &[1], &[2]][(seeds.start / BATCH_SIZE % 3) as usize]
}

/// Cuts and heals the simulated link.
pub fn apply(run: &mut Run, seeds: &Range<u64>) {
    let links = Vec::from_iter(muted(seeds).iter().map(|it| (*it, 3 - it)));
    let start = SIMULATED_START.as_millis() as u64;
    run.until(start + CUT.start)
        .cut(&links)
        .until(start + CUT.end)
        .cut(&[]);
}

/// The time by which the simulated hosts have connected.
const SIMULATED_START: Duration = Duration::from_secs(60);

fn ip(arguments: &str) {
    let status = Command::new("ip").args(arguments.split(' ')).status();
    assert!(status.unwrap().success(), "ip {arguments}");
}

pub fn run(seeds: Range<u64>) {
    if let Ok(number) = env::var("SIMULATED_HOST") {
        let (number, start) = (number.parse().unwrap(), Instant::now() + SIMULATED_START);
        let streams = connect(number, &seeds, || thread::sleep(Duration::from_secs(1)));
        sleep_until(start);
        return play(number, seeds, streams);
    }
    let barrier = Barrier::new(2);
    let on_linux = |number: u8| {
        if number == 2 {
            call!(unshare(libc::CLONE_NEWNET)).unwrap();
            ip(&format!(
                "link add link2 type veth peer name link1 netns {}",
                process::id()
            ));
        }
        barrier.wait();
        ip(&format!(
            "link set link{number} address 02:00:00:00:00:0{number} up"
        ));
        ip(&format!("address add {}/24 dev link{number}", host(number)));
        let peer = 3 - number;
        let send_to = |last: u8| {
            ip(&format!(
                "neighbor replace {} lladdr 02:00:00:00:00:0{last} dev link{number}",
                host(peer)
            ));
        };
        send_to(peer);
        let streams = connect(number, &seeds, || _ = barrier.wait());
        barrier.wait();
        let start = Instant::now();
        thread::scope(|scope| {
            if muted(&seeds).contains(&number) {
                scope.spawn(|| {
                    for (at, last) in [(CUT.start, 9), (CUT.end, peer)] {
                        sleep_until(start + Duration::from_millis(at));
                        send_to(last);
                    }
                });
            }
            play(number, seeds.clone(), streams);
        });
    };
    thread::scope(|scope| drop([1, 2].map(|number| scope.spawn(move || on_linux(number)))));
}

fn sleep_until(time: Instant) {
    thread::sleep(time.saturating_duration_since(Instant::now()));
}

/// Returns a connection for each seed. The client goes on after `until_listening`.
fn connect(number: u8, seeds: &Range<u64>, until_listening: impl Fn()) -> Vec<TcpStream> {
    let listener = (number == 1).then(|| TcpListener::bind((host(1), 7000)).unwrap());
    // The queue holds all connections, so that no request is repeated.
    listener
        .iter()
        .for_each(|it| _ = call!(listen(it.as_raw_fd(), 4096)));
    until_listening();
    Vec::from_iter(seeds.clone().map(|_| match &listener {
        Some(listener) => listener.accept().unwrap().0,
        None => TcpStream::connect((host(1), 7000)).unwrap(),
    }))
}

fn play(number: u8, seeds: Range<u64>, streams: Vec<TcpStream>) {
    let start = Instant::now();
    let mut sequences = Vec::from_iter(seeds.zip(streams).map(|(seed, stream)| {
        let mut it = Sequence::new(2 * seed + u64::from(number) - 1);
        stream.set_nodelay(true).unwrap();
        stream.set_nonblocking(true).unwrap();
        it.open.push(stream.into_raw_fd());
        it.note("host", number);
        it
    }));
    for (step, at) in STEPS[usize::from(number) - 1].into_iter().enumerate() {
        sleep_until(start + Duration::from_millis(at));
        for it in &mut sequences {
            if let Some(&fd) = it.open.first() {
                act(it, fd, step);
            }
        }
    }
    // The peer's last step must not see these connections close.
    thread::sleep(Duration::from_millis(500));
    sequences.into_iter().for_each(Sequence::finish);
}

fn act(it: &mut Sequence, fd: i32, step: usize) {
    let mut entry = libc::pollfd {
        fd,
        events: libc::POLLIN | libc::POLLRDHUP,
        revents: 0,
    };
    call!(poll(&raw mut entry, 1, 0)).unwrap();
    it.note(format!("step {step}: poll"), entry.revents);
    let mut buffer = [0_u8; 100];
    match it.rng.u8(..if step == QUIET_STEP { 2 } else { 10 }) {
        0 => {}
        1 | 2 => it.note("read", call!(read(fd, buffer.as_mut_ptr().cast(), 100))),
        3..6 => it.note("write", call!(write(fd, buffer.as_ptr().cast(), 10))),
        6 => it.note("shutdown", call!(shutdown(fd, libc::SHUT_WR))),
        7 | 8 => {
            let seconds = it.pick(&[None, Some(0)]);
            seconds.map(|it| set_option(fd, (SOL_SOCKET, libc::SO_LINGER), &[1, it]));
            it.open.clear();
            it.note(
                format!("close with the linger time {seconds:?}"),
                call!(close(fd)),
            );
        }
        // The first probe is lost, so the connection ends during the cut.
        _ if step == 0 => {
            for name in [libc::TCP_KEEPIDLE, libc::TCP_KEEPINTVL, libc::TCP_KEEPCNT] {
                set_option(fd, (IPPROTO_TCP, name), &[1]).unwrap();
            }
            it.note(
                "keepalive",
                set_option(fd, (SOL_SOCKET, libc::SO_KEEPALIVE), &[1]),
            );
        }
        _ => {}
    }
}
