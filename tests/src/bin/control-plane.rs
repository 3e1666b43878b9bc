//! Runs a control plane until stdin is closed, and prints its kubeconfig path and etcd address.
//! Useful for benchmarks and experiments.
//!
//! Usage: `control-plane [NODES]`. With NODES, it also runs the scheduler, the controller manager
//! and that many KWOK nodes.

use evenkeel_tests::control_plane::{ControlPlane, assets, missing_message};
use std::{error::Error, io::Read};

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    if assets().is_none() {
        return Err(missing_message().into());
    }
    let nodes = std::env::args()
        .nth(1)
        .map_or(Ok(0), |nodes| nodes.parse())?;
    let builder = ControlPlane::builder()
        .scheduler(nodes > 0)
        .controller_manager(nodes > 0)
        .kwok_nodes(nodes);
    let plane = builder.start().await;
    println!("{}", plane.kubeconfig().display());
    println!("127.0.0.1:{}", plane.etcd_port());
    std::io::stdin().read_to_end(&mut Vec::new())?;
    Ok(())
}
