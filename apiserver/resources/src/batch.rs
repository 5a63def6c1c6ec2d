//! Defaults and strategies of Jobs and CronJobs.

use mainstay_machinery::object;

use crate::defaulting::default_labels;
use crate::disabled::TEMPLATE;
use crate::kinds::batch::job::{generate_selector, has_labels_of_template};
use crate::kinds::batch::{cron_job, job};
use crate::{Strategy, disabled};

pub(crate) fn strategy(plural: &str) -> Strategy {
    let base = Strategy { generation: true, ..Strategy::default() };
    match plural {
        "jobs" => Strategy {
            defaults: job::defaults,
            prepare_create: |job| {
                let shares_labels = has_labels_of_template(job);
                generate_selector(job);
                if shares_labels {
                    object::metadata_mut(job).remove("labels");
                    default_labels(job);
                }
                disabled::drop_from_template(job, &TEMPLATE);
            },
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &TEMPLATE),
            prepare_status_update: |new, _| default_labels(new),
            orphans_by_default: true,
            ..base
        },
        "cronjobs" => Strategy {
            defaults: cron_job::defaults,
            prepare_create: |cron_job| disabled::drop_from_template(cron_job, &cron_job::TEMPLATE),
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &cron_job::TEMPLATE),
            ..base
        },
        _ => base,
    }
}
