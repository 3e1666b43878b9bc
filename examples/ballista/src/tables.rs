//! The TPC-H tables, generated on first use.

use crate::Outcome;
use datafusion::prelude::{CsvReadOptions, SessionContext};
use std::{
    fmt::Display,
    fs,
    io::Write,
    path::{Path, PathBuf},
};
use tpchgen::{csv::*, generators::*};
use tpchgen_arrow::*;

/// Where the tables are, and their scale factor if they must be generated.
pub(crate) struct Tables {
    pub folder: PathBuf,
    pub scale: f64,
}

macro_rules! tables {
    ($($name:literal $rows:ident $line:ident $columns:ident)*) => {
        /// Registers the tables with the context, and generates any that are missing.
        pub(crate) async fn add_to(context: &SessionContext, tables: &Tables) -> Outcome {
            let Tables { folder, scale } = tables;
            fs::create_dir_all(folder)?;
            // Use an absolute path, because executors have different working directories.
            let folder = folder.canonicalize()?;
            $(
                let path = folder.join(concat!($name, ".csv"));
                if !path.exists() {
                    write(&path, $rows::new(*scale, 1, 1).iter().map($line::new))?;
                }
                let columns = $columns::schema_ref();
                let options = CsvReadOptions::new().has_header(false).schema(&columns);
                context.register_csv($name, path.display().to_string(), options).await?;
            )*
            Ok(())
        }
    };
}

tables! {
    "customer" CustomerGenerator CustomerCsv CustomerArrow
    "lineitem" LineItemGenerator LineItemCsv LineItemArrow
    "nation" NationGenerator NationCsv NationArrow
    "orders" OrderGenerator OrderCsv OrderArrow
    "part" PartGenerator PartCsv PartArrow
    "partsupp" PartSuppGenerator PartSuppCsv PartSuppArrow
    "region" RegionGenerator RegionCsv RegionArrow
    "supplier" SupplierGenerator SupplierCsv SupplierArrow
}

/// Writes the file atomically, so that readers never see a partial table.
fn write(path: &Path, rows: impl Iterator<Item = impl Display>) -> std::io::Result<()> {
    let unfinished = path.with_extension(std::process::id().to_string());
    let mut file = std::io::BufWriter::new(fs::File::create(&unfinished)?);
    for row in rows {
        writeln!(file, "{row}")?;
    }
    file.flush()?;
    fs::rename(unfinished, path)
}
