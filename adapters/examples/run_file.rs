//! Runs a fleet file until Ctrl-C, as `evenkeel run` does.
//!
//! ```text
//! cargo run -p evenkeel --features driver,kubernetes,process --example run_file -- examples/demo.yaml
//! ```
//!
//! Self-reporting workers and pools of pods connect to the control API. For them, set `LISTEN`, and
//! for pods also `ADVERTISE` and `TOKEN_FILE`.

use evenkeel::{
    Event,
    driver::{Definition, Driver, Options},
};
use std::env;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = env::args().nth(1).ok_or("usage: run_file FLEET_FILE")?;
    let mut options = Options::default();
    options.listen = env::var("LISTEN").ok().map(|at| at.parse()).transpose()?;
    options.advertise = env::var("ADVERTISE").ok();
    options.token_file = env::var_os("TOKEN_FILE").map(Into::into);
    options.log = |level, message| eprintln!("{level}: {message}");
    let mut driver = Driver::start(Definition::read(path)?, options).await?;
    driver.watch_file();
    let print = |event: &Event| match event {
        Event::Notice(notice) => println!("{notice}"),
        Event::Trouble(diagnostic) => eprintln!("{diagnostic}"),
        _ => {}
    };
    Ok(driver.run_until(tokio::signal::ctrl_c(), print).await?)
}
