//! Selects the source of the cluster config: a context in kubeconfig files, or the pod's service
//! account.

use super::{KubeOptions, context, error::ConnectError, file};
use kube::{Config, config::Kubeconfig};
use std::{
    ffi::OsString,
    path::{Path, PathBuf},
    time::Duration,
};

/// Timeout for establishing a connection.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const SERVICE_ACCOUNT_DIR: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// The parts of the process environment that determine where the cluster config is found.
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

/// Returns whether this process runs in a pod with a service account.
pub fn in_cluster() -> bool {
    std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
        && Path::new(SERVICE_ACCOUNT_DIR).join("token").exists()
}

/// Returns the namespace of the pod that this process runs in.
pub fn own_namespace() -> Option<String> {
    let text = std::fs::read_to_string(Path::new(SERVICE_ACCOUNT_DIR).join("namespace")).ok()?;
    Some(text.trim().to_owned()).filter(|name| !name.is_empty())
}

/// The source from which a config was first loaded.
///
/// Reloads always use this source, because the executors stay in the same cluster even if the user
/// switches kubectl's current context. A context with the same name is assumed to refer to the same
/// cluster, although its address and CA may change. A renamed context is accepted only if it has
/// the same server address and user.
#[derive(Clone, Debug)]
pub struct ConfigSource {
    /// The kubeconfig files, in kubectl's order. Empty if the pod's service account is used.
    files: Vec<PathBuf>,
    /// The context's name. The first read pins it to the context that was used.
    context: Option<String>,
    /// The context's server address and user name, as last read.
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
            // In a pod, fall back to the service account if the files select no context.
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
        // A healthy watch can be silent for a minute. The core decides when it has been silent for
        // too long (SEE-4).
        config.read_timeout = None;
        // kube's default retry policy also repeats POST requests.
        config.default_retry = false;
        Ok(config)
    }

    /// Returns the name of the user that was last read, and the file that defines it.
    pub fn user_location(&self) -> Option<(&str, &Path)> {
        let name = self.server_and_user.as_ref()?.1.as_deref()?;
        let defines_user = |path: &&PathBuf| {
            let kubeconfig = file::read(std::slice::from_ref(path));
            kubeconfig.is_ok_and(|kubeconfig| file::find_user(&kubeconfig, name).is_ok())
        };
        Some((name, self.files.iter().find(defines_user)?))
    }

    fn read_files(&mut self) -> Result<Config, ConnectError> {
        let kubeconfig = file::read(&self.files)?;
        self.find_context(&kubeconfig);
        let name = self.context.as_deref().ok_or(ConnectError::NoContext)?;
        context::read(&kubeconfig, name)
    }

    /// Selects the context that was used before, even if it has been renamed.
    fn find_context(&mut self, kubeconfig: &Kubeconfig) {
        let server_and_user_of = |name: &String| {
            let (context, cluster) = file::find_context(kubeconfig, name).ok()?;
            Some((cluster.server.clone()?, context.user.clone()))
        };
        let previous = self.server_and_user.take();
        let name = self.context.take();
        let name = name.or_else(|| kubeconfig.current_context.clone());
        let mut names = kubeconfig.contexts.iter().map(|entry| &entry.name);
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

/// Returns the kubeconfig files in kubectl's order, or an empty list to use the pod's service
/// account.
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
            let description = format!("file listed in KUBECONFIG ({})", list.display());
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
    // Treat an inaccessible file as present, so that reading it reports the error.
    match files.iter().any(|path| path.try_exists().unwrap_or(true)) {
        true => Ok(files),
        false if env.in_cluster => Ok(vec![]),
        false => Err(ConnectError::NotConfigured { looked_at }),
    }
}
