//! The past of a server: its store forgets, or it is started anew; then it is asked for what was before.

use super::{FakeServer, Op, PodVariant, Precondition, Session};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// What befalls a server's memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Disruption {
    /// etcd forgets all revisions but the newest.
    Compacted,
    /// The API server is stopped and started.
    Restarted,
}

/// A written case: after some requests, that befalls the server, and then it is asked this.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HistoryCase {
    /// One after the other.
    pub past: Vec<Disruption>,
    /// What is asked then.
    pub then: Vec<Op>,
}

/// The pasts that are told.
pub const DISRUPTIONS: [&[Disruption]; 5] = [
    &[],
    &[Disruption::Compacted],
    &[Disruption::Restarted],
    &[Disruption::Compacted, Disruption::Restarted],
    &[Disruption::Restarted, Disruption::Compacted],
];

/// What is asked before: three pods that change, one that goes, a lease, and a list that is read to its first page.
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

/// What is asked after each of them.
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

/// What the fake tells.
pub async fn run_on_fake(case: &HistoryCase) -> Vec<Value> {
    let (mut session, mut server) = (Session::default(), FakeServer::default());
    let mut responses = session.run(&setup_ops(), &mut server).await;
    for disruption in &case.past {
        server.disrupt(*disruption);
    }
    responses.extend(session.run(&case.then, &mut server).await);
    responses
}

/// Pasts that a fake may mistake for others, planted to show that comparing finds them.
pub const PLANTED_BUGS: [(Disruption, &[Disruption]); 4] = [
    (Disruption::Compacted, &[]),
    (Disruption::Restarted, &[]),
    (
        Disruption::Compacted,
        &[Disruption::Compacted, Disruption::Restarted],
    ),
    (Disruption::Restarted, &[Disruption::Compacted]),
];
