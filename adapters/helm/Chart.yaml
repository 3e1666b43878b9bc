apiVersion: v2
name: evenkeel
description: Runs Fleets, sets of worker pods whose scale-in and rollouts let busy workers finish their tasks
type: application
version: 0.3.0
appVersion: 0.3.0
# ValidatingAdmissionPolicy is stable since 1.30.
kubeVersion: ">=1.30.0-0"
