//! How long the operator remembers a template.

use evenkeel_core::{
    Span, Time,
    operator::retention::{RETENTION, RecentTemplates},
};

#[test]
fn a_template_is_remembered_for_a_while_after_its_last_use() {
    let mut recent = RecentTemplates::default();
    assert_eq!(recent.update(Time(0), [1, 2]), [1, 2].into());
    // The operator may not have looked for a long time.
    let unused_at = Time(3_600_000);
    let ends_at = unused_at.after(RETENTION);
    assert_eq!(recent.update(unused_at, [2]), [1, 2].into());
    assert_eq!(recent.update(ends_at.before(Span(1)), [2]), [1, 2].into());
    assert_eq!(recent.update(ends_at, [2]), [2].into());
}

#[test]
fn a_restart_or_a_ghost_starts_the_period_again() {
    let mut recent = RecentTemplates::new([1]);
    let later = Time(0).after(RETENTION);
    assert_eq!(recent.update(Time(0), [2]), [1, 2].into());
    assert_eq!(recent.update(Time(1), [1, 2]), [1, 2].into());
    assert_eq!(recent.update(later, [2]), [1, 2].into());
    assert_eq!(recent.update(later.after(RETENTION), [2]), [2].into());
}
