//! Collects the permissions that a fleet needs, and words the missing ones and the Role.

use super::purpose::Purpose;
use crate::permissions::Permission;
use evenkeel_port::admission::Obstacle;
use serde_json::json;
use std::{collections::BTreeMap, fmt::Write as _};

/// Each permission with its purpose, and whether the start depends on it.
#[derive(Default)]
pub(super) struct Needs(BTreeMap<Permission, (Purpose, bool)>);

impl Needs {
    /// Adds a permission. It keeps its first purpose, unless only a later one requires it.
    pub fn add(&mut self, permission: Permission, purpose: Purpose, is_required: bool) {
        let need = self.0.entry(permission).or_insert((purpose, is_required));
        if is_required && !need.1 {
            *need = (purpose, true);
        }
    }

    pub fn permissions(&self) -> impl Iterator<Item = &Permission> {
        self.0.keys()
    }

    /// Returns one permission for each verb and resource, with the need that matters most.
    fn merged(
        &self,
        is_included: impl Fn(&Permission) -> bool,
    ) -> impl Iterator<Item = (&Permission, Purpose, bool)> {
        let mut needs = Vec::from_iter(self.0.iter().filter(|(it, _)| is_included(it)));
        needs.sort_by_key(|(it, (purpose, is_required))| {
            (&it.group, &it.resource, it.verb, !is_required, purpose)
        });
        needs.dedup_by_key(|(it, _)| (&it.group, &it.resource, it.verb));
        let needs = needs.into_iter();
        needs.map(|(permission, &(purpose, is_required))| (permission, purpose, is_required))
    }

    /// Returns an obstacle for each resource and purpose of the denied permissions.
    pub fn obstacles(&self, is_denied: impl Fn(&Permission) -> bool) -> Vec<Obstacle> {
        let mut lines: BTreeMap<_, Vec<&str>> = BTreeMap::new();
        for (permission, purpose, is_required) in self.merged(&is_denied) {
            let key = (purpose, permission.qualified_resource(), is_required);
            lines.entry(key).or_default().push(permission.verb);
        }
        let obstacles = lines.into_iter().map(|((purpose, resource, is_blocking), verbs)| {
            // A Role that allows a verb for some names would seem to be sufficient.
            let mut allowed = self.permissions().filter(|it| !is_denied(it) && !it.name.is_empty());
            let is_partial = |it: &Permission| it.qualified_resource() == resource && verbs.contains(&it.verb);
            let scope = match allowed.any(is_partial) {
                true => ", without limiting it to `resourceNames`",
                false => "",
            };
            let message = format!(
                "missing permission: {} on {resource}, needed to {}; add it to the driver's Role{scope}{}",
                verbs.join(", "),
                purpose.description(),
                purpose.alternative(),
            );
            Obstacle {
                is_blocking,
                message,
            }
        });
        obstacles.collect()
    }

    /// Returns the Role as a YAML document.
    pub fn role(&self, namespace: &str, fleet: &str) -> String {
        let mut rules: BTreeMap<_, Vec<&str>> = BTreeMap::new();
        for (permission, purpose, _) in self.merged(|_| true) {
            // Other purposes read Leases and pods of any name.
            let is_named =
                purpose == Purpose::Owner && !matches!(&*permission.resource, "pods" | "leases");
            let name = is_named.then_some(&permission.name);
            let key = (purpose, &permission.group, &permission.resource, name);
            rules.entry(key).or_default().push(permission.verb);
        }
        let mut role = format!(
            "---\n# The Role that this fleet needs. Bind it to the driver's user or service account.\n\
             apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\n\
             metadata: {{name: evenkeel-{fleet}, namespace: {}}}\nrules:\n",
            json!(namespace)
        );
        for ((purpose, group, resource, name), verbs) in rules {
            let names = name.map(|name| format!(", resourceNames: [{}]", json!(name)));
            let _ = writeln!(
                role,
                "- {{apiGroups: [{}], resources: [{resource}]{}, verbs: [{}]}}  # to {}",
                json!(group),
                names.unwrap_or_default(),
                verbs.join(", "),
                purpose.description(),
            );
        }
        role
    }
}
