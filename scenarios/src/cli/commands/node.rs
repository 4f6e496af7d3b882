//! `partitura node`: writes a scenario for an external program and runs it. All other commands take
//! that file.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use clap::builder::PossibleValuesParser;
use clap::value_parser;
use history_checkers::Isolation;
use partitura::document::{Problem, compact};
use partitura::file::EXTERNAL;
use partitura::run::prepare;
use serde_json::{Value, json};
use sim_engine::Duration;

use crate::cli::answer::{Answer, UNMET, io_problem};
use crate::cli::args::{Format, RunArguments};
use crate::cli::commands::run;
use crate::cli::{command, files, folder};
use crate::external::{Clock, SERVICES, Workload, of_workload};
use crate::scenario::Scenario;

/// The kinds of random faults that affect any program.
const FAULTS: [&str; 9] =
    ["partition", "cut", "loss", "burst-loss", "delay", "reorder", "duplicate", "crash", "pause"];

#[derive(Debug, clap::Args)]
#[command(mut_arg("name", |it| it.hide(true).index(1)), mut_arg("scenario", |it| it.hide(true)))]
#[command(mut_arg("system", |it| it.hide(true)), mut_arg("mutant", |it| it.hide(true)))]
pub(crate) struct NodeArguments {
    /// Program that speaks Maelstrom's protocol on stdin and stdout
    #[arg(long, value_name = "FILE")]
    bin: String,
    /// Requests that the program serves
    #[arg(long, short, value_enum, value_name = "NAME")]
    workload: Workload,
    /// Number of servers
    #[arg(long, alias = "node-count", value_name = "N", default_value_t = 3)]
    #[arg(value_parser = value_parser!(u64).range(1..=100))]
    nodes: u64,
    /// Number of clients [default: one for each server, for lin-kv two; at least 2]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=400))]
    clients: Option<u64>,
    /// Requests per second, of all clients together
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = value_parser!(u64).range(1..=100_000))]
    rate: u64,
    /// Duration of the requests and faults
    #[arg(long, alias = "time-limit", value_name = "TIME", default_value = "5s")]
    #[arg(value_parser = time)]
    duration: Duration,
    /// Time without faults before the final requests
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = time)]
    convergence: Duration,
    /// Random faults, separated by commas [without a value: partition,loss,delay,pause]
    #[arg(long, alias = "nemesis", value_name = "KINDS", value_delimiter = ',', num_args = 0..=1)]
    #[arg(value_parser = FAULTS, default_missing_value = "partition,loss,delay,pause")]
    chaos: Vec<String>,
    /// Make a service a node, so that faults affect it and figures show it; repeatable
    #[arg(long = "service", value_name = "NAME", value_parser = SERVICES, value_delimiter = ',')]
    services: Vec<String>,
    /// Isolation level that transactions must have [default: strict-serializable]
    #[arg(long, alias = "consistency-models", value_name = "LEVEL")]
    #[arg(value_parser = PossibleValuesParser::new(Isolation::ALL.map(|(name, _)| name)))]
    isolation: Option<String>,
    /// Time of the program: wall, simulated (no timers of its own) or auto [default: auto]
    #[arg(long, value_enum, hide_possible_values = true)]
    clock: Option<Clock>,
    /// Scenario file to write [default: partitura-out/PROGRAM-WORKLOAD.json]
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    #[command(flatten)]
    run: RunArguments,
    /// Arguments of the program
    #[arg(index = 2, last = true, value_name = "ARGS")]
    args: Vec<String>,
}

/// A number without a unit is in seconds, as for Maelstrom.
fn time(word: &str) -> Result<Duration, String> {
    let time = word.parse().or_else(|_| format!("{word}s").parse()).ok();
    time.filter(|time| (Duration::millis(500)..=Duration::secs(3_600)).contains(time))
        .ok_or_else(|| "must be a time from 500ms to 3600s".to_owned())
}

