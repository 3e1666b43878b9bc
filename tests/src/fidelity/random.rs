//! Generates random requests. They use few objects, so that they often affect each other.

use super::{Op, PodStage, PodVariant, Precondition};
use proptest::{collection::vec, option, prelude::*, sample::select};

const PODS: std::ops::Range<u8> = 0..3;

fn precondition() -> impl Strategy<Value = Precondition> {
    use Precondition::{Known, None, Wrong};
    prop_oneof![4 => Just(None), 2 => Just(Known), 1 => Just(Wrong)]
}

fn pod_variant() -> impl Strategy<Value = PodVariant> {
    let good = select(vec![
        PodVariant::Plain,
        PodVariant::LabelledA,
        PodVariant::LabelledB,
        PodVariant::Held,
        PodVariant::Grace(0),
        PodVariant::Grace(60),
        PodVariant::Memory(64),
    ]);
    let bad = select(vec![
        PodVariant::Grace(-5),
        PodVariant::NameInCapitals,
        PodVariant::NoContainers,
        PodVariant::NoImage,
        PodVariant::DuplicateContainerName,
        PodVariant::UnknownField,
        PodVariant::LabelWithSpaces,
        PodVariant::RequestAboveLimit,
        PodVariant::OtherNamespace,
        PodVariant::WithRevision,
    ]);
    prop_oneof![12 => good, 1 => bad]
}

fn pod_op() -> impl Strategy<Value = Op> {
    let grace = || option::of(select(vec![0, 30, 300]));
    let value = || option::of(select(vec!["a".to_owned(), "b".into(), "a b".into()]));
    let key = || select(vec!["app".to_owned(), "tier".into(), "example.org/".into()]);
    let stage = prop_oneof![
        Just(PodStage::Waiting),
        Just(PodStage::Running),
        select(vec![0, 137]).prop_map(PodStage::Terminated),
    ];
    prop_oneof![
        6 => (PODS, pod_variant()).prop_map(|(pod, variant)| Op::Create { pod, variant }),
        1 => PODS.prop_map(Op::Get),
        5 => (PODS, precondition(), precondition(), grace())
            .prop_map(|(pod, uid, revision, grace)| Op::Delete { pod, uid, revision, grace }),
        3 => (PODS, key(), value(), precondition(), precondition())
            .prop_map(|(pod, key, value, uid, revision)| Op::Label { pod, key, value, uid, revision }),
        1 => (PODS, value()).prop_map(|(pod, value)| Op::Annotate { pod, value }),
        2 => (PODS, 0..3u8).prop_map(|(pod, finalizers)| Op::Hold { pod, finalizers }),
        3 => (PODS, 0..2u8).prop_map(|(pod, node)| Op::Bind { pod, node }),
        3 => (PODS, stage).prop_map(|(pod, stage)| Op::Status { pod, stage }),
        1 => PODS.prop_map(Op::Evict),
        1 => (PODS, 32..512u64, precondition())
            .prop_map(|(pod, mebibytes, uid)| Op::Resize { pod, mebibytes, uid }),
    ]
}

fn op() -> impl Strategy<Value = Op> {
    let two = 0..2u8;
    prop_oneof![
        30 => pod_op(),
        3 => (0..7u8, 0..3u8).prop_map(|(selector, limit)| Op::List { selector, limit }),
        1 => Just(Op::More),
        2 => (0..7u8, 0..12u8).prop_map(|(selector, back)| Op::Watch { selector, back }),
        1 => (two.clone(), select(vec![-1, 0, 64]))
            .prop_map(|(claim, mebibytes)| Op::CreateClaim { claim, mebibytes }),
        1 => prop_oneof![
            two.clone().prop_map(Op::GetClaim),
            two.clone().prop_map(Op::DeleteClaim),
            Just(Op::ListClaims),
        ],
        1 => prop_oneof![two.clone().prop_map(Op::GetLease), two.clone().prop_map(Op::CreateLease)],
        2 => (two.clone(), precondition(), precondition(), two.clone())
            .prop_map(|(lease, uid, revision, holder)| Op::ReplaceLease { lease, uid, revision, holder }),
        1 => (two, precondition(), precondition())
            .prop_map(|(lease, uid, revision)| Op::DeleteLease { lease, uid, revision }),
    ]
}

/// Generates 10 to 30 requests.
pub fn ops() -> impl Strategy<Value = Vec<Op>> {
    vec(op(), 10..=30)
}
