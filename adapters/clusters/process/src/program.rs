//! Converts a pod's single container into a program to run as a process.

use super::{environment::Environment, shebang::interpreter_problem, supervisor::Supervisor};
use evenkeel_api::{labels, quantity::Quantity};
use evenkeel_port::{
    environment::PRIVATE_DIR_ENV_VAR,
    template::{
        FieldPath,
        command::{take_field, unused_spec_fields},
        known::{field, fields_of},
    },
};
use serde_json::{Map, Value};
use std::{
    ffi::OsString,
    fs::File,
    io,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
};

/// Kubernetes' default grace period, in seconds.
const DEFAULT_GRACE_S: u32 = 30;

/// The container settings needed while its process is running. Parsing them never fails, because a
/// running process must be adopted even if its manifest is no longer considered valid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Container {
    pub name: String,
    /// The memory limit in bytes, for the process and all its children.
    pub memory: Option<u64>,
    /// Whether the process belongs to a pool.
    pub is_pooled: bool,
}

impl Container {
    /// Reads the settings from a pod manifest.
    pub fn from_manifest(manifest: &str) -> Self {
        let pod: Value = serde_json::from_str(manifest).unwrap_or_default();
        Self::take_from(&mut pod["spec"]["containers"][0].clone())
    }

    fn take_from(container: &mut Value) -> Self {
        let memory = take_field(container, &["resources", "limits", "memory"]);
        let memory = memory.as_str().map_or(memory.to_string(), str::to_owned);
        let memory = memory.parse::<Quantity>().ok().and_then(Quantity::bytes);
        let mut variables = container["env"].as_array().into_iter().flatten();
        let is_pooled = variables.any(|variable| variable["name"] == PRIVATE_DIR_ENV_VAR);
        Self {
            is_pooled,
            name: text(&take_field(container, &["name"])),
            memory: memory.filter(|bytes| *bytes > 0),
        }
    }
}

/// The command line, environment and working directory that a pod specifies.
#[derive(Clone)]
pub(super) struct Program {
    pub container: Container,
    argv: Vec<OsString>,
    /// The command's first word, before its variables are expanded.
    written_name: String,
    env: Environment,
    working_dir: Option<PathBuf>,
    /// The grace period in seconds.
    grace_s: u32,
    /// Whether the program runs in a private working directory created for it.
    pub has_private_dir: bool,
    /// Whether that directory is also the program's `TMPDIR`.
    has_private_tmpdir: bool,
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

impl Program {
    /// Parses a pod manifest. The error names the invalid field.
    pub fn from_manifest(manifest: &str) -> Result<Self, String> {
        let mut pod = serde_json::from_str(manifest).map_err(|error| error.to_string())?;
        Self::take_from(&mut pod, false)
    }

    /// Returns the fields of the pod's spec that have no effect on its process. Returns an empty
    /// list if the pod is invalid.
    pub fn ignored_fields(pod: &Value) -> Vec<FieldPath> {
        let mut rest = pod.clone();
        match Self::take_from(&mut rest, false) {
            Ok(_) => unused_spec_fields(pod, &rest),
            Err(_) => Vec::new(),
        }
    }

    /// Returns the variables in the pod's `env` that refer to a variable that is not set.
    pub fn unresolved_variables(pod: &Value, is_pooled: bool) -> Vec<String> {
        let program = Self::take_from(&mut pod.clone(), is_pooled);
        program.map(|it| it.env.unresolved).unwrap_or_default()
    }