pub(crate) fn answer(arguments: &NodeArguments) -> Result<Answer, Problem> {
    if let Some(word) = arguments.run.argument() {
        let hint = "arguments of the program follow `--`".to_owned();
        return Err(Problem::new(format!("unexpected argument `{word}`")).hint(hint));
    }
    let usual = || folder::of_run(&arguments.name(), &[], None).with_extension("json");
    let file = arguments.save.clone().unwrap_or_else(usual);
    let origin = file.display().to_string();
    // The file does not exist yet, so that a position in it would not help.
    let unplaced = |problem: Problem| Problem::new(problem.what).hint(problem.hint);
    let scenario = Scenario::parse(&origin, &compact(&arguments.scenario())).map_err(unplaced)?;
    let scenario = scenario.with_sets(&arguments.run.sets)?;
    prepare(&scenario, EXTERNAL, None).map_err(unplaced)?;
    let is_saved = arguments.save.is_some() || !arguments.run.no_files;
    if is_saved {
        let mut all = files::Files::default();
        all.add(file.file_name().unwrap_or_default(), compact(scenario.value()));
        let folder = Path::new(".").join(file.parent().unwrap_or(&file));
        all.write(&folder).map_err(|error| io_problem(&file, &error))?;
    }
    let options = RunArguments { sets: Vec::new(), ..arguments.run.clone() };
    let mut answer = run::answer_for(&scenario, &options)?;
    if options.format == Format::Text {
        let (file, seed) = (command::quoted(&origin), options.seed.unwrap_or(scenario.seed()));
        let next = match answer.code {
            _ if !is_saved => format!("`--save {file}` writes the scenario that repeats this run"),
            UNMET => format!("`partitura shrink {file} --seed {seed}` minimizes a violation"),
            _ => format!("`partitura sweep {file} --seeds 20` runs more seeds"),
        };
        let _infallible = writeln!(answer.notes, "hint: {next}");
    }
    Ok(answer)
}

impl NodeArguments {
    fn name(&self) -> String {
        let stem = Path::new(&self.bin).file_stem().unwrap_or_default().to_string_lossy();
        let name = format!("{stem:.30}-{}", self.workload).to_ascii_lowercase();
        let words = name.split(|c: char| !c.is_ascii_alphanumeric());
        words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-")
    }

    fn clients(&self) -> u64 {
        let each = if self.workload == Workload::LinKv { 2 } else { 1 };
        self.clients.unwrap_or((self.nodes * each).max(2))
    }

    /// Requests and faults, then the time for convergence, then the final requests.
    fn scenario(&self) -> Value {
        let calm = if self.chaos.is_empty() { Duration::ZERO } else { self.duration };
        // After a timeout, clients first send the requests that have become due meanwhile.
        let catch_up = Duration::millis(if self.chaos.is_empty() { 500 } else { 1_500 });
        let last = if self.workload.converges() { self.duration + catch_up } else { calm };
        let finals = self.duration.max(last + self.convergence);
        let end = finals + Duration::millis(2_200);
        let within = Duration::nanos(end.as_nanos() - calm.as_nanos());
        let program = Path::new(&self.bin).file_name().unwrap_or_default().to_string_lossy();
        let faults = if self.chaos.is_empty() { "without faults" } else { "under random faults" };
        let holds: Vec<_> = of_workload(self.workload).iter().map(|info| info.name).collect();
        let mut scenario = json!({
            "format": 2,
            "name": self.name(),
            "family": EXTERNAL,
            "title": format!("{program:.40}: {} {faults}", self.workload),
            "lesson": "Each server is a process of the program. The client history is checked.",
            "systems": [{ "name": EXTERNAL, "protocol": EXTERNAL, "config": self.config() }],
            "nodes": self.node_list(),
            "network": { "delay": { "uniform": { "min": "1ms", "max": "5ms" } } },
            "duration": end,
            "workload": self.requests(finals),
            "expect": { "holds": holds },
        });
        if self.chaos.is_empty() {
            let recover = json!({ "recover": { "nodes": "all nodes", "within": within } });
            scenario["steps"] = json!([{ "at": "0s", "do": recover }]);
        } else {
            scenario["chaos"] = json!({
                "from": "200ms",
                "until": calm,
                "kinds": self.chaos,
                "every": { "min": "100ms", "max": "800ms" },
                "lasts": { "min": "100ms", "max": Duration::millis(calm.as_millis() / 2 + 500) },
                "down_max": ((self.nodes - 1) / 2).max(1),
                "within": within,
            });
        }
        scenario
    }

