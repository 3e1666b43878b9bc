//! The termination table, ordered by strength of evidence: a reason that the cluster gives takes
//! precedence over container exit statuses.
//!
//! Source paths refer to Kubernetes 1.36.3, or with the prefix `containerd` to containerd 2.2.0, or
//! with `kueue` to Kueue 0.17.0.

use super::{By, End, Example, Exit, ReportedAs, Shows, When};

const ANYTHING: Shows = Shows::ANYTHING;
const EMPTY: Example = Example {
    reason: None,
    message: None,
    disruption: None,
    main: None,
    last_words: None,
    ran: None,
    ready: None,
    taken_back: false,
    other_failed: false,
};
/// Reasons that Kueue gives for stopping a pod. `WorkloadEvicted` is followed by the cause of the
/// eviction.
pub(super) const QUEUE_REASONS: &[&str] = &[
    "WorkloadEvicted*",
    "WorkloadDeleted",
    "NoMatchingWorkload",
    "NotAdmitted",
];
/// Kueue's reasons for a pod that was not ready in time.
pub(super) const NOT_READY_REASONS: &[&str] = &[
    "WorkloadEvictedDueToPodsReadyTimeout",
    "WorkloadEvictedDueToDeactivatedDueToRequeuingLimitExceeded",
];
/// Kueue's reasons for node failures.
pub(super) const NODE_FAILURE_REASONS: &[&str] = &["WorkloadEvictedDueToNodeFailures"];

const fn disruption(disruption: &'static [&'static str]) -> Shows {
    Shows {
        disruption,
        ..ANYTHING
    }
}

const fn reason(reason: &'static [&'static str]) -> Shows {
    Shows { reason, ..ANYTHING }
}

const fn container(container: &'static [&'static str]) -> Shows {
    Shows {
        container,
        ..ANYTHING
    }
}

const fn exit(exit: Exit) -> Shows {
    Shows { exit, ..ANYTHING }
}

/// Builds an example with the given `status.reason` and `status.message`.
const fn pod_status(reason: &'static str, message: &'static str) -> Example {
    Example {
        reason: Some(reason),
        message: Some(message),
        ..EMPTY
    }
}

/// Like `pod_status`, with a main container that the node killed.
const fn killed(reason: &'static str, message: &'static str) -> Example {
    pod_status(reason, message).main(137, "Error")
}

/// Builds an example with the given disruption condition.
const fn disrupted(reason: &'static str, message: &'static str) -> Example {
    EMPTY.disruption(reason, message)
}

/// Builds an example whose main container exited with the given code and reason.
const fn exited(exit_code: i32, reason: &'static str) -> Example {
    EMPTY.main(exit_code, reason)
}

impl Example {
    const fn disruption(self, reason: &'static str, message: &'static str) -> Self {
        let disruption = Some((reason, message));
        Self { disruption, ..self }
    }

    const fn main(self, exit_code: i32, reason: &'static str) -> Self {
        let main = Some((exit_code, reason));
        Self { main, ..self }
    }

    const fn termination_message(self, message: &'static str) -> Self {
        let last_words = Some(message);
        Self { last_words, ..self }
    }

    const fn ran(self, ran: bool) -> Self {
        let ran = Some(ran);
        Self { ran, ..self }
    }
}

/// Starts a row that matches any pod status, given its name, pod state, responsible party and
/// reported cause.
const fn end(name: &'static str, when: When, by: By, reported_as: ReportedAs) -> End {
    End {
        name,
        when,
        shows: &[ANYTHING],
        by,
        reported_as,
        explanation: "",
        source: "",
        recorded_traces: &[],
        examples: &[],
    }
}

impl End {
    const fn patterns(self, patterns: &'static [Shows]) -> Self {
        Self {
            shows: patterns,
            ..self
        }
    }

    const fn description(self, description: &'static str) -> Self {
        Self {
            explanation: description,
            ..self
        }
    }