    /// `is_pool_template` marks a pool's template, which does not show that as its pods do.
    fn take_from(pod: &mut Value, is_pool_template: bool) -> Result<Self, String> {
        let annotations = take_field(pod, &["metadata", "annotations"]);
        for field in ["initContainers", "volumes"] {
            let value = take_field(pod, &["spec", field]);
            if !value.as_array().is_none_or(Vec::is_empty) {
                return Err(format!("spec.{field}: not supported for processes"));
            }
        }
        // A process is never restarted, as the template requires.
        take_field(pod, &["spec", "restartPolicy"]);
        let grace = take_field(pod, &["spec", "terminationGracePeriodSeconds"]).as_u64();
        let grace_s = grace.map_or(DEFAULT_GRACE_S, |grace| {
            u32::try_from(grace).unwrap_or(u32::MAX)
        });
        let containers = pod.pointer_mut("/spec/containers");
        let containers = containers.and_then(|value| value.as_array_mut().map(Vec::as_mut_slice));
        let Some([container]) = containers else {
            return Err("spec.containers: a process must have exactly one container".to_owned());
        };
        // These fields are irrelevant to a process, so they are not reported as ignored.
        for path in [
            &["image"][..],
            &["imagePullPolicy"],
            &["ports"],
            &["resources", "requests"],
            &["terminationMessagePolicy"],
        ] {
            take_field(container, path);
        }
        let requested = annotations[labels::INHERIT_ENV].as_str();
        let settings = Container::take_from(container);
        let is_pooled = settings.is_pooled || is_pool_template;
        let mut env = Environment::inherit(requested, is_pooled, std::env::vars_os());
        let mut sets_tmpdir = false;
        for variable in take_field(container, &["env"])
            .as_array()
            .into_iter()
            .flatten()
        {
            let name = text(&variable["name"]);
            if !variable["valueFrom"].is_null() {
                return Err(format!(
                    "spec.containers[0].env[{name}].valueFrom: not supported for processes; use \
                     value instead"
                ));
            }
            if name.is_empty() || name.contains(['=', '\0']) {
                return Err(format!(
                    "spec.containers[0].env[{name}].name: must be non-empty and must not contain \
                     = or NUL"
                ));
            }
            sets_tmpdir |= name == "TMPDIR";
            if name != PRIVATE_DIR_ENV_VAR {
                env.set(&name, &text(&variable["value"]));
            }
        }
        let has_private_tmpdir = is_pooled && !sets_tmpdir;
        let argv = ["command", "args"].map(|key| take_field(container, &[key]));
        let argv = argv.iter().filter_map(Value::as_array).flatten();
        let written_name = argv.clone().next().map(text).unwrap_or_default();
        let mut argv: Vec<_> = argv.map(|arg| env.expand(&text(arg))).collect();
        if argv.is_empty() {
            let known = fields_of("Container").unwrap_or_default();
            let mut keys = container.as_object().into_iter().flat_map(Map::keys);
            return Err(match keys.find(|key| field(known, key).is_none()) {
                Some(key) => format!("spec.containers[0].{key}: unknown container field"),
                None => {
                    let message = "required for a process, because the image is ignored";
                    format!("spec.containers[0].command: {message}")
                }
            });
        }
        let working_dir = take_field(container, &["workingDir"]);
        let working_dir = working_dir.as_str().map(PathBuf::from);
        let has_private_dir = annotations[labels::OWN_FOLDER] == "true";
        if working_dir.is_some() && has_private_dir {
            let message =
                "cannot be combined with a private working directory (evenkeel.dev/own-folder)";
            return Err(format!("spec.containers[0].workingDir: {message}"));
        }
        if is_pooled && !has_private_dir {
            resolve_paths(&mut argv, working_dir.as_deref().unwrap_or(Path::new(".")));
        }
        Ok(Self {
            container: settings,
            argv,
            written_name,
            env,
            working_dir,
            grace_s,
            has_private_dir: has_private_dir || is_pooled,
            has_private_tmpdir,
        })
    }

    /// Returns why the program cannot currently be started, such as a missing executable or working
    /// directory.
    pub fn start_problem(&self) -> Option<String> {
        if let Err(message) = self.check_working_dir() {
            return Some(message.to_string());
        }
        let problem = self.program_problem()?;
        // The problem names the program, which may contain the value of an inherited variable.
        Some(match self.written_name.contains("$(") {
            true => format!(
                "program {} was not found or cannot be run",
                self.written_name
            ),
            false => problem,
        })
    }

