//! S12: the core keeps its [laws](super::laws); and the same controller, read from a flight record, does the same on the same
//! input.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, properties, violated};
use evenkeel::core::{Controller, Input, Output, Time};
use serde::{Serialize, de::DeserializeOwned};

/// Every so many inputs it is looked at.
const SAMPLE_INTERVAL: u32 = 97;

/// The checker.
#[derive(Clone, Debug, Default)]
pub struct CoreProperties {
    inputs: u32,
    prediction: Option<Box<Prediction>>,
}

/// What a controller is to do on an input.
#[derive(Clone, Debug)]
struct Prediction {
    process: u32,
    input: Input,
    outputs: Vec<Output>,
    /// How many of these it has said.
    outputs_seen: usize,
    /// As it is to stand then.
    controller: Controller,
}

/// As a flight record gives it back.
fn round_trip<T: DeserializeOwned>(value: &impl Serialize) -> std::result::Result<T, String> {
    let text = serde_json::to_string(value).map_err(|error| error.to_string())?;
    serde_json::from_str(&text).map_err(|error| format!("{error}: {text}"))
}

impl CoreProperties {
    /// Right before an input: now and then a copy is asked what it would do.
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
        controller.handle(at, input.clone());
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
                    return violated(format!("a copy of the controller does not say {output:?}"));
                }
            }
            Fact::InputHandled {
                process,
                controller,
            } if *process == prediction.process => {
                let same = prediction.outputs_seen == prediction.outputs.len()
                    && prediction.controller == **controller;
                let result = properties::check_all(controller, &prediction.input);
                let result = result.and_then(|()| properties::check_reconfigure(controller));
                self.prediction = None;
                if !same {
                    return violated(
                        "a copy of the controller says more, or stands otherwise".to_owned(),
                    );
                }
                return result;
            }
            _ => {}
        }
        Ok(())
    }
}
