//! Full-screen drawing on a terminal. The terminal is always restored afterwards, even after a
//! panic.

use crate::{escape, streams};
use crossterm::{
    cursor::{Hide, MoveTo, Show},
    execute, queue,
    style::{ContentStyle, PrintStyledContent, Stylize},
    terminal::{
        self, BeginSynchronizedUpdate, Clear, ClearType, DisableLineWrap, EnableLineWrap,
        EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen,
    },
};
use evenkeel_driver::command::SpoolWriter;
use rustix::{process::getpgrp, termios::tcgetpgrp};
use std::{
    fs,
    io::{self, IsTerminal, Write},
    os::unix::fs::MetadataExt,
    panic,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};

/// Whether standard error goes to the terminal that the live view has taken over.
static LOG_SUPPRESSED: AtomicBool = AtomicBool::new(false);

/// Returns whether the log must be suppressed because it would overwrite the live view.
pub fn is_log_suppressed() -> bool {
    LOG_SUPPRESSED.load(Relaxed)
}

/// The style of a piece of text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextStyle {
    Plain,
    Bold,
    Dim,
    Green,
    Red,
}

/// One row of styled pieces of text.
pub type Row = Vec<(TextStyle, String)>;

/// A terminal in raw mode that shows its alternate screen.
pub struct Screen {
    out: SpoolWriter,
    size: (u16, u16),
}

impl Screen {
    /// Takes over the terminal.
    ///
    /// # Errors
    /// Fails if the terminal has no size, as in a pod, or if this process is in the background,
    /// where changing the terminal would stop it.
    pub fn enter() -> io::Result<Self> {
        let (width, height) = terminal::size()?;
        let is_background = tcgetpgrp(io::stdout()).is_ok_and(|foreground| foreground != getpgrp());
        if width == 0 || height == 0 || is_background {
            return Err(io::ErrorKind::Unsupported.into());
        }
        terminal::enable_raw_mode()?;
        // Restore the terminal before a panic message is printed, so that the message stays
        // visible.
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            restore_terminal();
            previous_hook(panic);
        }));
        let mut screen = Self {
            out: streams::stdout().writer(),
            size: (0, 0),
        };
        let device = |path| fs::metadata(path).ok().map(|file| file.rdev());
        let same_device = device("/dev/stdout") == device("/dev/stderr");
        LOG_SUPPRESSED.store(same_device && io::stderr().is_terminal(), Relaxed);
        execute!(screen.out, EnterAlternateScreen, Hide, DisableLineWrap)?;
        Ok(screen)
    }

    /// Redraws the screen. `rows` is called with the terminal's height. Excess rows are dropped and
    /// long rows are clipped.
    pub fn write(&mut self, rows: impl FnOnce(usize) -> Vec<Row>) -> io::Result<()> {
        let size = terminal::size()?;
        queue!(self.out, BeginSynchronizedUpdate)?;
        if size != self.size {
            self.size = size;
            queue!(self.out, Clear(ClearType::All))?;
        }
        for (y, row) in (0..size.1).zip(rows(size.1.into())) {
            queue!(self.out, MoveTo(0, y), Clear(ClearType::CurrentLine))?;
            write_row(&mut self.out, &row)?;
        }
        queue!(self.out, EndSynchronizedUpdate)?;
        self.out.flush()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        restore_terminal();
    }
}

/// Restores the terminal. Errors are ignored because there is nowhere to report them.
fn restore_terminal() {
    let _ = execute!(
        streams::stdout().writer(),
        EnableLineWrap,
        Show,
        LeaveAlternateScreen
    );
    let _ = terminal::disable_raw_mode();
    LOG_SUPPRESSED.store(false, Relaxed);
}

fn write_row(out: &mut impl Write, row: &Row) -> io::Result<()> {
    for (text_style, text) in row {
        let style = ContentStyle::new();
        let style = match text_style {
            TextStyle::Plain => style,
            TextStyle::Bold => style.bold(),
            TextStyle::Dim => style.dim(),
            TextStyle::Green => style.green(),
            TextStyle::Red => style.red(),
        };
        // Text from the cluster is untrusted and must not send escape sequences to the terminal.
        let text = escape::controls(text).replace(['\n', '\t'], " ");
        queue!(out, PrintStyledContent(style.apply(text)))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_replaced() {
        let mut out = Vec::new();
        let row = vec![(
            TextStyle::Plain,
            "denied\u{1b}[2J\r\nby \u{9b}policy".to_owned(),
        )];
        write_row(&mut out, &row).expect("writing to a Vec cannot fail");
        assert_eq!(
            String::from_utf8_lossy(&out),
            r"denied\u001b[2J\u000d by \u009bpolicy"
        );
    }
}
