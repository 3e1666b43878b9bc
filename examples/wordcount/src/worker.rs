//! A worker: it sends its executor ID to the driver, then counts the text it receives until the
//! driver disconnects.

use crate::{
    wire::{receive, send},
    work::is_space,
};
use socket2::{SockRef, TcpKeepalive};
use std::{collections::HashMap, env, io, net::TcpStream, time::Duration};

/// The time between two probes of an idle connection.
const KEEPALIVE: Duration = Duration::from_secs(15);

pub(crate) fn run() -> io::Result<()> {
    let required_env = |name: &str| {
        let missing = || {
            io::Error::other(format!(
                "{name} is not set: workers must be started by the driver"
            ))
        };
        env::var(name).map_err(|_| missing())
    };
    let mut driver = TcpStream::connect(required_env("EVENKEEL_URL")?)?;
    // If the driver's machine is lost, nothing closes this connection.
    let keepalive = TcpKeepalive::new().with_time(KEEPALIVE);
    SockRef::from(&driver).set_tcp_keepalive(&keepalive.with_interval(KEEPALIVE))?;
    send(
        &mut driver,
        required_env("EVENKEEL_EXECUTOR_ID")?.as_bytes(),
    )?;
    loop {
        let text = match receive(&mut driver) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
            text => text?,
        };
        let mut counts: HashMap<&[u8], u64> = HashMap::new();
        for word in text.split(is_space).filter(|word| !word.is_empty()) {
            *counts.entry(word).or_default() += 1;
        }
        let mut response = Vec::new();
        for (word, count) in counts {
            response.extend_from_slice(format!("{count} ").as_bytes());
            response.extend_from_slice(word);
            response.push(b'\n');
        }
        send(&mut driver, &response)?;
    }
}
