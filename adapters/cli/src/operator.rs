//! `evenkeel operator` and `evenkeel crd`.

use crate::{
    args::{KubeArgs, parse_address, path_parser},
    exit::{CliError, Exit},
    print,
    runtime::runtime,
    streams,
};
use evenkeel::{file::Bytes, kube::KubeCluster, template::FieldPath};
use evenkeel_driver::command::{self, Metrics};
use evenkeel_import::Document;
use evenkeel_operator as operator;
use evenkeel_operator::{OperatorError, Options, Tls};
use std::{net::SocketAddr, path::PathBuf};
use tokio::signal::unix::{SignalKind, signal};

pub const HELP: &str = "\
Examples:
  # Run the Fleets of one namespace, with your kubeconfig
  evenkeel operator --namespace shop

  # Also receive the workers' reports
  evenkeel operator --listen [::]:7370 --advertise http://10.0.0.5:7370

Workers keep running however the operator ends. Of several operators for one
namespace, the holder of the Lease evenkeel-operator.leader acts. The key for
the workers' tokens and the webhook's certificate are generated once, in the
Secret evenkeel-operator.

The Helm chart in adapters/helm runs this command inside a cluster.

Exit status:
  0    the operator was stopped by Ctrl-C or SIGTERM, or has cleaned up
  1    another operator has taken over
  2    invalid usage, or an invalid kubeconfig
  3    the cluster is unreachable, lacks the Fleet resource or denies access";

pub const CRD_HELP: &str = "\
Examples:
  # Install or upgrade the Fleet resource
  evenkeel crd | kubectl apply -f -

Deleting the definition deletes all Fleets and their workers.

Exit status:
  0    the definition was printed
  2    invalid usage";

/// The log filter of the operator, which has no other output, if none is given.
pub const DEFAULT_LOG: &str = "evenkeel=warn,evenkeel::operator=info";

/// Arguments of `evenkeel operator`.
#[derive(Debug, clap::Args)]
#[command(mut_arg("namespace", |arg| arg.help("Namespace of the operator and its Fleets [default: same as kubectl]")))]
pub struct Args {
    /// Kubernetes connection options.
    #[command(flatten)]
    kube: KubeArgs,
    /// Run the Fleets of all namespaces except the operator's own
    #[arg(long)]
    all_namespaces: bool,
    /// Receive the workers' reports on this address, e.g. [::]:7370
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address, requires = "advertise")]
    listen: Option<SocketAddr>,
    /// URL at which workers reach the --listen address; it must outlast the operator's restarts
    #[arg(long, value_name = "URL", requires = "listen")]
    advertise: Option<String>,
    /// Also receive reports over HTTPS on this address; give --advertise an https:// URL to use it
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address, requires_all = ["listen", "tls_cert_file", "tls_key_file"])]
    tls_listen: Option<SocketAddr>,
    /// PEM file containing the certificate chain for --tls-listen; it is reloaded when it changes
    #[arg(long, value_name = "FILE", value_parser = path_parser(), requires = "tls_listen")]
    tls_cert_file: Option<PathBuf>,
    /// PEM file containing the private key for --tls-cert-file
    #[arg(long, value_name = "FILE", value_parser = path_parser(), requires = "tls_listen")]
    tls_key_file: Option<PathBuf>,
    /// PEM file containing the CA that new workers receive in $EVENKEEL_CA_PEM
    #[arg(long, value_name = "FILE", value_parser = path_parser(), requires = "tls_listen")]
    tls_ca_file: Option<PathBuf>,
    /// Serve the webhook that turns evictions into drains on this address, e.g. [::]:7373
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address)]
    webhook_listen: Option<SocketAddr>,
    /// Without the webhook, give each Fleet a PodDisruptionBudget that blocks all evictions
    #[arg(long, conflicts_with = "webhook_listen")]
    standing_budgets: bool,
    /// Send SIGTERM to any worker whose tasks have delayed its eviction for this long, e.g. 10m
    #[arg(long, value_name = "DURATION", value_parser = crate::args::parse_duration)]
    max_eviction_timeout: Option<evenkeel::core::Span>,
    /// After an uninstall without the chart, delete the budgets, let pods go with their Fleets, and exit
    #[arg(long, conflicts_with_all = ["listen", "webhook_listen", "standing_budgets"])]
    clean_up: bool,
    /// The operator's own pod, which gets the label evenkeel.dev/leader=true while it leads
    #[arg(long, value_name = "POD")]
    leader_pod: Option<String>,
    /// With --all-namespaces, the memory to share among namespaces, e.g. 1Gi [default: the container's limit]
    #[arg(long, value_name = "SIZE", value_parser = parse_size, requires = "all_namespaces")]
    memory_limit: Option<u64>,
    /// Serve only /metrics on this address, without a token, e.g. [::]:7371
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address)]
    metrics_listen: Option<SocketAddr>,
}

