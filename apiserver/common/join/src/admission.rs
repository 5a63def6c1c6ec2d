//! Decides whether a candidate may join.

use mainstay_engine::cluster::MemberInfo;

use crate::protocol::{Candidate, Settings};

/// Lists the differences. A setting that only one side names is not compared.
pub fn compare(cluster: &Settings, candidate: &Settings) -> Result<(), String> {
    let shown =
        |value: &str| if value.is_empty() { "not set".to_owned() } else { format!("{value:?}") };
    let difference = |(name, expected): (&String, &String)| {
        let given = candidate.get(name).filter(|given| *given != expected)?;
        Some(format!("{name} is {} in the cluster and {} here", shown(expected), shown(given)))
    };
    let differences: Vec<String> = cluster.iter().filter_map(difference).collect();
    if differences.is_empty() {
        Ok(())
    } else {
        Err(format!("all members need the same settings, but {}", differences.join("; ")))
    }
}

/// The member that the candidate already is, after an interrupted join or the loss of its disk.
/// Fails if another member has its name or one of its URLs.
pub fn find<'a>(
    members: &'a [MemberInfo],
    candidate: &Candidate,
) -> Result<Option<&'a MemberInfo>, String> {
    let mut found = None;
    for member in members {
        let shared =
            member.peer_urls.iter().filter(|url| candidate.peer_urls.contains(url)).count();
        let has_urls = shared == member.peer_urls.len() && shared == candidate.peer_urls.len();
        // A member has no name until it has started.
        if has_urls && (member.name == candidate.name || member.name.is_empty()) {
            found = Some(member);
        } else if shared > 0 || member.name == candidate.name {
            return Err(format!(
                "the cluster already has the member {:?} at {}. Choose another {}, or, if that \
                 member is gone, run `etcdctl member remove {:x}`",
                member.name,
                member.peer_urls.join(","),
                if shared > 0 { "address" } else { "--name" },
                member.id
            ));
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_candidate_is_new_known_or_in_conflict() {
        let urls = |text: &str| text.split(',').map(str::to_owned).collect();
        let members = [(1, "one", "a"), (2, "", "b")].map(|(id, name, url)| MemberInfo {
            id,
            name: name.to_owned(),
            peer_urls: urls(url),
            ..MemberInfo::default()
        });
        let find = |name: &str, url| {
            let candidate = Candidate {
                name: name.to_owned(),
                peer_urls: urls(url),
                settings: Settings::new(),
            };
            find(&members, &candidate).map(|found| found.map(|member| member.id))
        };
        assert_eq!(
            [find("new", "c"), find("one", "a"), find("two", "b")],
            [Ok(None), Ok(Some(1)), Ok(Some(2))]
        );
        for (name, url, remedy) in [
            ("one", "c", "--name"),
            ("one", "b", "--name"),
            ("new", "a", "address"),
            ("one", "a,c", "address"),
        ] {
            assert!(find(name, url).unwrap_err().contains(remedy), "{name} {url}");
        }
    }

    #[test]
    fn only_settings_that_both_know_are_compared() {
        let of = |pairs: [(&str, &str); 2]| {
            pairs.map(|(name, value)| (name.into(), value.into())).into()
        };
        let cluster = of([("--a", "1"), ("--old", "1")]);
        assert_eq!(compare(&cluster, &of([("--a", "1"), ("--new", "2")])), Ok(()));
        let error = compare(&cluster, &of([("--a", ""), ("--old", "1")])).unwrap_err();
        assert!(error.ends_with("but --a is \"1\" in the cluster and not set here"), "{error}");
    }
}