    fn program_problem(&self) -> Option<String> {
        let program = self.argv.first()?;
        let name = &*program.to_string_lossy();
        if name.contains("$(") {
            return None;
        }
        if self.has_private_dir && name.contains('/') && !name.starts_with('/') {
            return Some(format!(
                "the relative path {name} does not exist in an executor's private working \
                 directory; use an absolute path"
            ));
        }
        let current_dir = std::env::current_dir().unwrap_or_default();
        let working_dir = self.working_dir.as_ref().unwrap_or(&current_dir);
        // Without `PATH`, the shell uses its own default, so skip the check.
        let paths = self.env.get("PATH")?;
        let paths = std::env::split_paths(paths).map(|path| working_dir.join(path));
        let paths = std::env::join_paths(paths).ok()?;
        if let Ok(found) = which::which_in(program, Some(paths), working_dir) {
            return interpreter_problem(&found);
        }
        let path = working_dir.join(name.strip_prefix("./").unwrap_or(name));
        Some(if !name.contains('/') {
            format!("program {name} not found in PATH")
        } else if path.exists() {
            format!("{} is not an executable file", path.display())
        } else {
            format!("{} does not exist", path.display())
        })
    }

    /// Checks that the working directory exists.
    fn check_working_dir(&self) -> io::Result<()> {
        let missing = self
            .working_dir
            .as_ref()
            .filter(|working_dir| !working_dir.is_dir());
        missing.map_or(Ok(()), |working_dir| {
            let message = format!("directory {} does not exist", working_dir.display());
            Err(io::Error::new(io::ErrorKind::NotFound, message))
        })
    }

