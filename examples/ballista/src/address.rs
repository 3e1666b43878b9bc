//! Addresses that work with both IPv4 and IPv6.

use std::net::{IpAddr, SocketAddr};

/// Parses `IP:PORT`. Brackets are allowed around either kind of address, so that a manifest can use
/// `[$(POD_IP)]:50050` in any cluster.
pub(crate) fn parse(text: &str) -> Result<SocketAddr, String> {
    let parsed = text
        .parse()
        .or_else(|_| text.replace(['[', ']'], "").parse());
    parsed.map_err(|_| "expected IP:PORT or [IP]:PORT".to_owned())
}

/// Formats `ip` as a host for Ballista, which appends a colon and the port to it.
pub(crate) fn host(ip: IpAddr) -> String {
    match ip {
        IpAddr::V4(ip) => ip.to_string(),
        IpAddr::V6(ip) => format!("[{ip}]"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pod_address_of_either_family_becomes_a_valid_host() {
        for text in ["[10.0.0.7]:50050", "10.0.0.7:50050", "[fd00::7]:50050"] {
            let address = parse(text).expect("an address");
            assert_eq!(format!("{}:50050", host(address.ip())).parse(), Ok(address));
        }
        assert!(parse("fd00::7").is_err());
    }
}
