//! TCP and names.

use crate::kit::{Run, host, program, runtime};
use std::{
    io::{ErrorKind, Read, Write},
    net::{Shutdown, TcpListener, TcpStream, ToSocketAddrs},
    thread::sleep,
    time::Duration,
};
use tokio::io::AsyncWriteExt;

const SERVER: &str = "server.default.svc:80";
const SECOND: Duration = Duration::from_secs(1);

fn accept() -> TcpStream {
    TcpListener::bind("0.0.0.0:80").unwrap().accept().unwrap().0
}

#[test]
fn bulk_data_passes_between_blocking_and_async_sockets() {
    program(|number| match number {
        1 => runtime().block_on(async {
            let listener = tokio::net::TcpListener::bind("0.0.0.0:80").await.unwrap();
            let (mut stream, peer) = listener.accept().await.unwrap();
            assert_eq!(peer.ip(), host(2));
            let (mut reader, mut writer) = stream.split();
            tokio::io::copy(&mut reader, &mut writer).await.unwrap();
            writer.shutdown().await.unwrap();
        }),
        _ => {
            let data = Vec::from_iter((0..2_000_000_u32).map(|it| (it % 251) as u8));
            let (stream, mut echo) = (TcpStream::connect(SERVER).unwrap(), Vec::new());
            std::thread::scope(|scope| {
                scope.spawn(|| {
                    (&stream).write_all(&data).unwrap();
                    stream.shutdown(Shutdown::Write).unwrap();
                });
                (&stream).read_to_end(&mut echo).unwrap();
            });
            assert!(echo == data);
        }
    });
    for seed in 0..3 {
        let mut run = Run::new(seed, 2);
        assert!(run.finish().success(1) < run.success(2));
    }
}

#[test]
fn nothing_outside_the_simulation_is_reachable() {
    program(|_| {
        let error = |address: &str| TcpStream::connect(address).unwrap_err().kind();
        let port = std::fs::read_to_string("port").unwrap();
        assert_eq!(
            error(&format!("localhost:{port}")),
            ErrorKind::ConnectionRefused
        );
        assert_eq!(error("192.0.2.1:80"), ErrorKind::NetworkUnreachable);
        assert!("unknown.invalid:80".to_socket_addrs().is_err());
    });
    let real = TcpListener::bind("127.0.0.1:0").unwrap();
    let (mut run, mut command) = (Run::new(0, 0), crate::kit::command(1));
    let port = real.local_addr().unwrap().port().to_string();
    command.files.insert("port".into(), port);
    run.kernel.spawn(&command).unwrap();
    run.finish().success(1);
}

#[test]
fn killed_peer_closes_or_resets_its_connection() {
    program(|number| {
        if number == 1 {
            let listener = TcpListener::bind("0.0.0.0:80").unwrap();
            let _streams = [listener.accept(), listener.accept()];
            return sleep(1000 * SECOND);
        }
        let mut stream = TcpStream::connect(SERVER).unwrap();
        if number == 2 {
            return assert_eq!(stream.read(&mut [0]).unwrap(), 0);
        }
        stream.write_all(b"unread").unwrap();
        assert_eq!(
            stream.read(&mut [0]).unwrap_err().kind(),
            ErrorKind::ConnectionReset
        );
        assert_eq!(
            stream.write(b"x").unwrap_err().kind(),
            ErrorKind::BrokenPipe
        );
    });
    let mut run = Run::new(0, 3);
    run.until(5000).kernel.kill(host(1));
    assert!((5001..=5020).contains(&run.finish().success(2)));
    run.success(3);
}

#[test]
fn data_arrives_at_the_first_retransmission_after_a_cut() {
    program(|number| {
        if number == 1 {
            let mut stream = accept();
            for part in ["a", "b", "c"] {
                sleep(2 * SECOND);
                stream.write_all(part.as_bytes()).unwrap();
            }
            return;
        }
        let (mut stream, mut text) = (TcpStream::connect(SERVER).unwrap(), String::new());
        stream.set_read_timeout(Some(10 * SECOND)).unwrap();
        assert_eq!(
            stream.read(&mut [0]).unwrap_err().kind(),
            ErrorKind::WouldBlock
        );
        stream.set_read_timeout(None).unwrap();
        stream.read_to_string(&mut text).unwrap();
        assert_eq!(text, "abc");
    });
    let mut run = Run::new(0, 2);
    run.until(1000).cut(&[(1, 2)]).until(40_000).cut(&[]);
    // The first segment was sent at 2 s, and each retransmission doubles its age.
    assert_eq!(run.finish().success(2) / 1000, 2 + 52);
}