    /// Spawns a supervisor for the program.
    ///
    /// # Errors
    /// Returns `InvalidInput` if the program does not exist or is not executable, or any error from
    /// checking the working directory or spawning.
    pub fn start(
        &self,
        exit_code_path: &Path,
        log: File,
        private_dir: Option<&Path>,
    ) -> io::Result<Supervisor> {
        self.check_working_dir()?;
        if let Some(message) = self.start_problem() {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        }
        let mut env = self.env.variables.clone();
        if let Some(private_dir) = private_dir.filter(|_| self.has_private_tmpdir) {
            // Temporary files are then removed with the executor, and no other executor sees them.
            env.insert("TMPDIR".into(), std::path::absolute(private_dir)?.into());
        }
        let env = env.into_iter();
        let working_dir = private_dir.or(self.working_dir.as_deref());
        Supervisor::start(
            &self.argv,
            env,
            working_dir,
            self.grace_s,
            exit_code_path,
            log,
        )
    }
}

/// Makes the relative paths in a command absolute, so that it also runs outside `base`. A word
/// without a slash is a path only if it is an argument that names a file.
fn resolve_paths(argv: &mut [OsString], base: &Path) {
    for (index, word) in argv.iter_mut().enumerate() {
        let (path, has_slash) = (base.join(&*word), word.as_bytes().contains(&b'/'));
        let is_path = match (index, has_slash) {
            (0, _) => has_slash,
            (_, true) => path.exists(),
            (_, false) => path.is_file(),
        };
        if is_path
            && Path::new(word).is_relative()
            && let Ok(path) = std::path::absolute(path)
        {
            *word = path.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn program(container: Value) -> Result<Program, String> {
        Program::from_manifest(&json!({"spec": {"containers": [container]}}).to_string())
    }

    #[test]
    fn variables_are_expanded_in_arguments() {
        let env = json!([{"name": "ID", "value": "1-2"}, {"name": "URL", "value": "http://$(ID)/$$(ID)"}]);
        let parsed = program(
            json!({"name": "main", "command": ["run", "$(URL)"], "args": ["$(NOT)", "5$"], "env": env}),
        );
        let parsed = parsed.expect("a program");
        assert_eq!(parsed.argv, ["run", "http://1-2/$(ID)", "$(NOT)", "5$"]);
    }

    #[test]
    fn missing_program_is_named_in_the_error() {
        let start_problem =
            |container: Value| program(container).expect("a program").start_problem();
        for command in ["sh", "/bin/sh", "$(EVENKEEL_GROUP)"] {
            assert_eq!(
                start_problem(json!({"name": "main", "command": [command]})),
                None
            );
        }
        let nowhere = start_problem(json!({"name": "main", "command": ["no-such-worker"]}));
        let message = "program no-such-worker not found in PATH";
        assert_eq!(nowhere.as_deref(), Some(message));
        let inherited = start_problem(json!({"name": "main", "command": ["$(PATH)/worker"]}));
        let message = "program $(PATH)/worker was not found or cannot be run";
        assert_eq!(inherited.as_deref(), Some(message));
        let relative = json!({"name": "main", "command": ["./worker"], "workingDir": "/bin"});
        assert_eq!(
            start_problem(relative).as_deref(),
            Some("/bin/worker does not exist")
        );
        let nowhere = json!({"name": "main", "command": ["sh"], "workingDir": "/nowhere"});
        let message = "directory /nowhere does not exist";
        assert_eq!(start_problem(nowhere).as_deref(), Some(message));
        let no_program = json!({"name": "main", "command": ["/etc/passwd"]});
        let message = "/etc/passwd is not an executable file";
        assert_eq!(start_problem(no_program).as_deref(), Some(message));
    }

    #[test]
    fn missing_interpreter_is_named_in_the_error() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().expect("a directory");
        let script = dir.path().join("worker");
        let start_problem = |text: &str| {
            std::fs::write(&script, text).expect("the script is written");
            let executable = std::fs::Permissions::from_mode(0o700);
            std::fs::set_permissions(&script, executable).expect("the mode is set");
            let program = program(json!({"name": "main", "command": [script]}));
            program.expect("a program").start_problem()
        };
        for text in [
            "#!/bin/sh\nexit\n",
            "#! /bin/sh -e\n",
            "#!\n",
            "exit\r\n",
            "",
        ] {
            assert_eq!(start_problem(text), None, "{text:?}");
        }
        let path = script.display();
        let message = format!("{path} has Windows line endings (CRLF); save it with LF");
        assert_eq!(start_problem("#!/bin/sh\r\nexit\r\n"), Some(message));
        let message = format!("the interpreter /nowhere/python of {path} does not exist");
        assert_eq!(start_problem("#!/nowhere/python -u\n"), Some(message));
    }

    #[test]
    fn ignored_fields_are_listed() {
        let container = json!({"name": "main", "image": "i", "command": ["a"], "env": [{"name": "A", "value": "b"}], "ports": [{"containerPort": 1}],
            "resources": {"requests": {"cpu": 1}, "limits": {"cpu": 1, "memory": "1Gi"}}, "livenessProbe": {"exec": {}}, "securityContext": {}});
        let spec = json!({"restartPolicy": "Never", "securityContext": {"runAsUser": 1}, "volumes": [],
            "terminationGracePeriodSeconds": 5, "containers": [container], "activeDeadlineSeconds": 9});
        let pod = json!({"metadata": {"labels": {"a": "b"}}, "spec": spec});
        let mut ignored_fields = Program::ignored_fields(&pod);
        ignored_fields.sort();
        let ignored_fields: Vec<_> = ignored_fields.iter().map(ToString::to_string).collect();
        let expected = [
            "spec.activeDeadlineSeconds",
            "spec.containers[0].livenessProbe",
            "spec.containers[0].resources.limits.cpu",
            "spec.securityContext",
        ];
        assert_eq!(ignored_fields, expected);
    }

    #[test]
    fn unsupported_fields_are_rejected_by_name() {
        let secret =
            json!([{"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}}]);
        for (container, field) in [
            (json!({"name": "main", "image": "worker"}), "command"),
            (json!({"name": "main", "comand": ["a"]}), "comand"),
            (
                json!({"name": "main", "command": ["a"], "env": secret}),
                "env[KEY].valueFrom",
            ),
            (
                json!({"name": "main", "command": ["a"], "env": [{"name": "a=b", "value": "c"}]}),
                "env[a=b].name",
            ),
        ] {
            let message = program(container).err().expect("refused");
            assert!(message.contains(field), "{message}");
        }
        let volumes =
            json!({"spec": {"containers": [{"command": ["a"]}], "volumes": [{"name": "v"}]}});
        let message = Program::from_manifest(&volumes.to_string())
            .err()
            .expect("refused");
        assert!(message.contains("spec.volumes"), "{message}");
    }
}
