//! The dashboard. Its static files contain no fleet data, so they need no token. The pages fetch
//! their data from the control API.

use super::Api;
use axum::{
    Router,
    body::Bytes,
    http::header::{
        CONTENT_SECURITY_POLICY, CONTENT_TYPE, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
    },
    routing::get,
};
use evenkeel_runtime::explanations;
use evenkeel_timeline as page;
use serde_json::json;
use std::collections::BTreeMap;

/// Content security policy: allows only same-origin scripts, styles and data, so displayed text
/// from a cluster can never execute.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// The dashboard's scripts, in dependency order.
const SCRIPTS: [&str; 12] = [
    include_str!("script/causes.js"),
    include_str!("script/state.js"),
    include_str!("script/charts.js"),
    include_str!("script/status.js"),
    include_str!("script/actions.js"),
    include_str!("script/groups.js"),
    include_str!("script/pool.js"),
    include_str!("script/grid.js"),
    include_str!("script/log.js"),
    include_str!("script/detail.js"),
    include_str!("script/notices.js"),
    include_str!("script/dashboard.js"),
];

/// Generates a script with lookup tables that explain findings and rules, in the
/// same wording as the CLI.
fn explanations_script() -> String {
    let [_, findings] = explanations::all_explanations().map(BTreeMap::from_iter);
    let page::Names {
        rules, meanings, ..
    } = page::Names::default();
    let rules: BTreeMap<_, _> = rules.into_iter().zip(meanings).collect();
    format!(
        "const FINDINGS = {};\nconst RULES = {};\n",
        json!(findings),
        json!(rules)
    )
}

/// Returns the path, content type and content of each file.
fn files() -> [(&'static str, &'static str, String); 9] {
    let script = |parts: &[&str]| format!("\"use strict\";\n{}", parts.concat());
    let past = include_str!("past.html").replace("{{body}}", page::BODY);
    let api = include_str!("script/api.js");
    [
        ("/", HTML, include_str!("dashboard.html").to_owned()),
        (
            "/dashboard.css",
            CSS,
            include_str!("dashboard.css").to_owned(),
        ),
        (
            "/dashboard.js",
            SCRIPT,
            script(&[&explanations_script(), &SCRIPTS.concat()]),
        ),
        // The fleet's history, shown with the HTML report page.
        ("/past", HTML, past),
        ("/past.css", CSS, page::STYLE.to_owned()),
        (
            "/past.js",
            SCRIPT,
            script(&[include_str!("script/past.js")]),
        ),
        ("/page.js", SCRIPT, script(&page::SCRIPTS)),
        // Shared by both pages.
        (
            "/look.css",
            CSS,
            [page::THEME_CSS, include_str!("served.css")].concat(),
        ),
        (
            "/shared.js",
            SCRIPT,
            script(&[&page::SHARED_SCRIPTS.concat(), api]),
        ),
    ]
}

pub(super) fn router() -> Router<Api> {
    let icon = include_str!("icon.svg").to_owned();
    let files = files()
        .into_iter()
        .chain([("/icon.svg", "image/svg+xml", icon)]);
    files.fold(Router::new(), |router, (path, content_type, text)| {
        let headers = [
            (CONTENT_TYPE, content_type),
            (CONTENT_SECURITY_POLICY, POLICY),
            (X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (REFERRER_POLICY, "no-referrer"),
        ];
        let text = Bytes::from(text);
        router.route(path, get(async move || (headers, text)))
    })
}
