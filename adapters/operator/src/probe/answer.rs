//! Interprets the body of a probe's response. Errors never quote it, because more users may read a
//! Fleet than reach its pods.

use super::{
    Activity,
    json::Path,
    metric::{Line, Series},
    samples::Absence,
};
use bytes::Bytes;
use evenkeel_core::observed::Load;
use futures::{Stream, TryStreamExt};
use serde_json::Value;
use std::pin::pin;

/// Maximum size of a text or JSON response, and of one line of metrics.
const MAX_BUFFERED_BYTES: usize = 256 << 10;
/// Maximum size of a page of metrics, which is read line by line.
const MAX_METRICS_BYTES: usize = 16 << 20;

pub(super) trait Body: Stream<Item = Result<Bytes, String>> {}
impl<T: Stream<Item = Result<Bytes, String>>> Body for T {}

#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
fn busy_with(tasks: f64) -> Activity {
    Activity::Busy(Some(Load::of_thousandths((tasks * 1000.0).ceil() as u64)))
}

/// Returns how many tasks a JSON value stands for that does not mean idle.
fn tasks_in(value: &Value) -> f64 {
    let count = match value {
        Value::Number(count) => count.as_f64(),
        Value::String(text) => text.parse().ok().filter(|it: &f64| it.is_finite()),
        Value::Array(items) => u32::try_from(items.len()).ok().map(f64::from),
        _ => None,
    };
    count.map_or(1.0, f64::abs)
}

fn check_size(what: &str, bytes: usize, limit: usize) -> Result<(), String> {
    match bytes > limit {
        true => Err(format!("{what} exceeds {} KiB", limit >> 10)),
        false => Ok(()),
    }
}

