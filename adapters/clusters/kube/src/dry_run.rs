//! Server-side dry runs of creating pods and claims.

use super::{ConnectError, JSON, KubeCluster};
use evenkeel_api::answer::Refused;
use http::{HeaderMap, Method, header::WARNING};

/// The result of a server-side dry run of creating a pod or a claim.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Why the server would reject the object, or `None` if it would be accepted.
    pub refused: Option<Refused>,
    /// The server's warnings, which may be present even if the object is accepted.
    pub warnings: Vec<String>,
}

impl KubeCluster {
    /// Submits a pod manifest, given as JSON, as a server-side dry run. Nothing is created.
    ///
    /// # Errors
    /// Fails if the server does not respond, rejects the credentials, or is not a Kubernetes API
    /// server.
    pub async fn dry_run(&self, manifest: String) -> Result<Verdict, ConnectError> {
        self.dry_run_at(&self.pods_path, manifest).await
    }

    /// Like [`dry_run`](Self::dry_run), for the manifest of a persistent volume claim.
    ///
    /// # Errors
    /// Fails in the same cases as [`dry_run`](Self::dry_run).
    pub async fn dry_run_claim(&self, manifest: String) -> Result<Verdict, ConnectError> {
        self.dry_run_at(&self.claims_path, manifest).await
    }

    async fn dry_run_at(
        &self,
        collection: &str,
        manifest: String,
    ) -> Result<Verdict, ConnectError> {
        let path = format!("{}&dryRun=All", self.create_path(collection));
        let content = Some((JSON, manifest.clone().into_bytes()));
        let error = |error| self.transport_error(&error);
        let response = self
            .transport
            .send("create", Method::POST, &path, content)
            .await;
        let response = response.map_err(error)?;
        let mut warnings = response.warnings.clone();
        let refused = match response.is_success() {
            true => {
                let object = response.bytes().await.map_err(error)?;
                warnings.extend(label_warning(&manifest, &object));
                None
            }
            false => Some(response.into_refusal().await.map_err(error)?),
        };
        match refused {
            Some(refused)
                if refused.code == 401 || (refused.is_foreign() && refused.code != 429) =>
            {
                Err(self.status_error(refused.code))
            }
            // The server checks for a name conflict last, so `AlreadyExists` means that all other
            // checks passed.
            refused => Ok(Verdict {
                refused: refused.filter(|refused| refused.reason != "AlreadyExists"),
                warnings,
            }),
        }
    }
}

/// Returns a warning if admission control changed labels that the fleet depends on (SEE-4).
pub(super) fn label_warning(manifest: &str, body: &[u8]) -> Option<String> {
    let (_, changed) = super::create::with_changed_labels(manifest, body)?;
    Some(format!(
        "admission control removes or changes the labels {}, so every new one would be deleted",
        changed.join(", ")
    ))
}

/// Returns the text of each `Warning` header, which has the form `299 - "text"`.
pub(super) fn warnings(headers: &HeaderMap) -> Vec<String> {
    let text = |value: &http::HeaderValue| {
        let value = String::from_utf8_lossy(value.as_bytes()).into_owned();
        let (_, quoted) = value.split_once('"')?;
        let mut text = String::new();
        let mut characters = quoted.chars();
        loop {
            match characters.next()? {
                '"' => return Some(text),
                '\\' => text.push(characters.next()?),
                character => text.push(character),
            }
        }
    };
    headers.get_all(WARNING).iter().filter_map(text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::HeaderValue;

    #[test]
    fn warnings_are_read_without_their_quotes() {
        let mut headers = HeaderMap::new();
        for value in [
            r#"299 - "would violate PodSecurity \"restricted:latest\": a \\ b""#,
            r#"299 - "größer" "Sat, 19 Dec 2026 18:00:00 GMT""#,
            r#"299 - "it never ends"#,
            "nonsense",
        ] {
            let value = HeaderValue::from_bytes(value.as_bytes()).expect("header value is valid");
            headers.append(WARNING, value);
        }
        let expected = [
            r#"would violate PodSecurity "restricted:latest": a \ b"#,
            "größer",
        ];
        assert_eq!(warnings(&headers), expected);
    }
}
