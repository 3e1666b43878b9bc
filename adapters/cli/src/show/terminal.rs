//! The terminal as a sheet of rows that is written anew, and given back as it was, whatever happens.

use crossterm::{
    cursor::{Hide, MoveTo, Show},
    execute, queue,
    style::{ContentStyle, PrintStyledContent, Stylize},
    terminal::{
        self, BeginSynchronizedUpdate, Clear, ClearType, DisableLineWrap, EnableLineWrap,
        EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen,
    },
};
use rustix::{process::getpgrp, termios::tcgetpgrp};
use std::{
    fs,
    io::{self, IsTerminal, Stdout, Write},
    os::unix::fs::MetadataExt,
    panic,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};

/// Whether standard error is a terminal that is taken over.
static LOG_SUPPRESSED: AtomicBool = AtomicBool::new(false);

/// Whether a line on standard error would be written across rows that are shown.
pub fn is_log_suppressed() -> bool {
    LOG_SUPPRESSED.load(Relaxed)
}

/// How a piece of text looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextStyle {
    Plain,
    Bold,
    Dim,
    Green,
    Red,
}

/// Pieces of text, side by side.
pub type Row = Vec<(TextStyle, String)>;

/// A terminal that shows rows, and nothing else.
pub struct Screen {
    out: Stdout,
    size: (u16, u16),
}

impl Screen {
    /// Takes the terminal over.
    ///
    /// # Errors
    /// It is none that can be written on so: it has no size, as in a pod, or is another's, which stops who changes it.
    pub fn enter() -> io::Result<Self> {
        let (width, height) = terminal::size()?;
        let is_background = tcgetpgrp(io::stdout()).is_ok_and(|foreground| foreground != getpgrp());
        if width == 0 || height == 0 || is_background {
            return Err(io::ErrorKind::Unsupported.into());
        }
        terminal::enable_raw_mode()?;
        // A panic is told on a terminal that shows it.
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            restore_terminal();
            previous_hook(panic);
        }));
        let mut screen = Self {
            out: io::stdout(),
            size: (0, 0),
        };
        let device = |path| fs::metadata(path).ok().map(|file| file.rdev());
        let same_device = device("/dev/stdout") == device("/dev/stderr");
        LOG_SUPPRESSED.store(same_device && io::stderr().is_terminal(), Relaxed);
        execute!(screen.out, EnterAlternateScreen, Hide, DisableLineWrap)?;
        Ok(screen)
    }

    /// Writes the rows that there is room for: `rows` is told how many. A long one is cut off at the edge.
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

/// Errors are passed over: there is nothing left to say them on.
fn restore_terminal() {
    let _ = execute!(io::stdout(), EnableLineWrap, Show, LeaveAlternateScreen);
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
        // What a cluster says is text, and never a command to the terminal.
        let text = text.replace(char::is_control, " ");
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
        write_row(&mut out, &row).expect("a vector takes everything");
        assert_eq!(String::from_utf8_lossy(&out), "denied [2J  by  policy");
    }
}
