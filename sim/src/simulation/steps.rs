//! Passes events to a process's state machine, shows each step to the checker, and executes the
//! commands.

use super::Simulation;
use crate::{invariants::Fact, recorder::Step};
use evenkeel::core::{
    Output, Time,
    fleet::{Command, Event},
    flight::Entry,
    observed::Input,
    output::Notice,
};
use std::hash::Hash;

/// More events than this at a single instant indicate a livelock.
const MAX_EVENTS_PER_INSTANT: u64 = 100_000;

impl Simulation {
    pub(super) fn handle(&mut self, serial: u32, input: Input) {
        self.handle_event(serial, input.into());
    }

    /// Delivers an event to a process, or buffers it if the process is paused.
    pub(super) fn handle_event(&mut self, serial: u32, event: Event) {
        let (now, Some(index)) = (self.world.now(), self.process_index(serial)) else {
            return;
        };
        let process = &mut self.processes[index];
        if process.paused_until.is_some() {
            return process.buffered_events.push(event);
        }
        let at = process.local_time(now);
        process.history.secrets.on_event(now, &event);
        process.fleet.observe(at, event);
        self.detect_livelock(now);
        let (mut has_stepped, mut has_ended) = (false, false);
        loop {
            let input = self.processes[index].fleet.next_input();
            while let Some(command) = self.processes[index].fleet.poll() {
                has_ended |= matches!(
                    command,
                    Command::Output(Output::Finished) | Command::Fail(_) | Command::Abandon(_)
                );
                self.execute(index, at, command);
            }
            if let Some(checker) = self.checker.as_mut().filter(|_| has_stepped) {
                let controller = self.processes[index].controller();
                let process = serial;
                checker.observe(
                    now,
                    &Fact::InputHandled {
                        process,
                        controller,
                    },
                );
            }
            let Some(input) = input else { break };
            self.step(index, at, input);
            has_stepped = true;
        }
        self.check_secret_retries(index);
        if self.setup.protections.shutdown_limit {
            self.check_shutdown_limit(index);
        }
        let process = &mut self.processes[index];
        process.update_wake();
        if has_ended && !(self.report.finished && self.is_newest(serial)) {
            self.exit(serial);
        } else if self.processes[index].take_ownerless() {
            self.handle_event(serial, Event::Ownerless);
        }
    }

    fn step(&mut self, index: usize, at: Time, input: Input) {
        let (now, process) = (self.world.now(), &mut self.processes[index]);
        let serial = process.serial;
        self.report.inputs += 1;
        if let Some(checker) = &mut self.checker {
            let wake = process.controller().wake_at();
            checker.before_input(serial, process.controller(), at, &input);
            let fact = Fact::Input {
                process: serial,
                at,
                input: &input,
                wake_due: wake.is_some_and(|(wake, _)| wake <= at),
            };
            checker.observe(now, &fact);
        }
        if let Some(coverage) = &mut self.coverage {
            let checker = self.checker.as_ref();
            let is_stale = checker.is_some_and(|checker| checker.is_stale(serial, &input));
            coverage.on_input(now, &input, is_stale);
        }
        (serial, at).hash(&mut self.hasher);
        input.hash(&mut self.hasher);
        let recorded_input = self.recorder.is_some().then(|| input.clone());
        let rejection = super::protections::pod_security_rejection(&input);
        let outputs = process.fleet.step(input);
        for output in &outputs {
            output.hash(&mut self.hasher);
            let process = serial;
            self.observe(&Fact::Output {
                process,
                at,
                output,
            });
            if let Some(coverage) = &mut self.coverage {
                coverage.on_output(now, output);
            }
        }
        if rejection && self.setup.protections.restriction {
            self.violate(
                "S33",
                "a create failed, although its pod could be restricted",
            );
        }
        if let (Some(recorder), Some(input)) = (&mut self.recorder, recorded_input) {
            recorder.record_step(Step {
                process: serial,
                world: now,
                step: Entry::new(at, input, outputs),
            });
        }
    }

    /// Counts the events at the current instant, and reports a livelock if there are too many.
    fn detect_livelock(&mut self, now: Time) {
        let (at, count) = &mut self.events_at_instant;
        (*at, *count) = (now, if *at == now { *count + 1 } else { 0 });
        if *count > MAX_EVENTS_PER_INSTANT {
            let limit = MAX_EVENTS_PER_INSTANT;
            self.violate(
                "S6",
                format!("livelock: more than {limit} inputs at the same instant"),
            );
        }
    }

    fn execute(&mut self, index: usize, at: Time, command: Command) {
        let process = &mut self.processes[index];
        let serial = process.serial;
        match command {
            Command::Output(output) => self.interpret(serial, at, output),
            Command::Write(id, write) => {
                process.history.secrets.on_write(id, &write);
                self.send_write(index, at, id, write);
            }
            Command::Owner(id, request) => self.send_owner_request(serial, id, request),
            Command::SetOwner(owner) => process.requests.owner = owner,
            Command::RestrictPods => process.requests.templates.set_restricted(true),
            Command::Warn(warning) => self.on_warning(serial, &warning),
            // A supervisor starts the driver again.
            Command::Fail(_) => self.schedule_start(super::process::RESTART_DELAY, false),
            Command::Abandon(reason) => {
                self.on_abandoned(index, reason);
                self.schedule_start(super::process::RESTART_DELAY, false);
            }
            // The simulated engine saves no targets, and never drops its fleet.
            Command::RestoreTargets | Command::DiscardTargets | Command::ShutDown(_) => {}
        }
    }

    fn interpret(&mut self, serial: u32, at: Time, output: Output) {
        match &output {
            _ if self.fleet.is_none() => {}
            Output::Notice(notice) => self.on_operator_notice(serial, notice),
            Output::Status(_) => self.on_operator_status(serial),
            _ => {}
        }
        match output {
            Output::List {
                request,
                all,
                claims,
            } => self.begin_list(serial, at, request, all, claims),
            Output::Watch { request, from } => self.begin_watch(serial, request, from),
            Output::Close { request } => self.close_request(serial, request),
            Output::Lease(request) => self.begin_lease(serial, request),
            Output::Notice(notice) => self.notice(serial, &notice),
            Output::Status(status) if self.is_newest(serial) => {
                self.call_engine(|engine, ctx| engine.status(&status, ctx));
            }
            Output::Finished => {
                self.check_handover(serial);
                self.report.finished |= self.is_newest(serial);
            }
            Output::Status(_) | Output::Execute { .. } => {}
        }
    }

    fn notice(&mut self, serial: u32, notice: &Notice) {
        match notice {
            Notice::Lost { cause, .. } => *self.report.lost.entry(cause.name()).or_default() += 1,
            Notice::Started { executor, .. } => self.check_adoption(serial, *executor),
            _ => {}
        }
        if self.is_newest(serial) {
            self.call_engine(|engine, ctx| engine.told(notice, ctx));
        } else {
            self.call_engine(|engine, ctx| engine.overheard(serial, notice, ctx));
        }
    }
}
