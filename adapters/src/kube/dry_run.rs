//! What the server says of a pod that is not to be made: by a dry run.

use super::{ConnectError, JSON, KubeCluster, create_path};
use crate::api::answer::Refused;
use http::{HeaderMap, Method, header::WARNING};

/// What the server says of a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Why it would not be made; None: it would be.
    pub refused: Option<Refused>,
    /// What the server warns of all the same, in its own words.
    pub warnings: Vec<String>,
}

impl KubeCluster {
    /// Asks what the server would say of that pod, given as JSON. Nothing is made.
    ///
    /// # Errors
    /// There is no answer, or the server does not let us ask.
    pub async fn dry_run(&self, manifest: String) -> Result<Verdict, ConnectError> {
        let path = format!("{}&dryRun=All", create_path(&self.pods_path));
        let content = Some((JSON, manifest.into_bytes()));
        let error = |error| self.transport_error(&error);
        let response = self
            .transport
            .send("create", Method::POST, &path, content)
            .await;
        let response = response.map_err(error)?;
        let warnings = response.warnings.clone();
        let refused = match response.is_success() {
            true => None,
            false => Some(response.into_refusal().await.map_err(error)?),
        };
        match refused {
            Some(refused)
                if refused.code == 401 || (refused.is_foreign() && refused.code != 429) =>
            {
                Err(self.status_error(refused.code))
            }
            // One of that name is there, which is found out last.
            refused => Ok(Verdict {
                refused: refused.filter(|refused| refused.reason != "AlreadyExists"),
                warnings,
            }),
        }
    }
}

/// The texts of an answer's `Warning` headers, each `299 - "text"`.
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
            let value = HeaderValue::from_bytes(value.as_bytes()).expect("a value");
            headers.append(WARNING, value);
        }
        let expected = [
            r#"would violate PodSecurity "restricted:latest": a \ b"#,
            "größer",
        ];
        assert_eq!(warnings(&headers), expected);
    }
}
