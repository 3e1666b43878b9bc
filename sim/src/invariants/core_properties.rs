//! S12: the core satisfies its [properties](super::properties), and a controller that is restored
//! from a flight record behaves exactly like the original on the same input.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, properties, violated};
use evenkeel::core::{Controller, Output, Time, observed::Input};
use serde::{Serialize, de::DeserializeOwned};

/// Number of inputs between two checks.
const SAMPLE_INTERVAL: u32 = 97;

/// Checks invariant S12.
#[derive(Clone, Debug, Default)]
pub struct CoreProperties {
    inputs: u32,
    prediction: Option<Box<Prediction>>,
}

/// The result of running an input on a restored copy of a controller, which the original must
/// match.
#[derive(Clone, Debug)]
struct Prediction {
    process: u32,
    input: Input,
    outputs: Vec<Output>,
    /// Number of `outputs` that the original controller has produced so far.
    outputs_seen: usize,
    /// Expected state of the controller after the input.
    controller: Controller,
}

/// Serializes and deserializes a value, as writing and reading a flight record would.
fn round_trip<T: DeserializeOwned>(value: &impl Serialize) -> std::result::Result<T, String> {
    let text = serde_json::to_string(value).map_err(|error| error.to_string())?;
    serde_json::from_str(&text).map_err(|error| format!("{error}: {text}"))
}

/// Describes where the states of two controllers first differ.
fn first_difference(copy: &Controller, original: &Controller) -> String {
    let [copy, original] = [copy, original].map(|it| serde_json::json!(it).to_string());
    if copy == original {
        return "lacks state that flight records omit".to_owned();
    }
    let same = copy
        .chars()
        .zip(original.chars())
        .take_while(|(a, b)| a == b);
    let start = same.count().saturating_sub(150);
    let excerpt = |text: &str| String::from_iter(text.chars().skip(start).take(300));
    format!(
        "ended with `{}` instead of `{}`",
        excerpt(&copy),
        excerpt(&original)
    )
}

impl CoreProperties {
    /// Called just before each input. Periodically runs the input on a restored copy of the
    /// controller to predict the result.
    pub(super) fn sample(
        &mut self,
        process: u32,
        controller: &Controller,
        at: Time,
        input: &Input,
    ) -> Result {
        self.inputs = (self.inputs + 1) % SAMPLE_INTERVAL;
        if self.inputs > 0 {
            return Ok(());
        }
        let (mut controller, input): (Controller, Input) = round_trip(&(controller, input))?;
        controller.observe(at, input.clone());
        let outputs: Vec<Output> = std::iter::from_fn(|| controller.poll()).collect();
        self.prediction = Some(Box::new(Prediction {
            process,
            input,
            outputs: round_trip(&outputs)?,
            outputs_seen: 0,
            controller,
        }));
        Ok(())
    }
}

impl Invariant for CoreProperties {
    fn name(&self) -> &'static str {
        "S12"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output, FactKind::InputHandled]
    }

    fn check(&mut self, fact: &Fact<'_>, _ground_truth: &GroundTruth) -> Result {
        let Some(prediction) = &mut self.prediction else {
            return Ok(());
        };
        match fact {
            Fact::Output {
                process, output, ..
            } if *process == prediction.process => {
                let same = prediction.outputs.get(prediction.outputs_seen) == Some(output);
                prediction.outputs_seen += 1;
                if !same {
                    return violated(format!(
                        "a restored copy of the controller did not produce {output:?}"
                    ));
                }
            }
            Fact::InputHandled {
                process,
                controller,
            } if *process == prediction.process => {
                let difference = match prediction.outputs.get(prediction.outputs_seen) {
                    Some(output) => Some(format!("also produced {output:?}")),
                    None => (prediction.controller != **controller)
                        .then(|| first_difference(&prediction.controller, controller)),
                };
                let result = properties::check_all(controller, &prediction.input);
                let result = result.and_then(|()| properties::check_reconfigure(controller));
                self.prediction = None;
                if let Some(difference) = difference {
                    return violated(format!("a restored copy of the controller {difference}"));
                }
                return result;
            }
            _ => {}
        }
        Ok(())
    }
}
