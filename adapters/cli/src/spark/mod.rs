//! Generates a fleet file from the settings of a Spark application.

mod conf;
pub mod document;
mod environment;
mod fleet;
mod memory;
mod pod;
pub mod properties;
mod table;
pub mod units;
mod volumes;

use crate::import::{Application, Generated, append_comments};
pub use conf::ImportError;
use conf::{Conf, Outcome};
use evenkeel::api::waits::one_line;
pub use fleet::fleet_name;
pub use properties::Setting;

/// Returns the table of Spark keys as Markdown.
pub fn keys_table() -> String {
    table::markdown()
}

/// Returns whether the key is carried over to the fleet file.
pub fn is_carried(key: &str) -> bool {
    table::row(key).is_some_and(table::Row::is_carried)
}

/// Generates the fleet file for an application. The settings in `set` override the application's
/// own.
pub fn generate(
    application: Application,
    set: &[(String, String)],
    name: &str,
    keep_ramp: bool,
) -> Result<Generated, ImportError> {
    let mut settings = application.settings;
    let set = set.iter();
    settings.extend(set.map(|(key, value)| Setting::new(key, value, "--set")));
    let mut conf = Conf::new(settings);
    conf.template = application.template;
    let mut generated = generate_from_conf(&conf, name, keep_ramp)?;
    let (unsupported, unneeded) = (application.unsupported, application.unneeded);
    append_comments(
        &mut generated.text,
        "Not carried over, beside settings:",
        &unsupported,
    );
    append_comments(
        &mut generated.text,
        "Not needed, beside settings:",
        &unneeded,
    );
    generated.unsupported.extend(unsupported);
    Ok(generated)
}

fn generate_from_conf(conf: &Conf, name: &str, keep_ramp: bool) -> Result<Generated, ImportError> {
    let doc = fleet::build_document(conf, keep_ramp)?;
    let engine = match conf.get("spark.driver.host") {
        Some(_) => "",
        None => " Your engine adds SPARK_DRIVER_URL to the environment of executors.",
    };
    let mut text = format!(
        "# Made by `evenkeel import` from {}. Beside each value stands what it was made from; at the end, what\n# was not carried over.{engine}\n",
        one_line(name),
    );
    text.push_str(&doc.to_yaml());
    let (mut unsupported, mut unneeded) = (Vec::new(), Vec::new());
    for (key, outcome) in conf.outcomes() {
        match outcome {
            Outcome::Carried => {}
            Outcome::Unneeded(reason) => unneeded.push((key.to_owned(), reason)),
            Outcome::Unsupported(reason) => unsupported.push((key.to_owned(), reason)),
        }
    }
    append_comments(&mut text, "Not carried over:", &unsupported);
    append_comments(&mut text, "Not needed:", &unneeded);
    let mut generated = Generated::new(text, name, unsupported)?;
    if fleet::given_name(conf).is_none() {
        generated.warnings.insert(0, "the settings don't name the application, and each needs a fleet name of its own: add --set spark.app.name=NAME".to_owned());
    }
    Ok(generated)
}

#[cfg(test)]
mod tests {
    use super::{table::Mapping, *};

    const MINIMAL: &str = "spark.kubernetes.container.image spark:4\n";
    const CLAIM: &str = "\
spark.kubernetes.executor.volumes.persistentVolumeClaim.data.mount.path /data
spark.kubernetes.executor.volumes.persistentVolumeClaim.data.options.claimName OnDemand
spark.kubernetes.executor.volumes.persistentVolumeClaim.data.options.sizeLimit 5Gi
";

    fn import(text: &str) -> (Conf, Generated) {
        let conf = Conf::new(properties::read(text, "spark.conf"));
        let generated = generate_from_conf(&conf, "spark.conf", true)
            .unwrap_or_else(|ImportError(message)| panic!("{message}\n{text}"));
        (conf, generated)
    }

    #[test]
    fn each_key_is_imported_as_documented() {
        let dir = tempfile::tempdir().expect("a folder");
        let template = dir.path().join("pod.yaml");
        let text = "spec: {containers: [{name: other, image: i}, {name: main, image: j}]}\n";
        std::fs::write(&template, text).expect("it can be written");
        let (_, baseline) = import(MINIMAL);
        for row in table::sections().flat_map(|(_, rows)| rows) {
            let example = row.example.replace("; ", "\n").replace("CLAIM\n", CLAIM);
            let example = example.replace("TEMPLATE", &template.display().to_string());
            let key = row.key.replace('*', "some");
            let key = match row.mapping {
                Mapping::Carried(_) => {
                    let keys = properties::read(&example, "f")
                        .into_iter()
                        .map(|setting| setting.key);
                    let is_row_key =
                        |key: &String| table::row(key).is_some_and(|found| found.key == row.key);
                    keys.into_iter()
                        .find(is_row_key)
                        .unwrap_or_else(|| panic!("{} has no example of itself", row.key))
                }
                Mapping::Unneeded | Mapping::Unsupported => key,
            };
            let text = match row.mapping {
                Mapping::Carried(_) => format!("{MINIMAL}{example}"),
                Mapping::Unneeded | Mapping::Unsupported => format!("{MINIMAL}{key} x"),
            };
            let (conf, generated) = import(&text);
            let outcomes = conf.outcomes();
            let outcome = outcomes
                .iter()
                .find(|(other, _)| *other == key)
                .map(|(_, outcome)| outcome);
            match (row.mapping, outcome) {
                (Mapping::Carried(_), Some(Outcome::Carried)) => {
                    let without_example = text.replace(&example, "");
                    assert_eq!(without_example, MINIMAL);
                    let is_noop =
                        row.key.ends_with(".enabled") || row.key.ends_with("pods.allocator");
                    assert!(
                        generated.text != baseline.text || is_noop,
                        "{key} changes nothing"
                    );
                }
                (Mapping::Unneeded, Some(Outcome::Unneeded(reason)))
                | (Mapping::Unsupported, Some(Outcome::Unsupported(reason))) => {
                    assert!(!reason.is_empty(), "{key}");
                    assert!(
                        generated.text.contains(&format!("#   {key}: {reason}\n")),
                        "{}",
                        generated.text
                    );
                }
                (_, outcome) => panic!("{key} became {outcome:?}"),
            }
        }
    }

    #[test]
    fn every_row_is_reachable_and_fits_a_markdown_cell() {
        for row in table::sections().flat_map(|(_, rows)| rows) {
            let key = row.key.replace('*', "some");
            assert_eq!(table::row(&key).map(|found| found.key), Some(row.key));
            assert!(
                !row.note.contains('|') && !row.note.contains('\n'),
                "{}",
                row.key
            );
            assert!(
                row.is_carried() || !row.note.is_empty(),
                "{} gives no reason",
                row.key
            );
        }
    }
}
