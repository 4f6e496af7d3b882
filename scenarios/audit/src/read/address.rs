//! Validates hosts and ports. No name is resolved.

use std::net::IpAddr;

use partitura::Problem;

use super::line::{Line, is_digits, is_name};
use crate::deployment::Address;

/// The host of all processes on loopback.
pub(super) const LOOPBACK: &str = "127.0.0.1";

/// An IP address in its canonical form, or a name in lower case.
pub(crate) fn valid_host(text: &str) -> Option<String> {
    let bare = text.trim_start_matches('[').trim_end_matches(']');
    let unscoped = match bare.split_once('%') {
        Some((ip, _)) if ip.contains(':') => ip,
        _ => bare,
    };
    if let Ok(ip) = unscoped.parse::<IpAddr>() {
        return Some(ip.to_canonical().to_string());
    }
    let name = text.trim_end_matches('.');
    if !is_name(name) || name.starts_with(['-', '.', '_']) || name.split('.').all(is_digits) {
        return None;
    }
    Some(name.to_ascii_lowercase())
}

pub(crate) fn valid_address(text: &str) -> Option<Address> {
    let (name, number) = text.rsplit_once(':')?;
    Some(Address { host: valid_host(name)?, port: number.parse().ok()? })
}

pub(super) fn host(at: Line<'_>, text: &str) -> Result<String, Problem> {
    valid_host(text).ok_or_else(|| at.invalid("a host must be an IP address or a host name"))
}

pub(super) fn port(at: Line<'_>, text: &str) -> Result<u16, Problem> {
    text.parse().map_err(|_| at.invalid("a port must be a number up to 65535"))
}

pub(super) fn of_parts(at: Line<'_>, name: &str, number: &str) -> Result<Address, Problem> {
    Ok(Address { host: host(at, name)?, port: port(at, number)? })
}

/// `host:port`; Redis writes an IPv6 address without brackets.
pub(super) fn parse(at: Line<'_>, text: &str) -> Result<Address, Problem> {
    let (name, number) =
        text.rsplit_once(':').ok_or_else(|| at.invalid("an address must be `HOST:PORT`"))?;
    of_parts(at, name, number)
}

pub(super) fn is_ip(host: &str) -> bool {
    host.parse::<IpAddr>().is_ok()
}

pub(super) fn is_wildcard(host: &str) -> bool {
    host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())
}

pub(crate) fn is_loopback(host: &str) -> bool {
    matches!(host, "localhost" | "localhost.localdomain" | "ip6-localhost" | "ip6-loopback")
        || host.ends_with(".localhost")
        || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
