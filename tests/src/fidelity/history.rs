//! Cases in which a server loses history, through an etcd compaction or a restart, and is then
//! asked about earlier revisions.

use super::{Op, PodVariant, Precondition, ServedFake, Session};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// An event that discards some of a server's history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Disruption {
    /// etcd discards all revisions except the newest.
    Compacted,
    /// The API server is stopped and started.
    Restarted,
}

/// A fixed test case: after the setup requests, the server is disrupted and then receives more
/// requests.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HistoryCase {
    /// The disruptions, in order.
    pub past: Vec<Disruption>,
    /// The requests sent afterwards.
    pub then: Vec<Op>,
}

/// The sequences of disruptions that are tested.
pub const DISRUPTIONS: [&[Disruption]; 5] = [
    &[],
    &[Disruption::Compacted],
    &[Disruption::Restarted],
    &[Disruption::Compacted, Disruption::Restarted],
    &[Disruption::Restarted, Disruption::Compacted],
];

/// Returns the setup requests: three pods are created, two are changed and one is deleted, a lease
/// is created, and the first page of a list is read.
#[must_use]
pub fn setup_ops() -> Vec<Op> {
    let label = |pod, value: &str| Op::Label {
        pod,
        key: "tier".to_owned(),
        value: Some(value.to_owned()),
        uid: Precondition::None,
        revision: Precondition::None,
    };
    let create = |pod, like| Op::Create { pod, variant: like };
    vec![
        create(0, PodVariant::LabelledA),
        create(1, PodVariant::LabelledB),
        create(2, PodVariant::Plain),
        Op::CreateLease(0),
        label(0, "x"),
        label(2, "y"),
        Op::Delete {
            pod: 1,
            uid: Precondition::None,
            revision: Precondition::None,
            grace: Some(0),
        },
        Op::List {
            selector: 0,
            limit: 1,
        },
    ]
}

/// Returns the request sequences that are sent after each sequence of disruptions.
#[must_use]
pub fn follow_up_ops() -> Vec<Vec<Op>> {
    let watch = |selector, back| vec![Op::Watch { selector, back }];
    let known = Precondition::Known;
    let create = Op::Create {
        pod: 3,
        variant: PodVariant::LabelledA,
    };
    vec![
        watch(0, 0),
        watch(0, 1),
        watch(0, 4),
        watch(1, 2),
        vec![
            create.clone(),
            Op::Watch {
                selector: 0,
                back: 1,
            },
        ],
        vec![Op::More, Op::More],
        vec![create, Op::More],
        vec![
            Op::List {
                selector: 0,
                limit: 1,
            },
            Op::More,
        ],
        vec![
            Op::Label {
                pod: 0,
                key: "app".to_owned(),
                value: None,
                uid: known,
                revision: known,
            },
            Op::Delete {
                pod: 2,
                uid: known,
                revision: known,
                grace: None,
            },
        ],
        vec![
            Op::ReplaceLease {
                lease: 0,
                uid: known,
                revision: known,
                holder: 1,
            },
            Op::Get(1),
        ],
    ]
}

/// Runs `case` on the fake cluster, through its HTTP API, and returns the normalized responses.
pub async fn run_on_fake(case: &HistoryCase) -> Vec<Value> {
    let (mut session, mut server) = (Session::default(), ServedFake::default());
    let mut responses = session.run(&setup_ops(), &mut server).await;
    for disruption in &case.past {
        server.disrupt(*disruption);
    }
    responses.extend(session.run(&case.then, &mut server).await);
    responses
}

/// Planted bugs, each replacing a disruption with a wrong sequence, which show that the comparison
/// detects such mistakes.
pub const PLANTED_BUGS: [(Disruption, &[Disruption]); 4] = [
    (Disruption::Compacted, &[]),
    (Disruption::Restarted, &[]),
    (
        Disruption::Compacted,
        &[Disruption::Compacted, Disruption::Restarted],
    ),
    (Disruption::Restarted, &[Disruption::Compacted]),
];
