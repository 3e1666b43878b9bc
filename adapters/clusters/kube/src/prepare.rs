//! Completes a request with what only the API server knows: the form of a new pod's node affinity
//! (GROW-7), and the current resources of a pod that is resized (SIZE).
//!
//! A required affinity is reliable, but Karpenter adds no node for a pod whose required affinity
//! names a node, by field or by hostname label. Where Karpenter is installed, pods therefore get a
//! preferred affinity.
//!
//! The exception is the replacement of an executor that ended on an avoided node. It fits on that
//! node, so Karpenter would not add a node for it anyway, and with a mere preference it would
//! return there whenever the other nodes are full.

use super::{KubeCluster, karpenter::KarpenterDetector};
use evenkeel_api::pod::Pod;
use evenkeel_port::{AvoidedNodes, Request};

impl KubeCluster {
    /// Implements [`Cluster::prepare`](evenkeel_port::Cluster::prepare). Fleets that share a
    /// connection also share `karpenter`.
    pub(super) async fn prepare_with(
        &self,
        request: Request,
        avoid: &AvoidedNodes,
        karpenter: &KarpenterDetector,
    ) -> Request {
        self.transport.ready().await;
        if let Request::Resize { name, .. } = &request
            && let Some(pod) = self.read_pod(name).await
        {
            return request.with_resources_of(&pod);
        }
        let may_prefer = !avoid.nodes.is_empty() && !avoid.is_replacement;
        match may_prefer && karpenter.is_installed(&self.transport).await {
            true => request.with_deprioritized_nodes(&avoid.nodes),
            false => request.with_excluded_nodes(&avoid.nodes),
        }
    }

    async fn read_pod(&self, name: &str) -> Option<Pod> {
        let (body, _) = self
            .transport
            .read("get", &self.pod_path(name))
            .await
            .ok()?;
        serde_json::from_slice(&body).ok()
    }
}
