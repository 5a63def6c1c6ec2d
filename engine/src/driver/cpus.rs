//! Decides how many executors run and which CPUs they are pinned to.

use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};

use mainstay_runtime::{affinity, kernel, memory, random};

use super::executor::StartError;
use super::io_backend::{self, IoBackend};
use crate::limits::{BUDGET_BYTES_PER_CORE, CORES, CPUS_PER_SPARE};

/// The executors of one server.
#[derive(Debug)]
pub(super) struct CpuPlan {
    pub(super) cores: usize,
    /// One CPU per executor, or none if the kernel places them.
    claims: Vec<Claim>,
}

impl CpuPlan {
    /// Plans `requested` executors, or the default number for 0.
    pub(super) fn new(requested: usize) -> Result<CpuPlan, StartError> {
        let mut cpus = affinity::allowed_cpus()?;
        // This is the smaller of the affinity mask and the cgroup's CPU quota.
        let usable = std::thread::available_parallelism().map_or(cpus.len(), usize::from);
        let cores = executor_count(requested, usable, affordable_executors())?;
        if !should_pin(cores, cpus.len(), usable) {
            return Ok(CpuPlan { cores, claims: Vec::new() });
        }
        // Servers in other network namespaces cannot see these claims, so start at a random CPU.
        let first = random()? as usize % cpus.len();
        cpus.rotate_left(first);
        Ok(CpuPlan { cores, claims: claim("mainstay-cpu", &cpus, cores) })
    }

    /// The CPU that executor `core` is pinned to, if any.
    pub(super) fn cpu_of(&self, core: usize) -> Option<usize> {
        self.claims.get(core).map(|claim| claim.cpu)
    }
}

/// The number of executors that the memory budget and the limit on locked memory have room for.
fn affordable_executors() -> usize {
    let by_budget = memory::budget_bytes().map(|bytes| bytes / BUDGET_BYTES_PER_CORE);
    let by_rings = match io_backend::current() {
        IoBackend::IoUring => kernel::executors_within_memlock(),
        IoBackend::Threads => None,
    };
    by_budget.into_iter().chain(by_rings).fold(CORES as u64, u64::min) as usize
}

/// The default is an executor for each usable CPU but the spare ones, as far as memory allows.
fn executor_count(requested: usize, usable: usize, affordable: usize) -> Result<usize, StartError> {
    match requested {
        0 => Ok((usable - usable.div_ceil(CPUS_PER_SPARE)).min(affordable).clamp(1, CORES)),
        _ if requested <= CORES.max(usable) => Ok(requested.min(CORES)),
        _ => Err(StartError::TooManyCores { asked: requested, available: CORES }),
    }
}

/// Pinning keeps executors from sharing a CPU, but also from leaving a busy one. It is pointless
/// for a single executor, and a CPU quota shows that the machine is shared.
fn should_pin(cores: usize, cpus: usize, usable: usize) -> bool {
    cores > 1 && cores <= cpus && usable >= cpus
}

/// Keeps other servers from pinning to a CPU. It is an abstract socket name, which the kernel
/// releases when the process exits. Nothing is ever received on it.
#[derive(Debug)]
struct Claim {
    cpu: usize,
    _name: UnixDatagram,
}

/// Claims `count` of the `cpus`, or none if too few are unclaimed.
fn claim(prefix: &str, cpus: &[usize], count: usize) -> Vec<Claim> {
    let try_claim = |&cpu: &usize| {
        let address = SocketAddr::from_abstract_name(format!("{prefix}-{cpu}")).ok()?;
        let name = UnixDatagram::bind_addr(&address).ok()?;
        name.shutdown(std::net::Shutdown::Read).ok()?;
        Some(Claim { cpu, _name: name })
    };
    let claims: Vec<Claim> = cpus.iter().filter_map(try_claim).take(count).collect();
    if claims.len() == count { claims } else { Vec::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn count_follows_the_usable_cpus_unless_it_is_given() {
        for (requested, usable, affordable, expected) in [
            (0, 1, CORES, Some(1)),
            (0, 2, CORES, Some(1)),
            (0, 4, CORES, Some(3)),
            (0, 16, CORES, Some(14)),
            (0, 96, CORES, Some(CORES)),
            (0, 96, 8, Some(8)),
            (0, 96, 0, Some(1)),
            (8, 2, 1, Some(8)),
            (CORES + 1, 2, CORES, None),
            (96, 96, CORES, Some(CORES)),
        ] {
            let count = executor_count(requested, usable, affordable).ok();
            assert_eq!(count, expected, "{requested} of {usable}, with memory for {affordable}");
        }
    }

    #[test]
    fn only_several_executors_with_cpus_of_their_own_are_pinned() {
        for (cores, cpus, usable, expected) in
            [(1, 8, 8, false), (2, 8, 8, true), (8, 8, 8, true), (9, 8, 8, false), (2, 8, 4, false)]
        {
            assert_eq!(should_pin(cores, cpus, usable), expected, "{cores} {cpus} {usable}");
        }
    }

    #[test]
    fn servers_never_claim_the_same_cpu() {
        let prefix = format!("mainstay-test-{}", std::process::id());
        let server = |count| claim(&prefix, &[0, 1, 2, 3, 4], count);
        let cpus = |claims: &[Claim]| claims.iter().map(|claim| claim.cpu).collect::<Vec<_>>();
        let first = server(2);
        let second = server(2);
        let third = server(2);
        assert_eq!((cpus(&first), cpus(&second), cpus(&third)), (vec![0, 1], vec![2, 3], vec![]));
        drop(first);
        assert_eq!(cpus(&server(3)), [0, 1, 4]);
    }
}