    fn config(&self) -> Value {
        let fields = [
            ("bin", json!(self.bin)),
            ("args", json!(Some(&self.args).filter(|args| !args.is_empty()))),
            ("workload", json!(self.workload)),
            ("isolation", json!(self.isolation)),
            ("clock", json!(self.clock)),
            ("convergence", json!(self.convergence)),
        ];
        fields.into_iter().filter(|(_, value)| !value.is_null()).collect()
    }

    fn node_list(&self) -> Value {
        let servers = json!({ "count": self.nodes, "prefix": "n", "role": { "server": {} } });
        let clients = json!({ "count": self.clients(), "prefix": "c", "role": { "client": {} } });
        let service = |name| json!({ "name": name, "role": { "service": {} } });
        std::iter::once(servers).chain(self.services.iter().map(service)).chain([clients]).collect()
    }

    fn requests(&self, finals: Duration) -> Value {
        let (keys, mix): (&[&str], _) = match self.workload {
            Workload::Echo => (&["echo"], json!({ "echo": 1 })),
            Workload::UniqueIds => (&["id"], json!({ "generate": 1 })),
            Workload::Broadcast => (&["messages"], json!({ "broadcast": 1, "read": 1 })),
            Workload::GSet => (&["set"], json!({ "add": 1, "read": 1 })),
            Workload::GCounter => (&["counter"], json!({ "increase": 1, "read": 1 })),
            Workload::PnCounter => {
                (&["counter"], json!({ "increase": 1, "decrease": 1, "read": 1 }))
            }
            Workload::LinKv => (&["0", "1", "2"], json!({ "read": 1, "write": 2, "cas": 1 })),
            Workload::TxnRwRegister => (&["1", "2", "3", "4"], json!({ "txn-write": 1 })),
            Workload::TxnListAppend => (&["1", "2", "3", "4"], json!({ "txn-append": 1 })),
            Workload::Kafka => (
                &["1", "2", "3"],
                json!({ "send": 5, "poll": 3, "commit-offsets": 1, "list-offsets": 1 }),
            ),
        };
        let final_mix = match self.workload {
            Workload::Kafka => json!({ "poll": 1 }),
            workload if workload.converges() => json!({ "read": 1 }),
            _ => mix.clone(),
        };
        let load = |from: Duration, until: Duration, mean: u64, mix: Value| {
            let [min, max] = [mean / 10, mean * 19 / 10].map(Duration::micros);
            let every = json!({ "uniform": { "min": min, "max": max } });
            json!({
                "clients": "client", "from": from, "until": until, "every": every,
                "keys": keys, "mix": mix,
            })
        };
        // Programs rely on all servers having finished `init`, which can involve services.
        let start = Duration::millis(50);
        let interval = 1_000_000 * self.clients() / self.rate;
        let mut loads = vec![
            load(start, self.duration, interval, mix),
            load(finals, finals + Duration::millis(400), 80_000, final_mix),
        ];
        if self.workload == Workload::LinKv && self.clients() >= 2 * self.nodes {
            // An isolated leader blocks the clients that write. Only others see its stale reads.
            let names = |from, to| (from..=to).map(|number| format!("c{number}")).collect();
            let writers = self.clients() - self.nodes;
            loads.push(load(start, self.duration, interval, json!({ "read": 1 })));
            loads[0]["clients"] = names(1, writers);
            loads[2]["clients"] = names(writers + 1, self.clients());
        }
        loads.into()
    }
}
