//! Problems with the driver's own configuration, such as an invalid line in a list of users.
//! They appear in the fleet's status and in its metrics for as long as they last.

use evenkeel_port::util::lock;
use evenkeel_runtime::{Handle, Internals, status::ProblemView};
use metrics::{describe_gauge, gauge};
use std::{collections::BTreeMap, sync::Mutex};

/// The current problems, by name.
#[derive(Debug, Default)]
pub(super) struct ApiProblems(Mutex<BTreeMap<&'static str, ProblemView>>);

impl ApiProblems {
    /// Sets the message and the remedy of the problem `name`, or clears it.
    pub fn set(&self, handle: &Handle, name: &'static str, problem: Option<(&str, &str)>) {
        describe_gauge!(
            "evenkeel_api_problems",
            "1 while the driver has this problem with its fleet file, its users or its certificate"
        );
        gauge!("evenkeel_api_problems", "fleet" => handle.fleet().to_string(), "problem" => name)
            .set(u8::from(problem.is_some()));
        let mut problems = lock(&self.0);
        Internals(handle).set_problem(name, problem);
        problems.remove(name);
        problems.extend(
            problem.map(|(message, remedy)| (name, ProblemView::new(name, message, remedy))),
        );
    }

    pub fn list(&self) -> Vec<ProblemView> {
        lock(&self.0).values().cloned().collect()
    }
}
