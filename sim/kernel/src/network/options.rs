//! The options of a socket.

use crate::Millis;
use libc::{
    IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SO_LINGER, SO_RCVTIMEO, SO_SNDTIMEO, SOL_SOCKET,
};
use std::collections::BTreeMap;
use syscalls::Errno;

/// The default of `net.core.wmem_max` and of `net.core.rmem_max`.
const MAX_BUFFER: u32 = 212_992;

/// An option's level and name.
pub(crate) type Key = (i32, i32);

/// The values that an integer option accepts.
enum Values {
    Flag,
    Range(i32, i32),
    /// Linux doubles a buffer's size, and then raises it to this minimum.
    Buffer(i32),
}

/// Returns the default and the values of an integer option that is simulated. Those that the network
/// never reads change only the performance on Linux.
fn describe(key: Key) -> Option<(i32, Values)> {
    use Values::{Buffer, Flag, Range};
    Some(match key {
        (SOL_SOCKET, libc::SO_REUSEADDR | libc::SO_REUSEPORT | libc::SO_KEEPALIVE)
        | (SOL_SOCKET, libc::SO_BROADCAST | libc::SO_OOBINLINE)
        | (IPPROTO_TCP, libc::TCP_NODELAY | libc::TCP_CORK | libc::TCP_FASTOPEN_CONNECT)
        | (IPPROTO_IP, libc::IP_BIND_ADDRESS_NO_PORT | libc::IP_RECVERR)
        | (IPPROTO_IPV6, libc::IPV6_V6ONLY) => (0, Flag),
        (IPPROTO_TCP, libc::TCP_QUICKACK) => (1, Flag),
        (SOL_SOCKET, libc::SO_SNDBUF) => (16_384, Buffer(4608)),
        (SOL_SOCKET, libc::SO_RCVBUF) => (131_072, Buffer(2304)),
        (IPPROTO_TCP, libc::TCP_KEEPIDLE) => (7200, Range(1, 32_767)),
        (IPPROTO_TCP, libc::TCP_KEEPINTVL) => (75, Range(1, 32_767)),
        (IPPROTO_TCP, libc::TCP_KEEPCNT) => (9, Range(1, 127)),
        (SOL_SOCKET, libc::SO_PRIORITY)
        | (IPPROTO_TCP, libc::TCP_USER_TIMEOUT | libc::TCP_NOTSENT_LOWAT | libc::TCP_FASTOPEN) => {
            (0, Range(0, i32::MAX))
        }
        (IPPROTO_IP, libc::IP_TOS) | (IPPROTO_IPV6, libc::IPV6_TCLASS) => (0, Range(0, 255)),
        (IPPROTO_IP, libc::IP_TTL) | (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS) => (64, Range(1, 255)),
        _ => return None,
    })
}

#[derive(Clone, Default)]
pub(crate) struct Options {
    numbers: BTreeMap<Key, i32>,
    timeouts: BTreeMap<i32, Millis>,
    /// Whether `close` lingers, and for how many seconds.
    linger: (bool, i32),
}

impl Options {
    /// Returns `None` for an option that is not simulated.
    pub fn set(&mut self, key: Key, value: &[u8]) -> Option<Result<(), Errno>> {
        Some(match key {
            (SOL_SOCKET, SO_LINGER) => fields(value).map(|[is_on, seconds]| {
                self.linger.0 = is_on != [0; 4];
                if self.linger.0 {
                    self.linger.1 = i32::from_ne_bytes(seconds);
                }
            }),
            (SOL_SOCKET, name @ (SO_RCVTIMEO | SO_SNDTIMEO)) => self.set_timeout(name, value),
            _ => {
                let (_, values) = describe(key)?;
                fields(value).and_then(|[number]| {
                    let number = match (values, i32::from_ne_bytes(number)) {
                        (Values::Flag, number) => i32::from(number != 0),
                        (Values::Range(min, max), number) if (min..=max).contains(&number) => {
                            number
                        }
                        (Values::Range(..), _) => return Err(Errno::EINVAL),
                        (Values::Buffer(min), size) => {
                            min.max(2 * MAX_BUFFER.min(size as u32) as i32)
                        }
                    };
                    self.numbers.insert(key, number);
                    Ok(())
                })
            }
        })
    }

    fn set_timeout(&mut self, name: i32, value: &[u8]) -> Result<(), Errno> {
        let [seconds, micros] = fields(value)?.map(u64::from_ne_bytes);
        match (seconds, micros) {
            (_, 1_000_000..) => return Err(Errno::EDOM),
            (0, 0) => self.timeouts.remove(&name),
            _ => {
                let millis = (seconds as i64).max(0).saturating_mul(1000) as u64;
                self.timeouts.insert(name, millis + micros.div_ceil(1000))
            }
        };
        Ok(())
    }

    /// Returns `None` for an option that is not simulated.
    pub fn get(&self, key: Key) -> Option<Vec<u8>> {
        Some(match key {
            (SOL_SOCKET, SO_LINGER) => [self.linger.0.into(), self.linger.1]
                .map(i32::to_ne_bytes)
                .concat(),
            (SOL_SOCKET, name @ (SO_RCVTIMEO | SO_SNDTIMEO)) => {
                let millis = self.timeout(name).unwrap_or(0);
                [millis / 1000, millis % 1000 * 1000]
                    .map(u64::to_ne_bytes)
                    .concat()
            }
            _ => self.number(key)?.to_ne_bytes().to_vec(),
        })
    }

    /// Returns the value of `SO_RCVTIMEO` or of `SO_SNDTIMEO`.
    pub fn timeout(&self, name: i32) -> Option<Millis> {
        self.timeouts.get(&name).copied()
    }

    fn number(&self, key: Key) -> Option<i32> {
        let (default, _) = describe(key)?;
        Some(self.numbers.get(&key).copied().unwrap_or(default))
    }

    pub(super) fn tcp(&self, name: i32) -> u64 {
        self.number((IPPROTO_TCP, name)).unwrap_or(0) as u64
    }

    pub fn is_set(&self, level: i32, name: i32) -> bool {
        self.number((level, name)).is_some_and(|it| it != 0)
    }

    pub(super) fn enable(&mut self, level: i32, name: i32) {
        self.numbers.insert((level, name), 1);
    }

    pub(super) fn resets_on_close(&self) -> bool {
        self.linger == (true, 0)
    }
}

/// Splits an option's value into `N` fields of the same size.
fn fields<const N: usize, const SIZE: usize>(value: &[u8]) -> Result<[[u8; SIZE]; N], Errno> {
    let (fields, _) = value.as_chunks();
    fields.first_chunk().copied().ok_or(Errno::EINVAL)
}
