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
fn cut_holds_data_until_it_heals() {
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
    run.until(1000).cut(&[(1, 2)]).until(60_000).cut(&[]);
    assert_eq!(run.finish().success(2), 60_000);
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
    assert_eq!([2, 3, 4].map(|it| run.success(it) / 1000), [129, 926, 7876]);
    assert!(
        !run.ends.contains_key(&host(5)),
        "a read alone waits forever"
    );
}
