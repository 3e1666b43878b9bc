//! Where the way to the cluster is written, and which of the contexts there it is.

use super::{KubeOptions, context, error::ConnectError, file::Kubeconfig};
use kube::Config;
use std::{
    ffi::OsString,
    path::{Path, PathBuf},
    time::Duration,
};

/// How long a connection may take to be made.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const SERVICE_ACCOUNT_DIR: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// What of this process's surroundings says where the cluster is.
pub struct Environment {
    pub kubeconfig: Option<OsString>,
    pub home: Option<PathBuf>,
    pub in_cluster: bool,
}

impl Environment {
    pub fn current() -> Self {
        Self {
            kubeconfig: std::env::var_os("KUBECONFIG").filter(|value| !value.is_empty()),
            home: std::env::home_dir(),
            in_cluster: in_cluster(),
        }
    }
}

/// Whether this process runs in a pod with a service account.
pub fn in_cluster() -> bool {
    std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
        && Path::new(SERVICE_ACCOUNT_DIR).join("token").exists()
}

/// The namespace of the pod that we run in.
pub fn own_namespace() -> Option<String> {
    let text = std::fs::read_to_string(Path::new(SERVICE_ACCOUNT_DIR).join("namespace")).ok()?;
    Some(text.trim().to_owned()).filter(|name| !name.is_empty())
}

/// Where a configuration was found. It is read there again, whatever kubectl would find by then: somebody may have switched its
/// context, and the fleet's executors are where they were. That a context of the same name leads to the same cluster is relied
/// on: the cluster's address and its authority may change. One with another name must lead to the same address, as the same user.
#[derive(Clone, Debug)]
pub struct ConfigSource {
    /// The kubeconfig files, in kubectl's order; none: the pod's service account.
    files: Vec<PathBuf>,
    /// The context in them. From the first reading on it is the one that was read.
    context: Option<String>,
    /// The address of its cluster and the name of its user, once it was read.
    server_and_user: Option<(String, Option<String>)>,
    namespace: Option<String>,
    in_cluster: bool,
}

impl ConfigSource {
    pub fn new(options: &KubeOptions, env: &Environment) -> Result<Self, ConnectError> {
        let non_empty = |text: &Option<String>| text.clone().filter(|text| !text.is_empty());
        Ok(Self {
            files: kubeconfig_files(options, env)?,
            context: non_empty(&options.context),
            server_and_user: None,
            namespace: non_empty(&options.namespace),
            in_cluster: env.in_cluster,
        })
    }

    pub fn read(&mut self) -> Result<Config, ConnectError> {
        let from_files = match self.files.is_empty() {
            true => Err(ConnectError::NoContext),
            false => self.read_files(),
        };
        let mut config = match from_files {
            // Files that say nothing are as good as none.
            Err(ConnectError::NoContext) if self.files.is_empty() || self.in_cluster => {
                self.files.clear();
                let unusable = |description| ConnectError::ServiceAccount { what: description };
                Config::incluster().map_err(|error| unusable(error.to_string()))?
            }
            from_files => from_files?,
        };
        if let Some(namespace) = &self.namespace {
            config.default_namespace.clone_from(namespace);
        }
        config.connect_timeout = Some(CONNECT_TIMEOUT);
        // A watch may say nothing for a minute: how long is too long is the core's business (SEE-4).
        config.read_timeout = None;
        // It repeats POSTs.
        config.default_retry = false;
        Ok(config)
    }

    fn read_files(&mut self) -> Result<Config, ConnectError> {
        let kubeconfig = Kubeconfig::read(&self.files)?;
        self.find_context(&kubeconfig);
        let name = self.context.as_deref().ok_or(ConnectError::NoContext)?;
        context::read(&kubeconfig, name)
    }

    /// The one that was read before, though it may have another name by now.
    fn find_context(&mut self, kubeconfig: &Kubeconfig) {
        let server_and_user_of = |name: &String| {
            let (context, cluster) = kubeconfig.find_context(name).ok()?;
            Some((cluster.server.clone()?, context.user.clone()))
        };
        let previous = self.server_and_user.take();
        let name = self.context.take();
        let name = name.or_else(|| kubeconfig.current_context.clone());
        let mut names = kubeconfig.context_names();
        self.context = match names
            .clone()
            .any(|candidate| Some(candidate) == name.as_ref())
        {
            true => name,
            false => {
                let renamed = names.find(|candidate| {
                    previous.is_some() && server_and_user_of(candidate) == previous
                });
                renamed.cloned().or(name)
            }
        };
        self.server_and_user = self
            .context
            .as_ref()
            .and_then(server_and_user_of)
            .or(previous);
    }
}

/// The kubeconfig files, in kubectl's order; none: the pod's service account.
fn kubeconfig_files(
    options: &KubeOptions,
    env: &Environment,
) -> Result<Vec<PathBuf>, ConnectError> {
    let explicit = options.kubeconfig.as_ref();
    if let Some(path) = explicit.filter(|path| !path.as_os_str().is_empty()) {
        return Ok(vec![path.clone()]);
    }
    let (files, looked_at): (Vec<_>, _) = match (&env.kubeconfig, &env.home) {
        (Some(list), _) => {
            let description = format!("file of those that KUBECONFIG lists ({})", list.display());
            let listed = std::env::split_paths(list).filter(|path| !path.as_os_str().is_empty());
            (listed.collect(), description)
        }
        (None, Some(home)) => {
            let path = home.join(".kube/config");
            let description = path.display().to_string();
            (vec![path], description)
        }
        (None, None) => (vec![], "home directory".into()),
    };
    // One that may not be looked at is told of when it is read.
    match files.iter().any(|path| path.try_exists().unwrap_or(true)) {
        true => Ok(files),
        false if env.in_cluster => Ok(vec![]),
        false => Err(ConnectError::NotConfigured { looked_at }),
    }
}
