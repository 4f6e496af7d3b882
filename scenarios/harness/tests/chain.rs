//! Chain replication: each server logs a request and passes it on. The last one replies.

use partitura::cluster::{Cluster, Context, Operation, Reply, Request, Server, TestError};

struct Link {
    log: Vec<Request>,
}

impl Link {
    fn append(&mut self, cx: &mut Context<Self>, request: Request) {
        self.log.push(request);
        cx.write(request);
        cx.sync();
        if cx.id() < *cx.servers().end() {
            cx.send(cx.id() + 1, self.log.clone());
        } else if let Operation::Read { key: wanted } = request.operation {
            let last = self.log.iter().rev().find_map(|earlier| match earlier.operation {
                Operation::Write { key, value } if key == wanted => Some(value),
                _ => None,
            });
            cx.reply(request.id, Reply::Value(last));
        } else {
            cx.reply(request.id, Reply::Done);
        }
    }
}

impl Server for Link {
    type Message = Vec<Request>;
    type Record = Request;

    fn boot(_: &mut Context<Self>, disk: Vec<Request>) -> Self {
        Self { log: disk }
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        if cx.id() == 1 { self.append(cx, request) } else { cx.redirect(request.id) }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, _from: u64, log: Vec<Request>) {
        for request in log.into_iter().skip(self.log.len()) {
            self.append(cx, request);
        }
    }
}

#[test]
fn the_chain_survives_random_faults() -> Result<(), TestError> {
    let test = Cluster::<Link>::new(3).invariant("logs-are-prefixes", |links| {
        for pair in links.windows(2) {
            assert!(pair[0].log.starts_with(&pair[1].log), "a later server has another log");
        }
    });
    test.run()
}

#[test]
fn the_chain_survives_random_settings_and_late_messages() -> Result<(), TestError> {
    Cluster::<Link>::new(3).seeds(0..20).randomize().run()
}
