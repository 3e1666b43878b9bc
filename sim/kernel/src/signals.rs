//! Sends signals and timer expirations to a process. Linux keeps the handlers, the masks and the blocked
//! signals.

use crate::{
    Millis,
    descriptors::Object,
    process::{Process, Thread},
    sys::signal_bit,
};

impl Process {
    /// Sends a signal to the thread at `index`, or else to the process.
    pub fn signal(&mut self, index: Option<usize>, signal: i32) {
        let tracee = &self.tracee;
        let is_in =
            |thread: &Thread, set| tracee.signals(thread.call.tid, set) & signal_bit(signal) != 0;
        // A thread that computes would handle the signal only afterward.
        let preferred = || {
            let threads = self.threads.iter().enumerate();
            let best = threads.min_by_key(|(_, it)| (is_in(it, "SigBlk"), it.reply.is_some()));
            best.map(|(index, _)| index)
        };
        let Some(thread) = index.or_else(preferred).map(|it| &mut self.threads[it]) else {
            return;
        };
        match (is_in(thread, "SigBlk"), is_in(thread, "SigCgt"), index) {
            // The first thread that unblocks the signal, or waits for it, takes it.
            (true, _, None) => tracee.signal_process(signal),
            // The first process of a container ignores a signal for which it has no handler.
            (false, false, None) => {}
            (true, _, Some(_)) | (false, false, Some(_)) => tracee.signal(thread.call.tid, signal),
            // Only a handler interrupts a call.
            (false, true, _) => {
                thread.signals.push(signal);
                if thread.reply.is_none() {
                    thread.wait = None;
                }
                return;
            }
        }
        self.wake_io();
    }

    /// Returns when a timer next expires.
    pub fn next_expiration(&self) -> Option<Millis> {
        let files = self
            .timers
            .iter()
            .filter_map(|file| match &file.upgrade()?.borrow().object {
                Object::Timer(timer) => timer.next_due(),
                _ => None,
            });
        files.chain(self.alarm.next_due()).min()
    }

    pub fn update_timers(&mut self, now: Millis) {
        let mut has_expired = false;
        self.timers.retain(|file| {
            if let Some(file) = file.upgrade()
                && let Object::Timer(timer) = &mut file.borrow_mut().object
            {
                has_expired |= timer.update(now);
            }
            file.strong_count() > 0
        });
        if has_expired {
            self.wake_io();
        }
        if self.alarm.update(now) {
            self.alarm.expirations = 0;
            self.signal(None, libc::SIGALRM);
        }
    }
}