#[test]
fn silent_peer_times_out_as_on_linux() {
    program(|number| {
        if number == 1 {
            let _listener = TcpListener::bind("0.0.0.0:80").unwrap();
            return sleep(100_000 * SECOND);
        }
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.set_keepalive(number == 4).unwrap();
        let runtime = runtime();
        let stream = runtime.block_on(socket.connect((host(1), 80).into()));
        let mut stream = stream.unwrap().into_std().unwrap();
        stream.set_nonblocking(false).unwrap();
        sleep(2 * SECOND);
        let result = match number {
            2 => TcpStream::connect(SERVER).map(drop),
            3 => (stream.write_all(b"x")).and_then(|()| stream.read_exact(&mut [0])),
            _ => stream.read_exact(&mut [0]),
        };
        assert_eq!(result.unwrap_err().kind(), ErrorKind::TimedOut);
    });
    let mut run = Run::new(0, 5);
    run.until(1000)
        .cut(&[(1, 2), (1, 3), (1, 4), (1, 5)])
        .finish();
    assert_eq!([2, 3, 4].map(|it| run.success(it) / 1000), [129, 926, 7875]);
    assert!(
        !run.ends.contains_key(&host(5)),
        "a read alone waits forever"
    );
}

#[test]
fn reset_is_reported_once_to_both_ends() {
    program(|number| {
        let mut stream = match number {
            1 => accept(),
            _ => TcpStream::connect(SERVER).unwrap(),
        };
        assert_eq!(
            stream.read(&mut [0]).unwrap_err().kind(),
            ErrorKind::ConnectionReset
        );
        assert_eq!(stream.read(&mut [0]).unwrap(), 0);
    });
    let mut run = Run::new(0, 2);
    assert!(run.until(5000).kernel.network().reset_connections(host(2)));
    assert_eq!([run.finish().success(1), run.success(2)], [5000; 2]);
    assert!(!run.kernel.network().reset_connections(host(2)));
}

#[test]
fn only_a_packet_reveals_that_the_peer_has_rebooted() {
    program(|number| {
        if number == 1 {
            let _listener = TcpListener::bind("0.0.0.0:80").unwrap();
            return sleep(100_000 * SECOND);
        }
        let mut stream = TcpStream::connect(SERVER).unwrap();
        let result = match number {
            2 => stream.read_exact(&mut [0]),
            3 => stream.write_all(&vec![0; 1 << 20]),
            _ => {
                sleep(100 * SECOND);
                (stream.write_all(b"x")).and_then(|()| stream.read_exact(&mut [0]))
            }
        };
        assert_eq!(result.unwrap_err().kind(), ErrorKind::ConnectionReset);
    });
    let mut run = Run::new(0, 4);
    run.until(1000).kernel.power_off(host(1)).unwrap();
    run.until(90_000)
        .kernel
        .spawn(&crate::kit::command(1))
        .unwrap();
    assert_eq!([3, 4].map(|it| run.finish().success(it) / 1000), [120, 100]);
    assert!(
        !run.ends.contains_key(&host(2)),
        "a read alone waits forever"
    );
}

#[test]
fn blocking_write_takes_all_bytes() {
    program(|_| {
        let listener = TcpListener::bind("[::]:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let streams = ["127.0.0.1", "::1"].map(|ip| TcpStream::connect((ip, port)).unwrap());
        for mut stream in streams {
            let (mut peer, _) = listener.accept().unwrap();
            let reader = std::thread::spawn(move || std::io::copy(&mut peer, &mut std::io::sink()));
            assert_eq!(stream.write(&vec![7; 3 << 20]).unwrap(), 3 << 20);
            drop(stream);
            assert_eq!(reader.join().unwrap().unwrap(), 3 << 20);
        }
    });
    Run::new(0, 1).finish().success(1);
}

#[test]
#[allow(unsafe_code, reason = "std does not list the interfaces")]
fn process_finds_its_own_addresses() {
    program(|_| {
        let probe = std::net::UdpSocket::bind("0.0.0.0:0").unwrap();
        probe.connect("192.0.2.1:53").unwrap();
        assert_eq!(probe.local_addr().unwrap().ip(), host(1));

        let (mut next, mut found) = (std::ptr::null_mut(), Vec::new());
        // SAFETY: The call returns a list whose entries have a name, and an address of their family.
        unsafe {
            assert_eq!(libc::getifaddrs(&raw mut next), 0);
            while let Some(entry) = next.as_ref() {
                let address = entry.ifa_addr.cast::<libc::sockaddr_in>().read_unaligned();
                if i32::from(address.sin_family) == libc::AF_INET {
                    let name = std::ffi::CStr::from_ptr(entry.ifa_name);
                    found.push((name, address.sin_addr.s_addr.to_ne_bytes()));
                }
                next = entry.ifa_next;
            }
        }
        assert_eq!(
            found,
            [(c"lo", [127, 0, 0, 1]), (c"eth0", host(1).octets())]
        );

        let mut results = std::ptr::null_mut();
        // SAFETY: Zero is valid for each hint, and the call returns a list.
        let count = unsafe {
            let mut hints: libc::addrinfo = std::mem::zeroed();
            (hints.ai_flags, hints.ai_socktype) = (libc::AI_PASSIVE, libc::SOCK_STREAM);
            assert_eq!(
                libc::getaddrinfo(
                    std::ptr::null(),
                    c"80".as_ptr(),
                    &raw const hints,
                    &raw mut results
                ),
                0
            );
            std::iter::successors(results.as_ref(), |it| it.ai_next.as_ref()).count()
        };
        assert_eq!(count, 2, "each family has a wildcard");
    });
    Run::new(0, 1).finish().success(1);
}
