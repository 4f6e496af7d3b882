//! Logs with offsets: one history for each anomaly, and what is allowed.

use history_checkers::{Completion, KafkaCall, KafkaOperation, check_kafka};

fn ok(call: KafkaCall) -> KafkaOperation {
    KafkaOperation { client: 0, completion: Completion::Ok(0), call }
}

fn send(offset: i64, message: i64) -> KafkaOperation {
    ok(KafkaCall::Send { key: "k".into(), message, offset: Some(offset) })
}

fn poll(from: i64, pairs: &[(i64, i64)]) -> KafkaOperation {
    let messages = [("k".into(), pairs.to_vec())].into();
    ok(KafkaCall::Poll { offsets: [("k".into(), from)].into(), messages })
}

fn list(offset: i64) -> KafkaOperation {
    ok(KafkaCall::ListCommittedOffsets([("k".into(), offset)].into()))
}

#[test]
fn sparse_offsets_stale_results_and_unknown_sends_are_allowed() {
    let unknown = |message| KafkaOperation { completion: Completion::Unknown, ..send(0, message) };
    let history = [
        send(10, 1),
        KafkaOperation { client: 1, ..send(5, 2) },
        unknown(3),
        unknown(4),
        poll(0, &[]),
        poll(0, &[(5, 2)]),
        poll(6, &[(10, 1), (12, 4)]),
        ok(KafkaCall::CommitOffsets([("k".into(), 10)].into())),
        list(11),
        list(0),
    ];
    assert_eq!(check_kafka(&history), Ok(()));
}

#[test]
fn each_anomaly_is_found_with_its_witnesses() {
    let failed = KafkaOperation { completion: Completion::Failed, ..send(0, 9) };
    for (name, witnesses, rest) in [
        ("inconsistent-offsets", &[1, 2][..], vec![send(3, 9)]),
        ("duplicate", &[1, 2], vec![poll(4, &[(4, 8)])]),
        ("garbage-read", &[2], vec![poll(4, &[(4, 9)])]),
        ("G1a", &[3, 2], vec![failed, poll(4, &[(4, 9)])]),
        ("nonmonotonic-send", &[1, 2], vec![send(2, 9)]),
        ("nonmonotonic-poll", &[2], vec![poll(0, &[(3, 8), (1, 7)])]),
        ("nonmonotonic-poll", &[2], vec![poll(2, &[(1, 7), (3, 8)])]),
        ("lost-write", &[2, 0], vec![poll(0, &[(3, 8)])]),
        ("poll-skip", &[3, 1], vec![send(4, 9), poll(0, &[(1, 7), (4, 9)]), poll(2, &[(3, 8)])]),
        ("committed-offset-skip", &[2, 0], vec![list(3)]),
    ] {
        let anomaly = check_kafka(&[vec![send(1, 7), send(3, 8)], rest].concat()).unwrap_err();
        assert_eq!((anomaly.name, &anomaly.witnesses[..]), (name, witnesses));
    }
}
