//! Waits for the work that servers do after their start or a setup, so that it is not measured.

use crate::{interrupt, limits, proc};
use std::time::{Duration, Instant};

/// Waits until the started `servers` are nearly idle. Returns a warning if they stay busy.
pub async fn settle(servers: &[u32]) -> Result<Option<String>, String> {
    if servers.is_empty() {
        return Ok(None);
    }
    let cpu_time = || {
        let sample = proc::sample_all(servers);
        proc::check_running(servers)?;
        sample.map(|sample| sample.cpu).map_err(|error| format!("the server ended: {error}"))
    };
    await_idle(cpu_time, limits::SETTLED_CORES * servers.len() as f64, limits::SETTLE_PERIOD).await
}

async fn await_idle(
    mut cpu_time: impl FnMut() -> Result<Duration, String>,
    idle_cores: f64,
    period: Duration,
) -> Result<Option<String>, String> {
    let mut cores = 0.0;
    for _ in 0..limits::SETTLE_PERIODS_MAX {
        let before = cpu_time()?;
        let started = Instant::now();
        tokio::time::sleep(period).await;
        cores = cpu_time()?.saturating_sub(before).div_duration_f64(started.elapsed());
        if cores < idle_cores || interrupt::requested() {
            return Ok(None);
        }
    }
    let waited = period * limits::SETTLE_PERIODS_MAX;
    Ok(Some(format!(
        "the server did not settle: it used {cores:.2} cores after {waited:?} without load"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_wait_ends_with_the_first_idle_period_or_with_a_warning() {
        for (busy_periods, periods, warns) in [(0, 1, false), (3, 4, false), (99, 30, true)] {
            let mut samples = 0;
            let cpu_time = || {
                samples += 1;
                Ok(Duration::from_secs(100) * u32::min(samples / 2, busy_periods))
            };
            let warning = await_idle(cpu_time, 0.05, Duration::from_millis(1)).await.unwrap();
            assert_eq!((samples / 2, warning.is_some()), (periods, warns));
        }
    }
}
