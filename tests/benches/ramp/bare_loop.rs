//! The baseline for Evenkeel: a bare kube-rs loop that creates pods 32 at a time while watching
//! them. It keeps no state.

use evenkeel::{
    PodTemplate,
    core::ExecutorId,
    template::{PodContext, ShortTemplate},
};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, Client, Config,
    api::{PostParams, WatchEvent, WatchParams},
    config::{KubeConfigOptions, Kubeconfig},
};
use std::{error::Error, path::Path};

const IN_FLIGHT: usize = 32;

/// Creates `pods` pods, and watches them until the process is killed.
pub async fn run(kubeconfig: &Path, namespace: &str, pods: u32) -> Result<(), Box<dyn Error>> {
    let kubeconfig = Kubeconfig::read_from(kubeconfig)?;
    let mut config =
        Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
    config.default_retry = false;
    config.read_timeout = None;
    let api: Api<Pod> = Api::namespaced(Client::try_from(config)?, namespace);

    let creates = stream::iter(manifests(namespace, pods))
        .map(|pod| {
            let api = api.clone();
            async move {
                let pod = serde_json::from_str(&pod)?;
                api.create(&PostParams::default(), &pod).await?;
                Ok::<_, Box<dyn Error>>(())
            }
        })
        .buffer_unordered(IN_FLIGHT)
        .try_for_each(async |()| Ok(()));
    futures::try_join!(watch(&api), creates)?;
    Ok(())
}

/// Returns the manifests that `evenkeel run` would send for a fleet of this name, so that all
/// clients put the same load on the server.
pub fn manifests(fleet: &str, pods: u32) -> impl Iterator<Item = String> {
    let short = ShortTemplate {
        image: "registry.example/worker:1".to_owned(),
        ..ShortTemplate::default()
    };
    let template = PodTemplate::try_from(&short).expect("a valid template");
    let context = PodContext {
        fleet: fleet.into(),
        group: "workers".into(),
        owner: None,
        url: None,
        claim: None,
    };
    (1..=pods).map(move |number| template.manifest(&context, ExecutorId::new(1, number)))
}

/// Watches the pods, resuming from the last revision whenever the server closes a slow watch.
async fn watch(pods: &Api<Pod>) -> Result<(), Box<dyn Error>> {
    let mut revision = "0".to_owned();
    loop {
        let mut events = pods
            .watch(&WatchParams::default(), &revision)
            .await?
            .boxed();
        while let Some(event) = events.try_next().await? {
            if let WatchEvent::Added(pod) | WatchEvent::Modified(pod) | WatchEvent::Deleted(pod) =
                event
            {
                revision = pod.metadata.resource_version.unwrap_or(revision);
            }
        }
    }
}
