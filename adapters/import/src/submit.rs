//! Parses the options of `spark-submit`, from a script or from a string in another tool's JSON.

use super::Application;
use crate::spark::{ImportError, Setting, is_carried, units};

/// Options that are aliases of Spark settings.
const OPTIONS: [(&str, &str); 13] = [
    ("--name", "spark.app.name"),
    ("--master", "spark.master"),
    ("--deploy-mode", "spark.submit.deployMode"),
    ("--executor-memory", "spark.executor.memory"),
    ("--executor-cores", "spark.executor.cores"),
    ("--num-executors", "spark.executor.instances"),
    ("--driver-memory", "spark.driver.memory"),
    ("--driver-cores", "spark.driver.cores"),
    ("--driver-java-options", "spark.driver.extraJavaOptions"),
    ("--driver-class-path", "spark.driver.extraClassPath"),
    ("--driver-library-path", "spark.driver.extraLibraryPath"),
    ("--py-files", "spark.submit.pyFiles"),
    ("--queue", "spark.yarn.queue"),
];

/// Options that do not affect the executors' pods.
const DRIVER_OPTIONS: &str = "--class --jars --packages --exclude-packages --repositories --files \
    --archives --proxy-user --principal --keytab --remote";

/// Options without a value.
const SWITCHES: [&str; 8] = [
    "--verbose",
    "-v",
    "--supervise",
    "--version",
    "--help",
    "-h",
    "--usage-error",
    "--load-spark-defaults",
];

/// Replaces the `$` of a shell expansion, whose value is only known when the script runs.
const EXPANSION_MARK: char = '\u{e000}';

/// Returns the application that a script submits.
pub fn parse_script(text: &str, name: &str) -> Result<Application, ImportError> {
    // Join continued lines, which end in a backslash or, on Windows, a caret.
    let text = text.replace("\\\n", " ").replace("^\n", " ");
    let commands: Vec<_> = text.lines().filter_map(submit_arguments).collect();
    let message = match &commands[..] {
        [words] => return build_application(words, name),
        [] => {
            "no line starts an application with spark-submit; if the command is in a variable, \
             write it out"
        }
        _ => {
            "the script starts several applications, and each needs its own fleet; import them \
             from separate files"
        }
    };
    Err(ImportError(format!("{name}: {message}")))
}

/// Builds the application from the options. A setting whose value contains a shell expansion is
/// dropped, or is an error if executors need it.
fn build_application(words: &[String], name: &str) -> Result<Application, ImportError> {
    let mut application = Application::default();
    apply_options(words, name, &mut application);
    let settings = std::mem::take(&mut application.settings);
    for (index, setting) in settings.iter().enumerate() {
        // The last value of a key wins.
        if settings[index + 1..]
            .iter()
            .any(|later| later.key == setting.key)
        {
            continue;
        }
        if !setting.value.contains(EXPANSION_MARK) {
            application.settings.push(setting.clone());
        } else if is_carried(&setting.key) && !setting.key.starts_with("spark.driver.") {
            return Err(ImportError(format!(
                "{name}: {}: the value contains a shell variable; replace it with the actual \
                 value, in the script or in a copy",
                setting.key
            )));
        } else {
            let reason = "the value contains a shell variable, and executors do not need it";
            application.omissions.add_unneeded(&setting.key, reason);
        }
    }
    Ok(application)
}

/// Returns the arguments of `spark-submit` if the line submits an application.
fn submit_arguments(line: &str) -> Option<Vec<String>> {
    let mut words = units::marked_words(line, EXPANSION_MARK);
    let first = words.first()?;
    if first.starts_with('#') || ["echo", "printf"].contains(&first.as_str()) {
        return None;
    }
    let is_submit = |word: &String| {
        let word = word.trim_end_matches(".cmd");
        word.ends_with("spark-submit") && !word.contains(char::is_whitespace)
    };
    let mut arguments: Vec<String> = Vec::new();
    for word in words.split_off(words.iter().position(is_submit)? + 1) {
        // A command substitution, `$(…)`, counts as one word.
        let is_unclosed = |last: &&mut String| {
            last.contains("\u{e000}(") && last.matches('(').count() > last.matches(')').count()
        };
        match arguments.last_mut().filter(is_unclosed) {
            Some(last) => last.extend([" ", &word]),
            None => arguments.push(word),
        }
    }
    let is_option_or_file =
        |word: &String| word.starts_with(['-', EXPANSION_MARK]) || word.contains('.');
    arguments.iter().any(is_option_or_file).then_some(arguments)
}

