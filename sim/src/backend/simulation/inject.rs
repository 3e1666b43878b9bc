//! Applies the events of a plan, and heals all faults.

use super::Simulation;
use crate::{
    backend::{
        plan::Event,
        scheduler::{ActualJob, Faults, Scheduler, Step},
    },
    invariants::Fact,
};
use evenkeel::{
    backend::JobState,
    core::{Time, plan::Unmet},
};

/// Returns the index of one of the jobs that match `filter`, if there is any.
fn pick(scheduler: &Scheduler, number: usize, filter: fn(&ActualJob) -> bool) -> Option<usize> {
    let indexes = (0..scheduler.jobs.len()).filter(|index| filter(&scheduler.jobs[*index]));
    let indexes = Vec::from_iter(indexes);
    indexes.get(number.checked_rem(indexes.len())?).copied()
}

fn is_wanted(job: &ActualJob) -> bool {
    job.is_live() && !job.is_stopping
}

fn is_running(job: &ActualJob) -> bool {
    job.state == Some(JobState::Running)
}

impl Simulation {
    pub(super) async fn inject(&mut self, event: &Event) {
        self.monitor.lock().log(|| format!("! {event:?}"));
        let (now, scheduler) = (self.now(), self.scheduler.clone());
        match event {
            // The handle fails only if the fleet has ended, which the event loop notices.
            Event::Target(group, target) => {
                if let Some(spec) = self.groups.get_mut(group) {
                    spec.target = *target;
                }
                let _ = self.driver().fleet.handle.scale(group.clone(), *target);
            }
            Event::NewTemplate(group) => {
                let target = self.groups.get(group).map_or(0, |spec| spec.target);
                self.add_template(group, target);
                let handle = &self.driver().fleet.handle;
                let _ = handle.set_group(group.clone(), self.group_spec(group));
            }
            Event::Kill(number) => {
                let index = pick(&scheduler.lock(), *number, is_wanted);
                let executor = index.map(|index| scheduler.lock().jobs[index].executor);
                let _ = self.driver().fleet.handle.kill(executor);
            }
            Event::End(number, end) => {
                let mut scheduler = scheduler.lock();
                if let Some(index) = pick(&scheduler, *number, is_running) {
                    scheduler.apply(index, Step::End(*end));
                }
            }
            Event::Cancel(number) => {
                let mut scheduler = scheduler.lock();
                let index = pick(&scheduler, *number, is_wanted);
                let is_known = |index: &usize| {
                    scheduler.profile.cloud.is_none() || scheduler.jobs[*index].listed_from <= now
                };
                if let Some(index) = index.filter(is_known) {
                    scheduler.jobs[index].is_canceled_by_other = true;
                    scheduler.apply(index, Step::Stop);
                }
            }
            Event::CallFaults(percent, faults, lasts) => {
                scheduler.lock().faults.calls = Some((*percent, faults.clone(), now.after(*lasts)));
            }
            Event::Outage(lasts) => scheduler.lock().faults.outage = now.after(*lasts),
            Event::StopsFail(lasts) => scheduler.lock().faults.stops_fail = now.after(*lasts),
            Event::QueueHeld(lasts) => scheduler.lock().faults.queue_held = now.after(*lasts),
            Event::ShortLives(code, lifetime, lasts) => {
                scheduler.lock().faults.short_lives = Some((*code, *lifetime, now.after(*lasts)));
            }
            Event::Throttle(operation, rate, lasts) => {
                (scheduler.lock().limits).share(*operation, now, *rate, now.after(*lasts));
            }
            Event::IncompleteLists(lasts) => {
                scheduler.lock().faults.incomplete_lists = now.after(*lasts)
            }
            Event::SlowLists(delay, lasts) => {
                scheduler.lock().faults.slow_lists = (*delay, now.after(*lasts))
            }
            Event::NoCapacity(includes_fallbacks, lasts) => {
                scheduler.lock().faults.no_capacity = (*includes_fallbacks, now.after(*lasts));
            }
            Event::Silence(number, lasts) => {
                let mut scheduler = scheduler.lock();
                if let Some(index) = pick(&scheduler, *number, is_running) {
                    scheduler.apply(index, Step::Silence);
                    scheduler.schedule(*lasts, index, Step::Return);
                }
            }
            Event::Requeue(number, lasts) => {
                let mut scheduler = scheduler.lock();
                if let Some(index) =
                    pick(&scheduler, *number, |job| is_running(job) && is_wanted(job))
                {
                    scheduler.apply(index, Step::Requeue(*lasts));
                }
            }
            Event::Crash => {
                scheduler.lock().count("crash");
                self.kill_driver(self.drivers.len() - 1).await;
                self.start_driver();
            }
            Event::Takeover(lasts) => {
                scheduler.lock().count("takeover");
                self.driver().host.cut_off_lease(now.after(*lasts));
                self.host_count += 1;
                self.start_driver();
            }
            Event::LeaseOutage(lasts) => self.driver().host.cut_off_lease(now.after(*lasts)),
            Event::Shutdown(mode) => self.shut_down(*mode),
        }
    }

    /// Ends all faults, and leaves only the newest driver.
    pub(super) async fn heal(&mut self) {
        self.monitor.lock().observe(&Fact::Healed);
        {
            let mut scheduler = self.scheduler.lock();
            scheduler.faults = Faults::default();
            scheduler.limits.heal();
            for index in 0..scheduler.jobs.len() {
                scheduler.apply(index, Step::Return);
            }
        }
        while self.drivers.len() > 1 {
            self.kill_driver(0).await;
        }
        self.driver().host.cut_off_lease(Time(0));
        self.resume();
        self.call_engine(|engine, ctx| engine.calm(ctx));
        self.send_status();
    }

    /// Resumes the fleet if it has halted.
    pub(super) fn resume(&self) {
        let status = self.monitor.lock().controller().status().clone();
        let mut groups = status.groups.values();
        if groups.any(|group| group.unmet.contains_key(&Unmet::Halted)) {
            let _ = self.driver().fleet.handle.resume();
        }
    }
}