async fn collect(body: impl Body) -> Result<Vec<u8>, String> {
    let (mut body, mut bytes) = (pin!(body), Vec::new());
    while let Some(chunk) = body.try_next().await? {
        check_size("the body", bytes.len() + chunk.len(), MAX_BUFFERED_BYTES)?;
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

pub(super) async fn text(body: impl Body, idle_values: &[String]) -> Result<Activity, String> {
    match collect(body).await?.trim_ascii() {
        text if idle_values.iter().any(|it| it.as_bytes() == text) => Ok(Activity::Idle),
        _ if !idle_values.is_empty() => Ok(Activity::Busy(None)),
        b"busy" => Ok(Activity::Busy(None)),
        b"idle" => Ok(Activity::Idle),
        _ => Err(
            "the body is neither `busy` nor `idle`; set probe.json, probe.metric or \
                  probe.idleValues"
                .to_owned(),
        ),
    }
}

pub(super) async fn json(
    body: impl Body,
    path: &Path<'_>,
    idle_values: &[String],
) -> Result<Activity, String> {
    let document = serde_json::from_slice(&collect(body).await?);
    let document = document.map_err(|_| "the body is not JSON")?;
    let values = path.select(&document);
    let values = values.map_err(|missing| format!("the JSON has no {missing}"))?;
    let is_idle = |value: &Value| match value {
        Value::String(text) if !idle_values.is_empty() => idle_values.contains(text),
        _ if !idle_values.is_empty() => idle_values.contains(&value.to_string()),
        Value::Null => true,
        Value::Bool(is_busy) => !is_busy,
        Value::Number(count) => count.as_f64() == Some(0.0),
        Value::String(text) => matches!(&**text, "" | "0") || text.eq_ignore_ascii_case("idle"),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
    };
    // With `idleValues`, a number is the code of a state.
    let tasks = |value| match idle_values {
        [] => tasks_in(value),
        _ => 1.0,
    };
    let busy = values.into_iter().filter(|value| !is_idle(value));
    let total = busy.map(tasks).reduce(|sum, tasks| sum + tasks);
    Ok(total.map_or(Activity::Idle, busy_with))
}

pub(super) async fn metric(body: impl Body, selector: &Series<'_>) -> Result<Activity, String> {
    let (mut body, mut line, mut size) = (pin!(body), Vec::new(), 0);
    let (mut sum, mut is_declared) = (None, false);
    let (mut has_other_labels, mut has_other_lines) = (false, false);
    let mut add = |line: &[u8]| match selector.classify(&String::from_utf8_lossy(line)) {
        Line::Match(value) => *sum.get_or_insert(0.0) += value.abs(),
        Line::Declaration => is_declared = true,
        Line::OtherLabels => has_other_labels = true,
        Line::Other => has_other_lines = true,
        Line::Comment => {}
    };
    while let Some(chunk) = body.try_next().await? {
        size += chunk.len();
        check_size("the body", size, MAX_METRICS_BYTES)?;
        for part in chunk.split_inclusive(|byte| *byte == b'\n') {
            check_size("a line", line.len() + part.len(), MAX_BUFFERED_BYTES)?;
            line.extend_from_slice(part);
            if line.ends_with(b"\n") {
                add(&line);
                line.clear();
            }
        }
    }
    add(&line);
    match sum {
        None if has_other_labels => Ok(Activity::NoSample(Absence::OtherLabels)),
        None if is_declared => Ok(Activity::NoSample(Absence::Declared)),
        None if has_other_lines => Ok(Activity::NoSample(Absence::OtherMetrics)),
        None => Ok(Activity::NoSample(Absence::EmptyPage)),
        Some(sum) if f64::is_nan(sum) => Err("a sample of probe.metric has no number".to_owned()),
        Some(sum) if sum > 0.0 => Ok(busy_with(sum)),
        Some(_) => Ok(Activity::Idle),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Activity::{Idle, NoSample};
    use futures::stream;

    /// Returns a body whose chunks end within lines and values.
    fn body(text: &str) -> impl Body {
        let chunks = text.as_bytes().chunks(3);
        stream::iter(chunks.map(|chunk| Ok(Bytes::copy_from_slice(chunk))))
    }

    #[tokio::test]
    async fn json_is_idle_only_if_every_value_is() {
        let path = Path::parse("a[*]").expect("a path");
        for (text, idle_values, expected) in [
            (
                r#"{"a": [null, false, 0, 0.0, "", "0", "IDLE", [], {}]}"#,
                &[][..],
                Ok(Idle),
            ),
            (r#"{"a": []}"#, &[], Ok(Idle)),
            (r#"{"a": [null, {"id": 7}]}"#, &[], Ok(busy_with(1.0))),
            (r#"{"a": [0, 1]}"#, &[], Ok(busy_with(1.0))),
            (
                r#"{"a": [2, "3", [7, 7], true, "nan"]}"#,
                &[],
                Ok(busy_with(9.0)),
            ),
            (r#"{"a": [7, 9, 0]}"#, &["0"], Ok(busy_with(2.0))),
            (r#"{"a": ["FREE", true]}"#, &["FREE", "true"], Ok(Idle)),
            (r#"{"a": [null]}"#, &["FREE"], Ok(busy_with(1.0))),
            (r#"{"b": []}"#, &[], Err(r#"the JSON has no field "a""#)),
            (r#"{"a": ["#, &[], Err("the body is not JSON")),
        ] {
            let idle_values: Vec<_> = idle_values.iter().map(|it| (*it).to_owned()).collect();
            let result = json(body(text), &path, &idle_values).await;
            assert_eq!(result, expected.map_err(str::to_owned), "{text}");
        }
    }

    #[tokio::test]
    async fn metric_is_idle_only_if_it_exists_and_every_sample_is_zero() {
        let selector = Series::parse("tasks").expect("a selector");
        let long = format!("tasks 0\n{}", "x".repeat(MAX_BUFFERED_BYTES + 1));
        for (text, expected) in [
            ("other 5\ntasks{a=\"1\"} 0\ntasks{a=\"2\"} 0\n", Some(Idle)),
            ("tasks{a=\"1\"} 0\ntasks{a=\"2\"} 0.5", Some(busy_with(0.5))),
            ("tasks 1e-9", Some(busy_with(0.001))),
            (
                "tasks{a=\"1\"} -1\ntasks{a=\"2\"} 1\n",
                Some(busy_with(2.0)),
            ),
            ("tasks NaN\n", None),
            (&long, None),
        ] {
            assert_eq!(
                metric(body(text), &selector).await.ok(),
                expected,
                "{text:.80}"
            );
        }
    }

    #[tokio::test]
    async fn page_without_a_sample_shows_what_it_has_instead() {
        let selector = Series::parse(r#"tasks{a="1"}"#).expect("a selector");
        for (text, expected) in [
            ("# TYPE tasks gauge\r\nother 1\n", Absence::Declared),
            ("# TYPE tasks gauge\ntasks{a=\"2\"} 1", Absence::OtherLabels),
            ("# TYPE tasks summary\ntasks_count 1", Absence::OtherMetrics),
            ("# TYPE tasks2 gauge\ntasks2 1", Absence::OtherMetrics),
            ("<html>", Absence::OtherMetrics),
            ("# HELP tasks gauge\n\n# EOF\n", Absence::EmptyPage),
            ("", Absence::EmptyPage),
        ] {
            let activity = metric(body(text), &selector).await;
            assert_eq!(activity, Ok(NoSample(expected)), "{text}");
        }
    }
}
