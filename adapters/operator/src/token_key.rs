//! The key from which all workers' tokens are derived. It is kept in a Secret, because workers
//! outlive the operator.

use evenkeel_kube::shared::objects::{ObjectError, Objects};
use rustls::crypto::ring::default_provider;
use serde_json::{Value, json};

pub(super) const SECRET: &str = "evenkeel-operator";
const FIELD: &str = "token-key";

/// Returns the key, and generates it first if there is none.
pub(super) async fn load(objects: &Objects, namespace: &str) -> Result<String, String> {
    let mut result = read_or_generate(objects, namespace).await;
    // Another operator has generated the key in the meantime.
    if result.as_ref().is_err_and(|error| error.code == Some(409)) {
        result = read_or_generate(objects, namespace).await;
    }
    let secret = result.map_err(|error| format!("cannot use the Secret {SECRET}: {error}"))?;
    let key = key_in(&secret).map(str::to_owned);
    key.ok_or_else(|| format!("the Secret {SECRET} has no field {FIELD}"))
}

/// Returns the field in its stored encoding, which is as good a key as the decoded bytes.
fn key_in(secret: &Value) -> Option<&str> {
    secret["data"][FIELD].as_str().filter(|key| !key.is_empty())
}

async fn read_or_generate(objects: &Objects, namespace: &str) -> Result<Value, ObjectError> {
    let collection = format!("/api/v1/namespaces/{namespace}/secrets");
    let path = format!("{collection}/{SECRET}");
    let with_key =
        |metadata: Value| json!({"metadata": metadata, "stringData": {FIELD: random_key()}});
    match objects.get::<Value>(&path).await {
        Ok(secret) if key_in(&secret).is_some() => Ok(secret),
        // With an empty Secret in place, the operator need not be allowed to create one.
        Ok(secret) => {
            let unchanged = json!({"resourceVersion": secret["metadata"]["resourceVersion"]});
            objects.patch(&path, &with_key(unchanged)).await
        }
        Err(error) if error.code == Some(404) => {
            let secret = with_key(json!({"name": SECRET}));
            objects.create(&collection, &secret).await
        }
        Err(error) => Err(error),
    }
}

pub(super) fn random_key() -> String {
    let mut bytes = [0; 32];
    let filled = default_provider().secure_random.fill(&mut bytes);
    filled.expect("the operating system provides random numbers");
    bytes.map(|byte| format!("{byte:02x}")).concat()
}