fn parse_size(text: &str) -> Result<u64, String> {
    let size = serde_json::from_value(text.into()).map_err(|error| error.to_string());
    size.map(|Bytes(bytes)| bytes)
}

/// Prints the CustomResourceDefinition of `Fleet`.
pub fn crd() -> Exit {
    let mut document = Document::default();
    document.set(&FieldPath::default(), operator::definition(), "");
    print::text(&format!(
        "# Generated by `evenkeel crd`.\n{}",
        document.to_yaml()
    ))
}

fn exit(result: Result<(), OperatorError>) -> Result<Exit, CliError> {
    match result {
        Ok(()) => Ok(Exit::Success),
        Err(OperatorError::Setup(message)) => Err(CliError(Exit::Unreachable, message)),
        Err(error) => Err(CliError(Exit::Failed, error.to_string())),
    }
}

/// Runs the operator until it is stopped.
pub fn operator(args: &Args) -> Result<Exit, CliError> {
    let failed = |error: std::io::Error| CliError(Exit::Failed, error.to_string());
    let runtime = runtime().map_err(failed)?;
    let connect = async || {
        let cluster = KubeCluster::connect(&args.kube.flags(), "operator").await;
        cluster.map_err(|error| error.to_string())
    };
    let result = runtime.block_on(async {
        if args.clean_up {
            return exit(operator::clean_up(connect().await?, args.all_namespaces).await);
        }
        let mut interrupt = signal(SignalKind::interrupt()).map_err(failed)?;
        let mut terminate = signal(SignalKind::terminate()).map_err(failed)?;
        let stop = async move {
            tokio::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
            }
        };
        command::raise_nofile_limit();
        let listen = |flag: &str, address: Option<SocketAddr>| {
            let bind = |at| command::listen(at).map_err(|reason| format!("{flag} {at}: {reason}"));
            address.map(bind).transpose()
        };
        let listener = listen("--listen", args.listen)?;
        let files = args.tls_cert_file.as_ref().zip(args.tls_key_file.as_ref());
        let tls = listen("--tls-listen", args.tls_listen)?.zip(files);
        let ca = args.tls_ca_file.as_deref();
        let tls = tls.map(|(listener, (chain, key))| Tls::load(listener, chain, key, ca));
        let tls = tls.transpose()?;
        if listener.is_none() {
            print::warning(
                &"without --listen, workers cannot report; those without a probe are removed \
                  without a confirmation, unless they have reported to an earlier operator",
            );
        }
        let webhook = listen("--webhook-listen", args.webhook_listen)?;
        let cluster = connect().await?;
        let mut options = Options::default();
        options.all_namespaces = args.all_namespaces;
        options.standing_budgets = args.standing_budgets;
        options.max_eviction_timeout = args.max_eviction_timeout;
        (options.pod, options.memory_limit) = (args.leader_pod.clone(), args.memory_limit);
        let serve_metrics = |address| command::start_metrics_server(address, print::log);
        let metrics_server = args.metrics_listen.map(serve_metrics).transpose()?;
        if metrics_server.is_some() {
            streams::export_metrics();
            options.on_fleet_removed =
                Some(|namespace, name| Metrics::global().remove_fleet(namespace, name));
        }
        let url = args.advertise.as_deref();
        options.url = url.map(|url| url.trim_end_matches('/').to_owned());
        exit(operator::run(cluster, listener, tls, webhook, options, stop).await)
    });
    // Do not wait for a pending DNS lookup.
    runtime.shutdown_background();
    result
}