    const fn source(self, source: &'static str) -> Self {
        Self { source, ..self }
    }

    const fn traces(self, traces: &'static [&'static str]) -> Self {
        Self {
            recorded_traces: traces,
            ..self
        }
    }

    const fn examples(self, examples: &'static [Example]) -> Self {
        Self { examples, ..self }
    }
}

/// The termination table. The first matching row wins, and the last row is the catch-all.
pub const TABLE: &[End] = &[
    end("decided", When::Decided, By::Controller, ReportedAs::Decision)
        .description("Evenkeel had already decided to delete it"),
    end(
        "own_disk_limit",
        When::Finished,
        By::Template,
        ReportedAs::AppFailed,
    )
    .patterns(&[Shows {
        message: &[
            "local storage usage exceeds",
            "local ephemeral storage limit",
            "EmptyDir volume",
        ],
        ..reason(&["Evicted"])
    }])
    .description("it exceeded the disk limit in its own template; a replacement will do the same")
    .source("pkg/kubelet/eviction/eviction_manager.go, pkg/kubelet/eviction/helpers.go")
    .traces(&["empty-dir-limit", "storage-limit"])
    .examples(&[
        killed(
            "Evicted",
            "Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ",
        ),
        killed(
            "Evicted",
            "Container main exceeded its local ephemeral storage limit \"1Gi\". ",
        ),
        killed(
            "Evicted",
            "Usage of EmptyDir volume \"scratch\" exceeds the limit \"1Gi\". ",
        ),
    ]),
    end("preempted", When::Either, By::Cluster, ReportedAs::Preempted)
        .patterns(&[disruption(&["PreemptionByScheduler"])])
        .description("the scheduler preempted it for a pod of higher priority")
        .source("pkg/scheduler/framework/preemption/executor.go")
        .traces(&["preempted"])
        .examples(&[disrupted(
            "PreemptionByScheduler",
            "default-scheduler: preempting to accommodate a higher priority pod",
        )]),
    end(
        "preempted_by_queue",
        When::Either,
        By::Cluster,
        ReportedAs::Preempted,
    )
    .patterns(&[disruption(&["WorkloadEvictedDueToPreempted"])])
    .description("its queue preempted it to give the quota to other workloads")
    .source("kueue pkg/controller/jobs/pod/pod_controller.go")
    .examples(&[disrupted(
        "WorkloadEvictedDueToPreempted",
        "Preempted to accommodate a workload (UID: 1, JobUID: 2) due to prioritization in the ClusterQueue",
    )]),
    end(
        "not_ready",
        When::Either,
        By::Template,
        ReportedAs::StartFailed("PodsReadyTimeout"),
    )
    .patterns(&[Shows {
        starting: true,
        ..disruption(NOT_READY_REASONS)
    }])
    .description("it was not ready within its queue's timeout")
    .source("kueue pkg/controller/jobs/pod/pod_controller.go")
    .examples(&[disrupted(
        "WorkloadEvictedDueToPodsReadyTimeout",
        "Exceeded the PodsReady timeout default/pod-demo-exec-1-1-6a1f0",
    )
    .ran(false)]),
    end("node_removed", When::Either, By::Node, ReportedAs::NodeLost)
        .patterns(&[disruption(&["DeletionByPodGC"])])
        .description("its node was removed from the cluster")
        .source("pkg/controller/podgc/gc_controller.go")
        .traces(&["node-deleted"])
        .examples(&[disrupted("DeletionByPodGC", "PodGC: node no longer exists")]),
    end("node_silent", When::Either, By::Node, ReportedAs::NodeLost)
        .patterns(&[
            Shows {
                ready: Some(false),
                ..disruption(&["DeletionByTaintManager"])
            },
            reason(&["NodeLost"]),
            disruption(NODE_FAILURE_REASONS),
        ])
        .description("its node is unreachable")
        .source("pkg/controller/tainteviction/taint_eviction.go, pkg/util/node/node.go")
        .traces(&["node-lost"])
        .examples(&[
            Example {
                ready: Some(false),
                ..disrupted(
                    "DeletionByTaintManager",
                    "Taint manager: deleting due to NoExecute taint",
                )
            },
            disrupted(
                "WorkloadEvictedDueToNodeFailures",
                "Workload eviction triggered due to multiple TAS assigned node failures, including: node-1, node-2",
            ),
        ]),
    end("evicted_by_queue", When::Either, By::Cluster, ReportedAs::Evicted)
        .patterns(&[disruption(QUEUE_REASONS)])
        .description("its queue reclaimed its quota or was stopped")
        .source("kueue pkg/controller/jobs/pod/pod_controller.go")
        .examples(&[disrupted(
            "WorkloadEvictedDueToClusterQueueStopped",
            "The ClusterQueue is stopped",
        )]),
    end("tainted", When::Either, By::Cluster, ReportedAs::Evicted)
        .patterns(&[disruption(&[
            "DeletionByTaintManager",
            "DeletionByDeviceTaintManager",
        ])])
        .description("its node, or a device that it uses, got a taint that it does not tolerate")
        .source("pkg/controller/tainteviction/taint_eviction.go, pkg/controller/devicetainteviction/device_taint_eviction.go")
        .traces(&["tainted"])
        .examples(&[
            disrupted(
                "DeletionByTaintManager",
                "Taint manager: deleting due to NoExecute taint",
            ),
            disrupted(
                "DeletionByDeviceTaintManager",
                "Device Taint manager: deleting due to NoExecute taint",
            ),
        ]),
    end("evicted_by_api", When::Either, By::Cluster, ReportedAs::Evicted)
        .patterns(&[disruption(&["EvictionByEvictionAPI"])])
        .description("it was evicted through the eviction API, for example by a node drain")
        .source("pkg/registry/core/pod/storage/eviction.go")
        .traces(&["drained", "evicted-by-api", "evicted-despite-budget"])
        .examples(&[disrupted("EvictionByEvictionAPI", "Eviction API: evicting")]),
    // If all containers exit with 0, the kubelet drops the pod's reason and message, but the
    // condition keeps its own.
    end("node_shut_down", When::Either, By::Node, ReportedAs::NodeLost)
        .patterns(&[
            Shows {
                message: &["node shutdown"],
                ..disruption(&["TerminationByKubelet"])
            },
            reason(&["NodeShutdown", "Shutdown", "Terminated"]),
        ])
        .description("its node was shut down")
        .source("pkg/kubelet/nodeshutdown/nodeshutdown_manager.go")
        .traces(&["node-shut-down"])
        .examples(&[
            pod_status(
                "Terminated",
                "Pod was terminated in response to imminent node shutdown.",
            )
            .disruption(
                "TerminationByKubelet",
                "Pod was terminated in response to imminent node shutdown.",
            )
            .main(143, "Error"),
            disrupted(
                "TerminationByKubelet",
                "Pod was terminated in response to imminent node shutdown.",
            )
            .main(0, "Completed"),
            pod_status(
                "NodeShutdown",
                "Pod was rejected: Pod was rejected as the node is shutting down.",
            ),
        ]),
    end("preempted_by_node", When::Either, By::Node, ReportedAs::Preempted)
        .patterns(&[
            Shows {
                message: &["preempted by Kubelet"],
                ..disruption(&["TerminationByKubelet"])
            },
            reason(&["Preempting"]),
        ])
        .description("its node preempted it for a critical pod")
        .source("pkg/kubelet/preemption/preemption.go")
        .examples(&[
            pod_status("Preempting", "Preempted in order to admit critical pod")
                .disruption(
                    "TerminationByKubelet",
                    "Pod was preempted by Kubelet to accommodate a critical pod.",
                )
                .main(143, "Error"),
            disrupted(
                "TerminationByKubelet",
                "Pod was preempted by Kubelet to accommodate a critical pod.",
            )
            .main(0, "Completed"),
            pod_status("Preempting", "Preempted in order to admit critical pod").main(143, "Error"),
        ]),
    end(
        "node_refuses_for_good",
        When::Either,
        By::Template,
        ReportedAs::StartFailed(""),
    )
    .patterns(&[reason(&[
        "AppArmor",
        "InitContainerRestartPolicyForbidden",
        "PodFeatureUnsupported",
        "PodLevelResourcesNotSupported",
        "PodOSNotSupported",
        "PodOSSelectorNodeLabelDoesNotMatch",
        "SupplementalGroupsPolicyNotSupported",
        "SysctlForbidden",
    ])])
    .description("its template requires a feature that the node does not allow; select other nodes or \
         remove the setting")
    .source("pkg/kubelet/lifecycle/predicate.go, pkg/kubelet/lifecycle/handlers.go, pkg/kubelet/sysctl/allowlist.go")
    .examples(&[pod_status(
        "SysctlForbidden",
        "Pod was rejected: forbidden sysctl: \"net.core.somaxconn\" not allowlisted",
    )]),
    end("node_refuses", When::Either, By::Node, ReportedAs::Evicted)
        .patterns(&[
            reason(&[
                "OutOf*",
                "EmptyPodSharedPoolError",
                "InvalidNodeInfo",
                "NodeAffinity",
                "NodeName",
                "NodePorts",
                "SMTAlignmentError",
                "TaintToleration",
                "TopologyAffinityError",
                "UnexpectedAdmissionError",
                "UnexpectedPredicateFailureType",
                "UnknownReason",
                "VolumeAttachmentLimitExceeded",
            ]),
            Shows {
                message: &["Pod was rejected: "],
                ..ANYTHING
            },
        ])
        .description("its node rejected it, for example for lack of resources")
        .source("pkg/kubelet/kubelet.go, pkg/kubelet/lifecycle/predicate.go, pkg/kubelet/cm/admission/errors.go, pkg/kubelet/cm/cpumanager/policy_static.go, pkg/kubelet/cm/topologymanager/topology_manager.go, pkg/kubelet/volumemanager/volume_manager.go, pkg/scheduler/framework/plugins/names/names.go")
        .traces(&["rejected-by-affinity", "rejected-by-node"])
        .examples(&[
            pod_status(
                "OutOfcpu",
                "Pod was rejected: Node didn't have enough resource: cpu, requested: 4000, used: 13000, capacity: 16000",
            ),
            pod_status(
                "NodeAffinity",
                "Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
            ),
            pod_status(
                "UnexpectedAdmissionError",
                "Pod was rejected: Allocate failed due to no healthy devices present; cannot allocate unhealthy devices example.com/device, which is unexpected",
            ),
            pod_status(
                "Evicted",
                "Pod was rejected: The node had condition: [MemoryPressure]. ",
            ),
        ]),
    // Before Kubernetes 1.26, this eviction set no disruption condition.
    end("node_pressure", When::Either, By::Node, ReportedAs::Evicted)
        .patterns(&[disruption(&["TerminationByKubelet"]), reason(&["Evicted"])])
        .description("its node ran low on memory, disk or process ids")
        .source("pkg/kubelet/eviction/eviction_manager.go, pkg/kubelet/eviction/helpers.go")
        .traces(&["disk-pressure", "memory-pressure"])
        .examples(&[
            pod_status(
                "Evicted",
                "The node was low on resource: memory. Threshold quantity: 100Mi, available: 62140Ki. ",
            )
            .disruption(
                "TerminationByKubelet",
                "The node was low on resource: memory. Threshold quantity: 100Mi, available: 62140Ki. ",
            )
            .main(137, "Error"),
            killed("Evicted", "The node was low on resource: memory. "),
        ]),
    end("disrupted", When::Either, By::Cluster, ReportedAs::Evicted)
        .patterns(&[disruption(&["*"])])
        .description("it was disrupted; its DisruptionTarget condition has the reason")
        .source("staging/src/k8s.io/api/core/v1/types.go")
        .examples(&[disrupted("TakenBack", "the instance is taken back")]),
    end("reported", When::Reported, By::Cluster, ReportedAs::Report)
        .description("its disruption was reported in advance"),
    end("deleted", When::Going, By::Other, ReportedAs::DeletedByOther)
        .description("another client deleted its pod")
        .source("staging/src/k8s.io/apiserver/pkg/registry/rest/delete.go")
        .traces(&[
            "delete-and-fails",
            "delete-beyond-grace",
            "delete-unscheduled",
            "delete-while-it-pulls",
            "delete-within-grace",
            "delete-without-grace",
            "deleted-without-kubelet",
            "finalizer",
            "image-missing",
            "kubelet-restarted",
            "pre-stop",
            "pre-stop-too-long",
        ])
        .examples(&[EMPTY]),
    end(
        "deadline",
        When::Finished,
        By::Template,
        ReportedAs::Completed("DeadlineExceeded"),
    )
    .patterns(&[reason(&["DeadlineExceeded"])])
    .description("it reached the activeDeadlineSeconds of its template")
    .source("pkg/kubelet/active_deadline.go")
    .traces(&["active-deadline"])
    .examples(&[killed(
        "DeadlineExceeded",
        "Pod was active on the node longer than the specified deadline",
    )]),
    // This status appears first when a running pod is rejected; the kubelet reports the reason
    // later.
    end("taken_back", When::Finished, By::Node, ReportedAs::Evicted)
        .patterns(&[Shows {
            taken_back: true,
            ..exit(Exit::Killed)
        }])
        .description("its node rejected it after a kubelet restart")
        .source("pkg/kubelet/status/status_manager.go")
        .traces(&["no-longer-wanted"])
        .examples(&[Example {
            taken_back: true,
            ..killed(
                "NodeAffinity",
                "Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
            )
        }]),
    end("node_restarted", When::Finished, By::Node, ReportedAs::NodeLost)
        .patterns(&[Shows {
            exit: Exit::Other,
            ..container(&["Unknown"])
        }])
        .description("its node or container runtime was restarted; the exit status is unknown")
        .source("containerd internal/cri/server/helpers.go")
        .traces(&["node-rebooted"])
        .examples(&[exited(255, "Unknown")]),
    end("container_lost", When::Finished, By::Node, ReportedAs::NodeLost)
        .patterns(&[Shows {
            exit: Exit::Other,
            ..container(&["ContainerStatusUnknown"])
        }])
        .description("its node lost track of its container; the exit status is unknown")
        .source("pkg/kubelet/status/status_manager.go, pkg/kubelet/container/runtime.go")
        .examples(&[exited(137, "ContainerStatusUnknown")
            .termination_message("The container could not be located when the pod was terminated")]),
    end(
        "command_not_started",
        When::Finished,
        By::Template,
        ReportedAs::StartFailed(""),
    )
    .patterns(&[container(&["StartError", "ContainerCannotRun"])])
    .description("its command could not be started: it is missing from the image or not executable")
    .source("containerd internal/cri/server/helpers.go")
    .traces(&["command-not-executable", "command-not-found"])
    .examples(&[exited(128, "StartError")
        .termination_message("exec: \"no-such-program\": executable file not found in $PATH")
        .ran(false)]),
    end(
        "init_container_failed",
        When::Finished,
        By::Template,
        ReportedAs::StartFailed(""),
    )
    .patterns(&[container(&["Init:*"])])
    .description("an init container failed, so the main one was never started; the exit code is the init container's")
    .source("pkg/kubelet/kubelet_pods.go, pkg/printers/internalversion/printers.go")
    .traces(&["init-fails"])
    .examples(&[exited(2, "Init:Error")
        .termination_message("404 for extras.jar")
        .ran(false)]),
    end(
        "sidecar_failed",
        When::Finished,
        By::Program,
        ReportedAs::AppFailed,
    )
    .patterns(&[
        Shows {
            other_failed: true,
            ..exit(Exit::Zero)
        },
        Shows {
            goes_on: true,
            other_failed: true,
            ..ANYTHING
        },
    ])
    .description("another of its containers failed, and check_all_containers is enabled")
    .source("pkg/kubelet/kubelet_pods.go")
    .examples(&[
        Example {
            other_failed: true,
            ..exited(0, "Completed")
        },
        Example {
            other_failed: true,
            ..EMPTY
        },
    ]),
    end(
        "ended_well",
        When::Finished,
        By::Program,
        ReportedAs::Completed("exited"),
    )
    .patterns(&[exit(Exit::Zero)])
    .description("its main container exited with code 0")
    .source("pkg/kubelet/kubelet_pods.go")
    .traces(&[
        "config-map-missing",
        "gated",
        "good-end",
        "init-sidecar",
        "init-sidecar-loops",
        "init-works",
        "oom-child-and-succeeds",
        "oom-sidecar",
        "secret-missing",
        "sidecar-fails",
    ])
    .examples(&[exited(0, "Completed"), exited(0, "OOMKilled")]),
    end(
        "out_of_memory",
        When::Finished,
        By::Program,
        ReportedAs::OomKilled,
    )
    .patterns(&[container(&["OOMKilled"])])
    .description("it exceeded its memory limit, or failed because a child process did")
    .source("containerd internal/cri/server/helpers.go")
    .traces(&[
        "oom-child-and-fails",
        "oom-child-and-fails-cgroup-v2",
        "oom-child-and-succeeds-cgroup-v2",
        "oom-main",
    ])
    .examples(&[exited(137, "OOMKilled"), exited(5, "OOMKilled")]),
    end(
        "killed_at_start",
        When::Finished,
        By::Template,
        ReportedAs::StartFailed("killed"),
    )
    .patterns(&[Shows {
        ran: Some(false),
        ..exit(Exit::Killed)
    }])
    .description("it was killed before it was seen running, as happens when a postStart hook fails")
    .source("pkg/kubelet/kuberuntime/kuberuntime_container.go")
    .traces(&["post-start-fails"])
    .examples(&[EMPTY.main(137, "Error").ran(false)]),
    end("signal", When::Finished, By::Program, ReportedAs::AppFailed)
        .patterns(&[exit(Exit::Signal)])
        .description("a signal terminated it (exit code minus 128); with 137, a failed probe or a process \
             on its node may have killed it")
        .source("pkg/kubelet/kuberuntime/kuberuntime_manager.go")
        .traces(&["killed", "liveness", "signal", "startup-probe"])
        .examples(&[exited(139, "Error")]),
    end("failed", When::Finished, By::Program, ReportedAs::AppFailed)
        .patterns(&[exit(Exit::Other)])
        .description("its main container exited with a non-zero code")
        .source("pkg/kubelet/kubelet_pods.go")
        .traces(&[
            "container-restarts",
            "ends-without-kubelet",
            "exit-code",
            "last-words-from-log",
            "main-ends-before-sidecar",
            "read-only-root",
        ])
        .examples(&[exited(1, "Error").termination_message("no such table")]),
    end("ended_unseen", When::Finished, By::Program, ReportedAs::AppFailed)
        .patterns(&[Shows {
            ran: Some(true),
            ..ANYTHING
        }])
        .description("it ran, but its exit status is no longer available")
        .source("pkg/kubelet/kubelet_pods.go")
        .examples(&[pod_status(
            "NotFound",
            "The pod status was not found and may have been deleted from the provider",
        )
        .ran(true)]),
    end(
        "never_started",
        When::Either,
        By::Template,
        ReportedAs::StartFailed(""),
    )
    .description("none of its containers ever started")
    .source("pkg/kubelet/kubelet_pods.go")
    .examples(&[pod_status("ProviderFailed", "no such subnet").ran(false)]),
];
