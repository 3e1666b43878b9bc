//! Connects the simulated engine to the newest driver, through that driver's handle and events.

use super::Simulation;
use crate::{
    backend::monitor::Connection,
    engine::{Engine, EngineContext},
};
use evenkeel::{
    Event,
    core::observed::{Input, Report},
};

/// Something that the engine has scheduled.
pub(super) enum EngineEvent {
    Input(Box<Input>),
    Timer(u64),
}

impl Simulation {
    /// Invokes an engine callback, and schedules what it has produced.
    pub(super) fn call_engine(
        &mut self,
        act: impl FnOnce(&mut dyn Engine, &mut EngineContext<'_>),
    ) {
        let (now, monitor) = (self.now(), self.monitor.lock());
        let (mut inputs, mut timers) = (Vec::new(), Vec::new());
        let mut context = EngineContext {
            now,
            chance: &mut self.rng,
            wanted: &self.groups,
            driver: Some(self.driver_count),
            leads: monitor.controller().snapshot().is_acting(),
            controller: Some(monitor.controller()),
            violation: &mut None,
            inputs: &mut inputs,
            exits: &mut Vec::new(),
            timers: &mut timers,
        };
        act(&mut *self.engine, &mut context);
        let inputs = inputs.into_iter();
        let inputs = inputs.map(|(after, input)| (after, EngineEvent::Input(Box::new(input))));
        let timers = timers.into_iter();
        for (after, event) in
            inputs.chain(timers.map(|(after, token)| (after, EngineEvent::Timer(token))))
        {
            self.engine_event_count += 1;
            (self.engine_events).insert((now.after(after), self.engine_event_count), event);
        }
    }

    /// Notifies the engine of the executors that have started or exited.
    pub(super) fn sync_connections(&mut self) {
        self.monitor.lock().sync_jobs();
        let connections = std::mem::take(&mut self.monitor.lock().connections);
        for connection in connections {
            self.call_engine(|engine, ctx| match connection {
                Connection::Opened(executor, group) => engine.connected(executor, &group, ctx),
                Connection::Closed(executor) => engine.disconnected(executor, ctx),
            });
        }
    }

    pub(super) fn on_fleet_event(&mut self, event: &Event) {
        if let Event::Notice(notice) = event {
            self.call_engine(|engine, ctx| engine.told(notice, ctx));
        }
    }

    pub(super) fn send_status(&mut self) {
        let status = self.driver().status.borrow().clone();
        self.call_engine(|engine, ctx| engine.status(&status, ctx));
    }

    pub(super) fn run_engine_event(&mut self) {
        match self.engine_events.pop_first() {
            Some((_, EngineEvent::Input(input))) => {
                let handle = &self.driver().fleet.handle;
                // The event loop notices a fleet that has ended.
                let _ = match *input {
                    Input::Desired(change) => handle.update(change),
                    Input::Report(Report::Engine(report)) => handle.report([report]),
                    input => unreachable!("an engine on a back end does not send {input:?}"),
                };
            }
            Some((_, EngineEvent::Timer(token))) => {
                self.call_engine(|engine, ctx| engine.timer(token, ctx));
            }
            None => {}
        }
    }
}
