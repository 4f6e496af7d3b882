//! Parses the settings of etcd, and the output of `etcdctl member list`.

use partitura::Problem;
use serde_json::Value;

use super::{Member, View};
use crate::deployment::{Address, Kind, Settings};
use crate::read::format::{Format, cells};
use crate::read::layers::Origin;
use crate::read::line::{Line, is_among, is_hex, unquoted};
use crate::read::notes::Notes;
use crate::read::sections::Section;
use crate::read::{address, options};

pub(super) fn views<'a>(
    sections: &[Section<'a>],
    notes: &mut Notes,
) -> Result<Vec<View<'a>>, Problem> {
    let mut views = Vec::new();
    for section in sections {
        match section.format {
            Format::EtcdConf => views.push(configuration(section, notes)?),
            Format::EtcdMembers => views.push(rows(section)?),
            Format::EtcdJson => views.push(json(section)?),
            _ => {}
        }
    }
    Ok(views)
}

fn configuration<'a>(section: &Section<'a>, notes: &mut Notes) -> Result<View<'a>, Problem> {
    let mut view = View { at: section.start(), ..View::default() };
    let mut settings = Settings::new();
    let mut local_listener = None;
    for &at in &section.lines {
        let Some((flag, value)) = at.text.split_once('=') else { continue };
        let value = unquoted(value);
        match flag {
            _ if value.is_empty() => {}
            "name" if value.contains(['{', '$', '<', '%']) => {
                return Err(at.invalid("`name` must be the name of a member"));
            }
            "name" => view.name = Some(value.to_owned()),
            "initial-cluster" => read_initial_cluster(&mut view, at, value)?,
            "initial-cluster-state" => view.has_joined = value == "existing",
            "discovery" | "discovery-srv" => view.has_peers = true,
            "listen-peer-urls" => {
                let is_local = |url: &str| first_url(at, url).is_ok_and(|peer| peer.is_loopback());
                local_listener = value.split(',').all(is_local).then_some(at);
            }
            "advertise-client-urls" => {
                let client = first_url(at, value)?;
                view.client_port = Some(client.port);
                view.host = Some(client.host).filter(|host| !address::is_wildcard(host));
            }
            _ => {
                options::note_unmodeled(Kind::Etcd, flag, value, notes);
                options::store(Kind::Etcd, at, flag, value, &mut settings)?;
            }
        }
    }
    if let Some(name) = &view.name
        && let Some(first) = view.members.first()
        && view.member(name).is_none()
    {
        return Err(first.at.invalid("`initial-cluster` must list the `name` of its own file"));
    }
    if let Some(at) = local_listener
        && view.members.len() > 1
        && view.members.iter().any(|member| !member.peer.is_loopback())
    {
        let what = "the other members cannot reach the loopback in `listen-peer-urls`";
        return Err(at.problem(what, "listen on the address of the host, or on 0.0.0.0"));
    }
    view.host = section.host.map(str::to_owned).or(view.host.take());
    view.settings = Some(settings);
    Ok(view)
}

fn read_initial_cluster<'a>(view: &mut View<'a>, at: Line<'a>, value: &str) -> Result<(), Problem> {
    view.members.clear();
    view.has_peers = true;
    for entry in value.split(',').filter(|entry| !entry.trim().is_empty()) {
        let (name, url) = entry
            .trim()
            .split_once('=')
            .ok_or_else(|| at.invalid("`initial-cluster` must be a list of `NAME=URL`"))?;
        // A member with several URLs has an entry for each.
        if view.member(name).is_none() {
            view.add(Member::new(at, name.to_owned(), first_url(at, url)?))?;
        }
    }
    Ok(())
}

/// The address in the first URL of a list, without a user and a password.
fn first_url(at: Line<'_>, urls: &str) -> Result<Address, Problem> {
    let (_, rest) =
        urls.split_once("://").ok_or_else(|| at.invalid("a URL must be `http://HOST:PORT`"))?;
    let url = rest.split("://").next().unwrap_or_default();
    let endpoint = url.rsplit('@').next().unwrap_or_default();
    let endpoint = endpoint.split([',', '/']).next().unwrap_or_default();
    address::parse(at, unquoted(endpoint.trim_end_matches(']')))
}

/// A member that was added but never started has no name and no client URL.
fn listed<'a>(at: Line<'a>, name: &str, peers: &str, clients: &str) -> Result<Member<'a>, Problem> {
    let peer = first_url(at, peers)?;
    if name.is_empty() {
        return Ok(Member { is_down: true, ..Member::new(at, peer.to_string(), peer) });
    }
    let client_port = if clients.is_empty() { None } else { Some(first_url(at, clients)?.port) };
    Ok(Member { client_port, ..Member::new(at, name.to_owned(), peer) })
}

fn rows<'a>(section: &Section<'a>) -> Result<View<'a>, Problem> {
    let mut view = View { at: section.start(), origin: Origin::Running, ..View::default() };
    let columns = cells(view.at).len();
    for &at in &section.lines {
        let row = cells(at);
        if !row.first().is_some_and(|id| is_hex(id)) {
            continue;
        }
        // Before etcd 3.4, the column of learners does not exist.
        let is_whole =
            row.len() >= columns && row.get(5).is_none_or(|cell| is_among(cell, "true false"));
        let member = match row.as_slice() {
            [_, _, name, peers, clients, ..] if is_whole => listed(at, name, peers, clients)?,
            [_, "unstarted", "", peers] => listed(at, "", peers, "")?,
            _ => return Err(at.truncated("the line of a member lacks its last columns")),
        };
        view.add(Member { is_observer: row.get(5) == Some(&"true"), ..member })?;
    }
    let is_open_table = view.at.text.starts_with('|')
        && !section.lines.iter().any(|line| line.text.starts_with('+'));
    if is_open_table && let Some(last) = view.members.last() {
        return Err(last.at.truncated("the table has no bottom line"));
    }
    Ok(view)
}

fn json<'a>(section: &Section<'a>) -> Result<View<'a>, Problem> {
    let at = section.start();
    let texts: Vec<&str> = section.lines.iter().map(|line| line.text).collect();
    let list: Value = serde_json::from_str(&texts.join("\n")).map_err(|error| {
        let line = section.lines.get(error.line().saturating_sub(1)).copied().unwrap_or(at);
        line.truncated("the member list is not valid JSON")
    })?;
    let mut view = View { at, origin: Origin::Running, has_peers: true, ..View::default() };
    for entry in list["members"].as_array().into_iter().flatten() {
        let name = entry["name"].as_str().unwrap_or_default();
        let peer = entry["peerURLs"][0].as_str().unwrap_or_default();
        let client = entry["clientURLs"][0].as_str().unwrap_or_default();
        let is_observer = entry["isLearner"].as_bool().unwrap_or(false);
        view.add(Member { is_observer, ..listed(at, name, peer, client)? })?;
    }
    Ok(view)
}