/// Adds the options to the application, up to the name of the application's file.
pub fn apply_options(words: &[String], origin: &str, application: &mut Application) {
    let mut words = words.iter();
    let (mut unknown, mut file) = (Vec::new(), None);
    // Spark gives these options precedence over `--conf`, regardless of their order.
    let mut named_options = Vec::new();
    while let Some(word) = words.next() {
        if word.starts_with(EXPANSION_MARK) && !word.contains(['/', '.']) {
            unknown.push(word.clone());
            continue;
        }
        if !word.starts_with('-') {
            // The remaining arguments belong to the application.
            file = Some(word);
            break;
        }
        if SWITCHES.contains(&word.as_str()) {
            continue;
        }
        let (option, value) = match word.split_once('=') {
            Some((option, value)) => (option, value.to_owned()),
            None => (word.as_str(), words.next().cloned().unwrap_or_default()),
        };
        let known = OPTIONS.iter().find(|(name, _)| *name == option);
        match (known, option) {
            (Some((_, key)), _) => named_options.push(Setting::new(key, &value, origin)),
            (None, "--conf" | "-c") => match value.split_once('=').unwrap_or((&value, "")) {
                (key, _) if key.contains(EXPANSION_MARK) => unknown.insert(0, key.to_owned()),
                (key, value) => application.set(key, value, origin),
            },
            (None, "--properties-file") => {
                let file = value.replace(EXPANSION_MARK, "$");
                let reason = "as well, and add the settings from this script with --set";
                application
                    .omissions
                    .add_unsupported(option, &format!("import {file} {reason}"));
            }
            _ if DRIVER_OPTIONS.split(' ').any(|known| known == option) => {
                application
                    .omissions
                    .add_unneeded(option, "only applies to the driver");
            }
            _ => application
                .omissions
                .add_unsupported(option, "unknown or unsupported option"),
        }
    }
    application.settings.extend(named_options);
    match file {
        Some(file) => apply_language(file, origin, application),
        // Without a literal file name, the last unresolved word is the application's file.
        None => drop(unknown.pop()),
    }
    for word in unknown {
        let reason = "cannot expand this shell variable; if it contains executor options, add them with \
             --set";
        application
            .omissions
            .add_unsupported(&word.replace(EXPANSION_MARK, "$"), reason);
    }
}

/// Sets the application's language from its file extension. Python and R need more memory outside
/// the JVM heap.
pub fn apply_language(file: &str, origin: &str, application: &mut Application) {
    let extension = file.rsplit_once('.').map_or("", |(_, extension)| extension);
    let language = match extension.trim_end_matches([')', ';']) {
        "py" => "python",
        "R" | "r" => "r",
        _ => return,
    };
    let language = Setting::new("spark.kubernetes.resource.type", language, origin);
    application.settings.insert(0, language);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_become_settings() {
        let text = "#!/bin/sh\nexport A=1\n$SPARK_HOME/bin/spark-submit --name nightly --executor-memory=4g \\\n  --conf \"spark.executorEnv.GREETING=good morning\" --conf spark.executor.memory=$MEMORY -v --load-spark-defaults --class Main \\\n  app.py --executor-memory 9g\n";
        let application =
            parse_script(text, "f").unwrap_or_else(|ImportError(message)| panic!("{message}"));
        let settings: Vec<_> = application
            .settings
            .iter()
            .map(|setting| (setting.key.as_str(), setting.value.as_str()))
            .collect();
        assert_eq!(
            settings,
            [
                ("spark.kubernetes.resource.type", "python"),
                ("spark.executorEnv.GREETING", "good morning"),
                ("spark.app.name", "nightly"),
                ("spark.executor.memory", "4g"),
            ]
        );
        assert_eq!(application.omissions.unneeded.len(), 1);
    }

    fn parse(text: &str) -> Result<Application, String> {
        parse_script(text, "f").map_err(|ImportError(message)| message)
    }

    #[test]
    fn shell_variables_are_reported_without_leaking_values() {
        let application = |text: &str| parse(text).unwrap_or_else(|message| panic!("{message}"));
        let error = parse("spark-submit --conf \"spark.executorEnv.TOKEN=s3cret$X\" app.jar\n");
        let error = error.expect_err("the value is unknown");
        assert!(
            error.contains("the value contains a shell variable") && !error.contains("s3cret"),
            "{error}"
        );
        let kept = application(
            "spark-submit --conf 'spark.executorEnv.A=b$c' --conf spark.hadoop.fs.s3a.secret.key=$KEY app.R\n",
        );
        let settings: Vec<_> = kept
            .settings
            .iter()
            .map(|setting| setting.value.as_str())
            .collect();
        assert_eq!(settings, ["r", "b$c"]);
        for (line, unsupported) in [
            (
                "spark-submit $OPTS --executor-memory 8g app.py",
                &["$OPTS"][..],
            ),
            (
                "spark-submit --executor-memory 8g \"${EXTRA[@]}\" $HOME/app.py",
                &["${EXTRA[@]}"],
            ),
            (
                "ID=$(spark-submit --driver-java-options $(cat a b) --executor-memory 8g app.py)",
                &[],
            ),
            (
                "spark-submit --conf $MORE --executor-memory 8g $JAR",
                &["$MORE"],
            ),
            (
                "%SPARK_HOME%\\bin\\spark-submit.cmd ^\n  --executor-memory 8g ^\n  app.jar",
                &[],
            ),
            (
                "echo \"starting spark-submit\"\nspark-submit --executor-memory 8g $JAR",
                &[],
            ),
        ] {
            let found = application(line);
            let memory = found
                .settings
                .iter()
                .find(|setting| setting.key == "spark.executor.memory");
            assert_eq!(
                memory.map(|setting| setting.value.as_str()),
                Some("8g"),
                "{line}"
            );
            let names: Vec<_> = found
                .omissions
                .unsupported
                .iter()
                .map(|(name, _)| name.as_str())
                .collect();
            assert_eq!(names, unsupported, "{line}");
        }
        let hidden =
            parse("SUBMIT=$SPARK_HOME/bin/spark-submit\n$SUBMIT --executor-memory 8g app.jar\n");
        assert!(hidden.is_err_and(|message| {
            message.contains("if the command is in a variable, write it out")
        }));
    }
}
