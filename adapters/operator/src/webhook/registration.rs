//! Completes the `ValidatingWebhookConfiguration` that the chart installs, and checks that the API
//! server reaches the webhook through it.

use super::{
    Health, Webhook,
    eviction::{CHECK_ANSWER, CHECK_POD},
    identity::Identity,
};
use crate::resource::Key;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::{Instant, sleep, timeout};

const CONFIGURATIONS: &str =
    "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
/// The name of the match condition that lists the Fleets.
const CONDITION: &str = "fleets";
/// The API server refuses an expression of more than 100,000 characters.
const MAX_EXPRESSION_BYTES: usize = 90_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Minimum interval between updates, each of which makes the API server compile the conditions.
const MIN_INTERVAL: Duration = Duration::from_millis(500);
/// How long checks must have failed before that is reported. Endpoints and configurations take a
/// moment to reach the API server.
const FAILURE_PERIOD: Duration = Duration::from_secs(10);

/// Returns a CEL expression that matches only the pods of `fleets`. The executors of a driver have
/// similar names, and their evictions must not depend on the operator.
fn match_expression(fleets: &BTreeSet<Key>, own_namespace: &str) -> String {
    let check = CHECK_POD.split_once("-exec-").unwrap_or_default().0;
    let keys = fleets
        .iter()
        .map(|(namespace, name)| (&**namespace, &**name));
    let keys = keys.chain([(own_namespace, check)]);
    let keys: Vec<_> = keys.map(|(ns, name)| format!("{ns}/{name}")).collect();
    let fleet = "request.name.substring(0, request.name.lastIndexOf('-exec-'))";
    let expression = format!("(request.namespace + '/' + {fleet}) in {}", json!(keys));
    match expression.len() > MAX_EXPRESSION_BYTES {
        true => "true".to_owned(),
        false => expression,
    }
}

/// Returns the strategic merge patch for one webhook, or `None` if it is up to date.
fn patch_for(webhook: &Value, identity: &Identity, expression: &str) -> Option<Value> {
    let current = &webhook["clientConfig"];
    let (mut client, token) = (current.clone(), &identity.token);
    client["caBundle"] = identity.ca_bundle.as_str().into();
    match current["url"].as_str() {
        Some(url) => {
            let origin: Vec<_> = url.split('/').take(3).collect();
            client["url"] = format!("{}/{token}", origin.join("/")).into();
        }
        None => client["service"]["path"] = format!("/{token}").into(),
    }
    let condition = json!({"name": CONDITION, "expression": expression});
    let conditions = webhook["matchConditions"].as_array();
    let is_current = client == *current && conditions.is_some_and(|it| it.contains(&condition));
    let patch =
        json!({"name": webhook["name"], "clientConfig": client, "matchConditions": [condition]});
    (!is_current).then_some(patch)
}

impl Webhook {
    /// Keeps the configuration up to date, and publishes the [`Health`]. Never returns.
    pub async fn register(&self) {
        let (mut fleets, mut failing_since) = (self.fleets.subscribe(), None);
        loop {
            let listed = fleets.wait_for(Option::is_some).await;
            let listed = listed.ok().and_then(|it| it.clone()).unwrap_or_default();
            let identity = self.identity.borrow().clone();
            let result = async {
                self.update_configuration(&listed, &identity).await?;
                self.check().await
            };
            let health = match result.await {
                Ok(()) => {
                    failing_since = None;
                    Health::Working(listed)
                }
                Err(_)
                    if failing_since.get_or_insert(Instant::now()).elapsed() < FAILURE_PERIOD =>
                {
                    sleep(MIN_INTERVAL).await;
                    continue;
                }
                // The API server's errors quote the URL.
                Err(error) => Health::Failing(error.replace(&identity.token, "")),
            };
            crate::metrics::record_webhook(matches!(health, Health::Working(_)));
            if *self.health.borrow() != health {
                if let Health::Failing(error) = &health {
                    tracing::warn!(target: "evenkeel::operator::webhook", "{error}");
                }
                self.health.send_replace(health);
            }
            sleep(MIN_INTERVAL).await;
            let _ = timeout(CHECK_INTERVAL, fleets.changed()).await;
        }
    }

    async fn update_configuration(
        &self,
        fleets: &BTreeSet<Key>,
        identity: &Identity,
    ) -> Result<(), String> {
        let name = format!("evenkeel-operator-{}", self.namespace);
        let path = format!("{CONFIGURATIONS}/{name}");
        let describe =
            |error| format!("cannot update ValidatingWebhookConfiguration {name}: {error}");
        let configuration: Value = self.objects.get(&path).await.map_err(describe)?;
        let expression = match_expression(fleets, &self.namespace);
        let webhooks = configuration["webhooks"].as_array().into_iter().flatten();
        let webhooks = webhooks.filter_map(|it| patch_for(it, identity, &expression));
        let webhooks: Vec<_> = webhooks.collect();
        if webhooks.is_empty() {
            return Ok(());
        }
        let version = &configuration["metadata"]["resourceVersion"];
        let patch = json!({"metadata": {"resourceVersion": version}, "webhooks": webhooks});
        let result = self.objects.patch_strategically(&path, &patch).await;
        result.map(|IgnoredAny| ()).map_err(describe)
    }

    /// Sends the dry run of an eviction, which the webhook must refuse.
    async fn check(&self) -> Result<(), String> {
        let namespace = &self.namespace;
        let path = format!("/api/v1/namespaces/{namespace}/pods/{CHECK_POD}/eviction?dryRun=All");
        let eviction =
            json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": CHECK_POD}});
        match self.objects.create(&path, &eviction).await {
            Err(error) if error.message.contains(CHECK_ANSWER) => Ok(()),
            Err(error) if error.code != Some(404) => Err(format!(
                "a test of the eviction webhook has failed: {error}"
            )),
            _ => Err("the API server admits evictions without the webhook's answer".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expression_lists_the_fleets_unless_they_are_too_many() {
        let fleets = |count| (0..count).map(|n| ("shop".to_owned(), format!("tasks-{n}")));
        let expression = match_expression(&fleets(1).collect(), "system");
        assert!(expression.ends_with(r#" in ["shop/tasks-0","system/evenkeel"]"#));
        assert_eq!(match_expression(&fleets(9000).collect(), "system"), "true");
    }
}
