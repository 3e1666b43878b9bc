# Argo CD's health check for Fleets:
#
#   kubectl -n argocd patch configmap argocd-cm --patch-file argocd.yaml
data:
  resource.customizations.health.evenkeel.dev_Fleet: |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator"}
    end
    local health = {status = "Progressing", message = "Waiting for workers"}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.status == "True" then
        if condition.type == "Stalled" then
          return {status = "Degraded", message = condition.message}
        elseif condition.type == "Ready" then
          health = {status = "Healthy", message = condition.message}
        elseif condition.type == "Reconciling" then
          health = {status = "Progressing", message = condition.message}
        end
      end
    end
    return health
