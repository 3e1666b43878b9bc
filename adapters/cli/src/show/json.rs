//! JSON output of a run: one object per line, each with a `type`. The last one is the summary.

use super::{RunInfo, RunView};
use crate::{escape, messages};
use evenkeel::{
    Event, Handle,
    core::{Span, Status, input::Shutdown},
    json as to_json,
};
use evenkeel_driver::command::{Summary, reason_in_json, seconds};
use serde::Serialize;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    io::{self, Write},
    sync::Arc,
};

/// Writes JSON lines.
pub struct Json<W> {
    out: W,
    /// Used to look up executor numbers and queue lengths.
    fleet: Option<Handle>,
}

#[derive(Serialize)]
struct Line {
    #[serde(rename = "type")]
    kind: &'static str,
    seconds: f64,
    #[serde(flatten)]
    rest: Value,
}

impl<W: Write> Json<W> {
    /// Creates a view that writes to `out`.
    pub fn new(out: W, fleet: Option<Handle>) -> Self {
        Self { out, fleet }
    }

    fn write_line(&mut self, line: &impl Serialize) -> io::Result<()> {
        let text = serde_json::to_string(line)?;
        writeln!(self.out, "{}", escape::controls(&text))?;
        self.out.flush()
    }

    fn write_event(&mut self, kind: &'static str, now: Span, fields: Value) -> io::Result<()> {
        let seconds = seconds(now);
        self.write_line(&Line {
            kind,
            seconds,
            rest: fields,
        })
    }
}

impl<W: Write + Send> RunView for Json<W> {
    fn begin(&mut self, info: &RunInfo) -> io::Result<()> {
        let (run, desired) = (info, info.desired);
        let mut fields = json!({"fleet": run.fleet, "cluster": run.cluster, "groups": run.groups, "desired": desired, "wanted": desired});
        if let Some(url) = &run.url {
            fields["url"] = url.as_str().into();
        }
        self.write_event("start", Span(0), fields)
    }

    fn event(&mut self, now: Span, event: &Event) -> io::Result<()> {
        match event {
            Event::Notice(notice) => {
                let notice = match &self.fleet {
                    Some(fleet) => {
                        to_json::numbered_notice(notice, |executor| fleet.display_number(executor))
                    }
                    None => to_json::notice(notice),
                };
                self.write_event("notice", now, notice)
            }
            Event::Action { id, action } => {
                self.write_event("action", now, to_json::action(*id, action))
            }
            Event::Answer { id, outcome } => match messages::outcome_error(outcome) {
                Some(warning) => {
                    self.write_event("answer", now, json!({"id": id.0, "trouble": warning}))
                }
                None => Ok(()),
            },
            Event::Trouble(warning) => self.write_event("trouble", now, to_json::warning(warning)),
            _ => Ok(()),
        }
    }

    fn note(&mut self, now: Span, message: &str) -> io::Result<()> {
        self.write_event("note", now, json!({ "note": message }))
    }

    fn status(&mut self, now: Span, status: &Arc<Status>) -> io::Result<()> {
        let mut fields = to_json::status(status);
        if let Some(fleet) = &self.fleet {
            fields["groups"] = json!(fleet.group_views(status));
        }
        self.write_event("status", now, fields)
    }

    fn tick(&mut self, _: Span, _: &BTreeMap<&'static str, u64>) -> io::Result<()> {
        self.out.flush()
    }

    fn stopping(&mut self, now: Span, policy: Option<Shutdown>, reason: &str) -> io::Result<()> {
        let why = reason_in_json(reason);
        self.write_event("stopping", now, json!({"shutdown": policy, "why": why}))
    }

    fn end(&mut self, _: Span, summary: &Summary) -> io::Result<()> {
        self.write_line(summary)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel::core::{
        ActionId, ExecutorId,
        input::Failure,
        observed::Outcome,
        output::{Action, Cause, Evidence, Notice},
        plan::Finding,
    };
    use evenkeel_driver::command::Tally;

    #[test]
    fn every_line_has_a_type_and_summary_comes_last() {
        let mut json = Json::new(Vec::new(), None);
        let executor = ExecutorId::new(1, 1);
        let action = Action::Create {
            executor,
            group: "small".into(),
            template: 0xabc,
            claims: Vec::new(),
        };
        let lost = Notice::Lost {
            executor,
            cause: Cause::AppFailed { exit_code: Some(1) },
            evidence: Arc::new(Evidence::default()),
        };
        let raised = Notice::Raised(Finding::Stuck(executor));
        let play = |json: &mut Json<Vec<u8>>| -> io::Result<()> {
            json.event(
                Span(10),
                &Event::Action {
                    id: ActionId(1),
                    action,
                },
            )?;
            json.event(
                Span(20),
                &Event::Answer {
                    id: ActionId(1),
                    outcome: Outcome::Unclear(Failure::TimedOut.into()),
                },
            )?;
            json.event(Span(30), &Event::Notice(lost))?;
            json.event(Span(40), &Event::Notice(raised))?;
            json.event(Span(50), &Event::Notice(Notice::Halted))?;
            json.status(Span(60), &Arc::new(Status::default()))?;
            json.stopping(Span(70), Some(Shutdown::Drain), "stopped")?;
            json.end(Span(80), &Tally::default().summary(false, BTreeMap::new()))
        };
        play(&mut json).expect("writing to a Vec cannot fail");
        let text = String::from_utf8(json.out).expect("valid UTF-8");
        let expected = [
            r#"{"type":"action","seconds":0.01,"action":"create","claims":[],"executor":"1-1","group":"small","id":1,"template":"0000000000000abc"}"#,
            r#"{"type":"answer","seconds":0.02,"id":1,"trouble":"outcome unknown: the request timed out"}"#,
            r#"{"type":"notice","seconds":0.03,"cause":{"app_failed":{"exit_code":1}},"cut":null,"evidence":{"disruption":null,"exit_code":null,"message":null,"phase":null,"reason":null},"executor":"1-1","failure":true,"message":"lost 1-1: app_failed, exit code 1","notice":"lost"}"#,
            r#"{"type":"notice","seconds":0.04,"finding":{"stuck":"1-1"},"notice":"raised"}"#,
            r#"{"type":"notice","seconds":0.05,"notice":"halted"}"#,
            r#"{"type":"status","seconds":0.06,"at_target":false,"findings":[],"groups":{},"problems":[],"verdict":{"action":"none","state":"unknown"}}"#,
            r#"{"type":"stopping","seconds":0.07,"shutdown":"drain","why":"stopped"}"#,
            r#"{"type":"summary","verdict":{"state":"unknown","action":"none"},"at_target":false,"seconds_to_target":null,"created":0,"deleted":0,"lost":{},"cut":0,"api_calls":{},"findings":[]}"#,
        ];
        assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    }
}
