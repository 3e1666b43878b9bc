//! Tests of parsing, formatting and arithmetic for ids, UIDs and durations.

use evenkeel_core::{ExecutorId, Span, Uid};

#[test]
fn executor_id_round_trips() {
    let id = ExecutorId::new(2, 17);
    assert_eq!(id.to_string(), "2-17");
    assert_eq!("2-17".parse(), Ok(id));
    assert_eq!(u64::from(id), 2 << 32 | 17);
    assert_eq!(&*id.pod_name("demo"), "demo-exec-2-17");
}

#[test]
fn invalid_executor_ids_are_rejected() {
    for text in [
        "",
        "-",
        "1",
        "1-",
        "-1",
        "0-1",
        "1-0",
        "01-1",
        "1-+2",
        "1-1073741825",
        "1-2-3",
        "EXECID",
    ] {
        assert!(text.parse::<ExecutorId>().is_err(), "{text}");
    }
    assert!("1073741824-1073741824".parse::<ExecutorId>().is_ok());
}

#[test]
fn out_of_range_ids_round_trip_through_serde() {
    for id in [ExecutorId::new(0, 5), ExecutorId::new(u32::MAX, u32::MAX)] {
        let text = serde_json::to_string(&id).expect("the id should serialize");
        assert_eq!(
            serde_json::from_str::<ExecutorId>(&text).expect("the id should deserialize"),
            id
        );
    }
    assert!(serde_json::from_str::<ExecutorId>("\"x-1\"").is_err());
}

#[test]
fn a_uid_keeps_its_text() {
    for text in [
        "6f2c1b0a-0000-4fff-8123-00000000abcd",
        "6F2C1B0A-0000-4fff-8123-00000000abcd",
        "u-1",
        "",
    ] {
        assert_eq!(Uid::from(text).to_string(), text);
    }
    assert!(matches!(
        Uid::from("6f2c1b0a-0000-4fff-8123-00000000abcd"),
        Uid::Uuid(_)
    ));
}

#[test]
fn backoff_doubles_up_to_max() {
    let delays = [0, 1, 5, 6, 255].map(|tries| Span(1000).doubled(tries, Span(60_000)).0);
    assert_eq!(delays, [1000, 2000, 32_000, 60_000, 60_000]);
}
