//! Parses the output of `INFO` and `CLUSTER INFO`.

use partitura::Problem;

use super::reply::Record;
use super::source::{Monitor, Peer, Source, Upstream};
use crate::deployment::Kind;
use crate::read::layers::Origin;
use crate::read::line::Line;
use crate::read::sections::Section;
use crate::read::{address, options};

pub(super) fn parse<'a>(section: &Section<'a>) -> Result<Source<'a>, Problem> {
    let mut info = Record::default();
    for &line in &section.lines {
        if let Some((name, text)) = line.text.split_once(':') {
            info.insert(name, Line { text, ..line });
        }
    }
    let mut source = Source::new(section, Origin::Status);
    source.id = info.get("run_id").map(|id| id.text);
    source.port = info.get("tcp_port").map(|at| address::port(at, at.text)).transpose()?;
    source.is_cluster = info.get("cluster_enabled").is_some_and(|value| value.text == "1");
    source.slots_assigned = info.count("cluster_slots_assigned").ok();
    if info.get("sentinel_masters").is_some() {
        source.is_sentinel = true;
        for index in 0..info.count("sentinel_masters")? {
            source.monitors.push(monitor(info.require(&format!("master{index}"))?)?);
        }
    } else if info.get("role").is_some() || info.get("connected_replicas").is_some() {
        read_replication(&mut source, &info)?;
    }
    Ok(source)
}

fn read_replication<'a>(source: &mut Source<'a>, info: &Record<'a>) -> Result<(), Problem> {
    let role = info.require("role")?;
    let master = match options::canonical(role.text).as_str() {
        "master" => None,
        "replica" => Some(info.address("master_host", "master_port")?),
        _ => return Err(role.invalid("`role` must be `master` or `slave`")),
    };
    source.upstream = Some(Upstream { at: role, master });
    if let Some(at) = info.get("replica_priority") {
        options::store(Kind::Replication, at, "replica-priority", at.text, &mut source.settings)?;
    }
    for index in 0..info.count("connected_replicas")? {
        let replica = attributes(info.require(&format!("replica{index}"))?);
        // Without the field that follows it, the port may be cut.
        replica.require("state")?;
        source.replicas.push(Peer::new(replica.address("ip", "port")?));
    }
    Ok(())
}

fn monitor(at: Line<'_>) -> Result<Monitor<'_>, Problem> {
    let record = attributes(at);
    let sentinel_count = record.count("sentinels")?;
    let mut master = Peer::new(address::parse(at, record.require("address")?.text)?);
    master.is_down = record.require("status")?.text != "ok";
    let monitor = Monitor::new(at, record.require("name")?.text, master)?;
    Ok(Monitor { replica_count: record.count("replicas")?, sentinel_count, ..monitor })
}

/// `ip=192.0.2.1,port=6379`.
fn attributes(line: Line<'_>) -> Record<'_> {
    let mut record = Record { end: line, ..Record::default() };
    for (name, text) in line.text.split(',').filter_map(|pair| pair.split_once('=')) {
        record.insert(name, Line { text, ..line });
    }
    record
}
